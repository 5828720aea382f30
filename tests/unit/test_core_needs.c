/* What the table of needs says of one changefeed's record, in the drain of a terminating pod. */
#include "core/needs.h"

#include "base_test.h"

#define NOW_MS 1000000
#define LIMIT_MS 30000

static struct {
	struct td_core core;
	struct td_known_changefeeds known;
	struct td_known_changefeed changefeed;
} test;

/* Returns a checkpoint with this lag, which has had its value for still_ms. */
static struct td_checkpoint checkpoint(int64_t lag_ms, int64_t still_ms)
{
	return (struct td_checkpoint){.value_wall_ms = NOW_MS - lag_ms,
				      .listed_ms = NOW_MS,
				      .listed_wall_ms = NOW_MS,
				      .seen_ms = NOW_MS - still_ms,
				      .advanced_after_ms = NOW_MS - still_ms - 1000};
}

/* The changefeed has tables here. Its listed checkpoint has this lag and this standstill. */
static void begin(int64_t lag_ms, int64_t still_ms)
{
	memset(&test, 0, sizeof(test));
	test.core.state = TD_STATE_ASKING;
	test.core.family = TD_FAMILY_NATIVE;
	test.core.clock.now_ms = NOW_MS;
	test.core.desired = (struct td_desired){
		.pod_terminating = true, .since_ms = NOW_MS, .deadline_ms = NOW_MS + 570000, .lag_limit_ms = LIMIT_MS};
	test.known.drain = (struct td_known_drain){.lag_limit_ms = LIMIT_MS, .moment_wall_ms = NOW_MS, .has_load = true};
	test.changefeed = (struct td_known_changefeed){.name = (char *)"default/orders",
						       .is_listed = true,
						       .listed = checkpoint(lag_ms, still_ms),
						       .has_tables_here = true};
}

/* The changefeeds to pause have been chosen, and the drain has begun. */
static void begin_own_moves(void)
{
	test.core.pauses.termination.is_choice_made = true;
	test.core.status.liveness = TD_DRAINING;
}

static bool needs(enum td_changefeed_need need)
{
	test.known.at = &test.changefeed;
	test.known.count = 1;
	test.core.known = &test.known;
	td_needs_judge(&test.core);
	return td_changefeed_needs(&test.changefeed, &test.core, need);
}

static void a_lag_of_unknown_cause_needs_a_wait_before_its_pause(void **state)
{
	(void)state;
	begin(LIMIT_MS + 1, 0);
	test.changefeed.hold.stage = TD_HOLD_UNKNOWN;
	assert_true(needs(TD_NEEDS_WAIT_FOR_TIKV));
	assert_false(needs(TD_NEEDS_PAUSE));
	test.changefeed.hold.stage = TD_HOLD_NONE;
	assert_false(needs(TD_NEEDS_WAIT_FOR_TIKV));
	assert_true(needs(TD_NEEDS_PAUSE));
}

/* It may be a hung sink. */
static void a_presumed_hold_needs_a_wait_that_does_not_put_off_the_pause(void **state)
{
	(void)state;
	begin(LIMIT_MS + 1, 0);
	test.changefeed.hold = (struct td_tikv_hold){.stage = TD_HOLD_LASTS, .is_presumed = true};
	assert_true(needs(TD_NEEDS_WAIT_FOR_TIKV));
	assert_true(needs(TD_NEEDS_PAUSE));
	test.changefeed.hold.is_presumed = false;
	assert_false(needs(TD_NEEDS_PAUSE));
}

static void a_lag_beyond_the_limit_needs_a_pause_until_the_lags_are_judged(void **state)
{
	(void)state;
	begin(LIMIT_MS, 0);
	assert_false(needs(TD_NEEDS_PAUSE));
	begin(LIMIT_MS + 1, 0);
	assert_true(needs(TD_NEEDS_PAUSE));
	begin_own_moves();
	assert_false(needs(TD_NEEDS_PAUSE));
}

static void a_long_standstill_needs_a_pause_even_after_the_lags_are_judged(void **state)
{
	(void)state;
	begin(90000, 90000);
	begin_own_moves();
	assert_true(needs(TD_NEEDS_PAUSE));
	test.changefeed.listed = checkpoint(90000, LIMIT_MS - 1);
	assert_false(needs(TD_NEEDS_PAUSE));
}

static void a_changefeed_needs_to_keep_running_only_while_it_has_a_jump(void **state)
{
	(void)state;
	begin(LIMIT_MS + 1, 0);
	test.changefeed.jump = (struct td_jump){.true_tso = 7, .seen_tso = 7};
	assert_true(needs(TD_NEEDS_TO_KEEP_RUNNING));
	test.changefeed.jump.true_tso = 0;
	assert_false(needs(TD_NEEDS_TO_KEEP_RUNNING));
}

/* Messages name the first rule, and a stall of the pod's own tables says the most. */
static void stalled_tables_here_are_the_first_reason_to_wait(void **state)
{
	(void)state;
	begin(90000, 90000);
	test.core.desired.pod_terminating = false;
	test.changefeed.has_own_checkpoint = true;
	test.changefeed.own = test.changefeed.listed;
	assert_true(needs(TD_NEEDS_WAIT_FOR_HEALTH));
	assert_int_equal(td_core_finding(&test.core, TD_NEEDS_WAIT_FOR_HEALTH).rule, TD_RULE_OWN_STALL);
}

static void an_emptied_pod_beside_an_old_hold_needs_a_read_after_the_last_possible_jump(void **state)
{
	(void)state;
	begin(150000, 150000);
	test.known.drain.emptied_ms = NOW_MS - 4000;
	test.core.health.emptied_ms = test.known.drain.emptied_ms;
	test.changefeed.hold = (struct td_tikv_hold){.stage = TD_HOLD_LASTS, .age_ms = 150000, .last_read_ms = NOW_MS};
	test.changefeed.compared_ms = NOW_MS - 1001;
	assert_true(needs(TD_NEEDS_LOOK_BEFORE_STOP));
	/* The resolved time leaps forward while the held table is between two pods. */
	test.changefeed.hold.stage = TD_HOLD_ENDED;
	assert_true(needs(TD_NEEDS_LOOK_BEFORE_STOP));
	test.changefeed.compared_ms++;
	assert_false(needs(TD_NEEDS_LOOK_BEFORE_STOP));
}

static void the_look_before_a_stop_ends_even_if_no_inventory_does(void **state)
{
	(void)state;
	begin(2000, 0);
	test.known.drain.emptied_ms = NOW_MS;
	test.known.drain.emptied_wall_ms = NOW_MS;
	test.core.health.emptied_ms = NOW_MS;
	test.core.clock.now_ms = NOW_MS + 34999;
	assert_true(needs(TD_NEEDS_LOOK_BEFORE_STOP));
	test.core.clock.now_ms++;
	assert_false(needs(TD_NEEDS_LOOK_BEFORE_STOP));
}

/* ---- the wait for the sinks ---- */

/* Moves the deletion or the request this far into the past. */
static void set_age_of_moment(int64_t age_ms)
{
	test.core.desired.since_ms = NOW_MS - age_ms;
	test.core.desired.deadline_ms -= age_ms;
	test.known.drain.moment_wall_ms = NOW_MS - age_ms;
}

static void turn_into_request(void)
{
	test.core.desired.pod_terminating = false;
	test.core.desired.requested = true;
}

static void assert_needs_nothing(void)
{
	assert_false(needs(TD_NEEDS_WAIT_FOR_SINK));
	assert_false(needs(TD_NEEDS_WAIT_FOR_HEALTH));
	assert_false(needs(TD_NEEDS_PAUSE));
}

static void assert_needs_only_wait_for_sink(void)
{
	assert_true(needs(TD_NEEDS_WAIT_FOR_SINK));
	assert_false(needs(TD_NEEDS_PAUSE));
}

static void a_healthy_changefeed_needs_a_wait_until_it_has_passed_the_moment(void **state)
{
	(void)state;
	begin(1500, 0);
	set_age_of_moment(1499);
	assert_needs_only_wait_for_sink();
	set_age_of_moment(1500);
	assert_needs_nothing();
}

static void a_young_hang_needs_a_wait_and_after_30_s_a_pause(void **state)
{
	(void)state;
	begin(3000, 0);
	assert_needs_only_wait_for_sink();
	begin(LIMIT_MS, 29000);
	set_age_of_moment(29999);
	assert_needs_only_wait_for_sink();
	set_age_of_moment(30000);
	test.known.drain.moment_wall_ms++;
	assert_false(needs(TD_NEEDS_WAIT_FOR_SINK));
	assert_true(needs(TD_NEEDS_PAUSE));
}

static void a_backlog_below_the_limit_needs_the_same_although_it_has_passed_the_moment(void **state)
{
	(void)state;
	begin(10000, 0);
	set_age_of_moment(29999);
	assert_needs_only_wait_for_sink();
	set_age_of_moment(30000);
	assert_true(needs(TD_NEEDS_PAUSE));
	test.changefeed.listed = checkpoint(9999, 0);
	assert_needs_nothing();
}

static void no_wait_is_needed_by_a_changefeed_that_is_stopped_or_chosen_or_judged(void **state)
{
	bool *const reasons[] = {&test.changefeed.is_stopped, &test.changefeed.is_chosen_for_pause};

	(void)state;
	for (size_t i = 0; i < COUNT(reasons); i++) {
		begin(20000, 0);
		*reasons[i] = true;
		assert_needs_nothing();
	}
	begin(20000, 0);
	begin_own_moves();
	assert_needs_nothing();
}

/* The resolved time lags steadily by this much, and the checkpoint has advanced by 5 s since the moment. */
static void begin_beside_lag_of_tikv(int64_t tikv_lag_ms, int64_t sink_lag_ms)
{
	begin(tikv_lag_ms + sink_lag_ms, 0);
	set_age_of_moment(5000);
	test.changefeed.hold.stage = TD_HOLD_NONE;
	test.changefeed.hold.motion = TD_RESOLVED_ADVANCES;
	test.changefeed.resolved_lag_ms = tikv_lag_ms;
	test.changefeed.resolved_read_ms = NOW_MS;
	test.changefeed.at_moment_wall_ms = test.changefeed.listed.value_wall_ms - 5000;
}

/* A clock that is ahead looks the same. */
static void a_steady_lag_of_tikv_needs_nothing_however_large_it_is(void **state)
{
	static const int64_t lags_ms[] = {13000, 45000, 140000, 86400000};

	(void)state;
	for (size_t i = 0; i < COUNT(lags_ms); i++) {
		begin_beside_lag_of_tikv(lags_ms[i], 1000);
		assert_needs_nothing();
		set_age_of_moment(30000);
		assert_needs_nothing();
		turn_into_request();
		assert_needs_nothing();
	}
}

static void a_lag_of_tikv_hides_neither_a_backlog_nor_a_young_hang(void **state)
{
	(void)state;
	begin_beside_lag_of_tikv(140000, LIMIT_MS + 1);
	assert_true(needs(TD_NEEDS_PAUSE));
	begin_beside_lag_of_tikv(140000, LIMIT_MS);
	assert_needs_only_wait_for_sink();
	begin_beside_lag_of_tikv(140000, 6000);
	test.changefeed.at_moment_wall_ms = test.changefeed.listed.value_wall_ms;
	assert_needs_only_wait_for_sink();
}

/* This node's clock is five minutes behind, and the checkpoint has advanced by this much since the moment. */
static void begin_with_slow_clock(int64_t sink_lag_ms, int64_t advance_ms)
{
	begin(sink_lag_ms - 300000, 0);
	test.known.drain.is_clock_behind = true;
	test.changefeed.resolved_lag_ms = -300000;
	test.changefeed.resolved_read_ms = NOW_MS;
	test.changefeed.at_moment_wall_ms = test.changefeed.listed.value_wall_ms - advance_ms;
}

static void a_clock_that_is_behind_hides_neither_a_backlog_nor_a_young_hang(void **state)
{
	(void)state;
	begin_with_slow_clock(1000, 5000);
	assert_needs_nothing();
	begin_with_slow_clock(1000, 0);
	assert_needs_only_wait_for_sink();
	begin_with_slow_clock(LIMIT_MS + 1, 5000);
	assert_true(needs(TD_NEEDS_PAUSE));
}

static void after_the_time_of_the_sinks_a_changefeed_is_awaited_until_it_passes_or_lags(void **state)
{
	(void)state;
	begin(3000, 0);
	test.core.desired.deadline_ms = NOW_MS + 30000;
	test.core.clock.now_ms = NOW_MS + 7499;
	assert_needs_only_wait_for_sink();
	test.core.clock.now_ms++;
	assert_needs_only_wait_for_sink();
	test.changefeed.listed = checkpoint(0, 0);
	assert_needs_nothing();
	test.changefeed.listed = checkpoint(10000, 0);
	assert_true(needs(TD_NEEDS_PAUSE));
}

static void any_grace_period_has_the_wait_and_the_pause(void **state)
{
	(void)state;
	begin(20000, 0);
	test.core.desired.deadline_ms = NOW_MS + 12000;
	assert_needs_only_wait_for_sink();
	test.core.clock.now_ms = NOW_MS + 3000;
	assert_true(needs(TD_NEEDS_PAUSE));
}

/* A backlog can creep up to the resolved time of a hold. */
static void a_resolved_time_explains_a_lag_only_while_it_advances(void **state)
{
	(void)state;
	begin_beside_lag_of_tikv(140000, 6000);
	test.changefeed.hold.motion = TD_RESOLVED_UNKNOWN;
	assert_needs_only_wait_for_sink();
	/* But a short transaction on top of the lag causes no pause. */
	begin_beside_lag_of_tikv(140000, 1000);
	test.changefeed.hold.motion = TD_RESOLVED_STANDS_STILL;
	assert_needs_only_wait_for_sink();
	/* Nor does it pass, even if its checkpoint is past the moment. */
	begin_beside_lag_of_tikv(11000, 1000);
	test.changefeed.hold.motion = TD_RESOLVED_STANDS_STILL;
	set_age_of_moment(20000);
	assert_needs_only_wait_for_sink();
}

/* Two such sinks, which flush at different times, would never pass in the same list. */
static void a_sink_that_flushes_rarely_passes_until_its_next_flush_is_due(void **state)
{
	static const struct {
		int64_t lag_ms, still_ms;
		bool passes;
	} cases[] = {{27000, 25000, true}, {35000, 25000, false}, {33000, 31000, false}};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		begin(cases[i].lag_ms, cases[i].still_ms);
		set_age_of_moment(100000);
		turn_into_request();
		test.changefeed.listed.step_ms = 30000;
		test.changefeed.listed.advanced_after_ms = NOW_MS - cases[i].still_ms - 1000;
		assert_int_equal(needs(TD_NEEDS_WAIT_FOR_SINK), !cases[i].passes);
	}
}

/* TiKV may have caught up meanwhile, and the sink not. */
static void an_old_read_of_the_resolved_time_explains_no_lag(void **state)
{
	(void)state;
	begin_beside_lag_of_tikv(140000, 1000);
	turn_into_request();
	test.changefeed.resolved_read_ms = NOW_MS - 35000;
	assert_true(needs(TD_NEEDS_WAIT_FOR_HEALTH));
}

/* A single read can meet a quick DDL in any backlog. */
static void a_ddl_elsewhere_spares_no_changefeed_that_advances(void **state)
{
	(void)state;
	begin(LIMIT_MS + 1, 0);
	test.changefeed.runs_any_ddl = true;
	assert_true(needs(TD_NEEDS_PAUSE));
}

/* The resolved time was last read when its lag was larger. */
static void a_still_checkpoint_before_the_moment_needs_a_pause_even_if_its_lag_seems_explained(void **state)
{
	(void)state;
	begin_beside_lag_of_tikv(140000, 1000);
	set_age_of_moment(30000);
	test.changefeed.at_moment_wall_ms = test.changefeed.listed.value_wall_ms;
	assert_needs_only_wait_for_sink();
	test.changefeed.listed = checkpoint(141000, 10000);
	assert_true(needs(TD_NEEDS_PAUSE));
}

static void no_sink_is_awaited_or_paused_if_the_pause_is_off_or_ticdc_is_classic(void **state)
{
	(void)state;
	for (int i = 0; i < 4; i++) {
		begin(90000, 0);
		if (i % 2)
			turn_into_request();
		if (i / 2)
			test.core.family = TD_FAMILY_CLASSIC;
		else
			test.core.desired.lag_limit_ms = test.known.drain.lag_limit_ms = 0;
		assert_needs_nothing();
	}
}

static void a_request_waits_for_a_slow_sink_without_a_bound_and_pauses_nothing(void **state)
{
	(void)state;
	begin(10000, 0);
	turn_into_request();
	set_age_of_moment(900000);
	assert_needs_only_wait_for_sink();
	assert_true(needs(TD_NEEDS_WAIT_FOR_HEALTH));
	test.changefeed.listed = checkpoint(9999, 0);
	assert_needs_nothing();
}

static void a_request_waits_for_its_moment_only_until_the_lists_have_failed_for_10_s(void **state)
{
	struct td_poll *lists = &test.core.polls[TD_REQUEST_CHECKPOINTS];

	(void)state;
	begin(2000, 0);
	turn_into_request();
	lists->failed_ms = NOW_MS;
	lists->failing_ms = NOW_MS - 9999;
	assert_needs_only_wait_for_sink();
	lists->failing_ms--;
	assert_needs_nothing();
}

/* ---- DDLs, and pauses that have missed ---- */

static void a_ddl_puts_off_the_pause_only_in_a_pod_that_is_known_to_have_no_part_in_it(void **state)
{
	enum { NO_PART, HAS_MAINTAINER, EXECUTES_DDL, IS_UNREAD, LACKS_METRIC, IS_QUICK, CASES };

	(void)state;
	for (int i = 0; i < CASES; i++) {
		begin(90000, 90000);
		test.changefeed.runs_any_ddl = true;
		test.changefeed.has_ended_ddl = i == IS_QUICK;
		test.changefeed.has_maintainer_here = i == HAS_MAINTAINER;
		test.changefeed.executes_ddl_here = i == EXECUTES_DDL;
		test.known.drain.has_load = i != IS_UNREAD;
		test.known.drain.missing_metrics = i == LACKS_METRIC ? TD_METRICS_OF_RISKS : 0;
		assert_int_equal(needs(TD_NEEDS_TO_BE_LEFT_ALONE), i == NO_PART);
		assert_int_equal(needs(TD_NEEDS_PAUSE), i != NO_PART);
	}
}

static void a_stopped_changefeed_with_its_maintainer_here_may_have_missed_an_open_pause(void **state)
{
	bool *const conditions[] = {&test.changefeed.is_stopped, &test.changefeed.has_maintainer_here,
				    &test.core.desired.pauses.open.has_any};

	(void)state;
	for (size_t lacking = 0; lacking <= COUNT(conditions); lacking++) {
		begin(0, 0);
		test.core.pauses.termination.is_choice_made = true;
		for (size_t i = 0; i < COUNT(conditions); i++)
			*conditions[i] = i != lacking;
		assert_int_equal(needs(TD_NEEDS_PAUSE), lacking == COUNT(conditions));
	}
}

/* A user's pause has taken the changefeed off the list, but its maintainer is here, and its tables have advanced. */
static void begin_beside_missed_pause(int64_t lag_ms, int64_t still_ms)
{
	begin(0, 0);
	test.changefeed.is_listed = false;
	test.changefeed.listed = (struct td_checkpoint){0};
	test.changefeed.is_stopped = test.changefeed.has_maintainer_here = test.changefeed.has_own_checkpoint = true;
	test.changefeed.own = checkpoint(lag_ms, still_ms);
}

/* The resume that follows an automatic pause would undo the user's. */
static void a_changefeed_that_has_missed_a_users_pause_needs_the_wait_but_gets_no_pause(void **)
{
	for (int64_t lag_ms = 0; lag_ms <= 90000; lag_ms += 2000) {
		begin_beside_missed_pause(lag_ms, 0);
		assert_int_equal(needs(TD_NEEDS_WAIT_FOR_SINK), lag_ms > 0);
		assert_false(needs(TD_NEEDS_PAUSE));
		test.core.clock.now_ms += 30000;
		assert_int_equal(needs(TD_NEEDS_WAIT_FOR_SINK), lag_ms > 0 && lag_ms < TD_LAG_MS);
		assert_false(needs(TD_NEEDS_PAUSE));
	}
}

static void a_stuck_move_does_not_make_a_missed_pause_look_like_a_stop(void **)
{
	begin_beside_missed_pause(4000, 3000);
	test.changefeed.has_moves = true;
	assert_true(needs(TD_NEEDS_WAIT_FOR_GAP));
	/* This need bounds the wait of a terminating pod. */
	test.changefeed.own = checkpoint(11000, 10000);
	assert_true(needs(TD_NEEDS_WAIT_FOR_HEALTH));
	/* The pause has come after the last advance, so nothing shows that it has missed. */
	test.changefeed.listed = checkpoint(6000, 5000);
	assert_false(needs(TD_NEEDS_WAIT_FOR_GAP));
	assert_false(needs(TD_NEEDS_WAIT_FOR_HEALTH));
}

static void a_lag_between_the_choice_and_the_drain_needs_a_pause_unless_another_pod_drains(void **state)
{
	(void)state;
	begin(20000, 0);
	test.core.pauses.termination.is_choice_made = true;
	assert_true(needs(TD_NEEDS_PAUSE));
	test.core.peers.has_unfinished_drain = true;
	assert_false(needs(TD_NEEDS_PAUSE));
	test.core.peers.has_unfinished_drain = false;
	test.changefeed.details.has_storage_sink = true;
	assert_false(needs(TD_NEEDS_PAUSE));
}

static void a_changefeed_that_runs_with_a_lag_or_a_jump_rules_out_the_drain(void **state)
{
	(void)state;
	begin(0, 0);
	assert_false(needs(TD_NEEDS_PLAIN_STOP));
	test.changefeed.jump.true_tso = 1;
	assert_true(needs(TD_NEEDS_PLAIN_STOP));
	begin(20000, 0);
	assert_true(needs(TD_NEEDS_PLAIN_STOP));
	test.changefeed.first.has_begun = true;
	assert_false(needs(TD_NEEDS_PLAIN_STOP));
	test.changefeed.is_chosen_for_pause = true;
	assert_true(needs(TD_NEEDS_PLAIN_STOP));
	test.changefeed.is_stopped = true;
	assert_false(needs(TD_NEEDS_PLAIN_STOP));
}

static void a_storage_sink_rules_out_the_drain_only_while_it_runs(void **state)
{
	(void)state;
	begin(0, 0);
	assert_true(needs(TD_NEEDS_DETAILS));
	test.changefeed.details = (struct td_changefeed_details){.are_read = true, .has_storage_sink = true};
	assert_false(needs(TD_NEEDS_DETAILS));
	assert_true(needs(TD_NEEDS_PLAIN_STOP));
	test.changefeed.is_stopped = true;
	assert_false(needs(TD_NEEDS_PLAIN_STOP));
}

static void a_split_table_or_a_missing_metric_rules_out_the_drain_only_beside_the_maintainer(void **state)
{
	(void)state;
	for (int is_split = 0; is_split <= 1; is_split++) {
		begin(0, 0);
		test.changefeed.tables = is_split;
		test.changefeed.details.has_split_table = is_split;
		test.known.drain.missing_metrics = is_split ? 0 : TD_METRIC_TABLES;
		assert_false(needs(TD_NEEDS_PLAIN_STOP));
		test.changefeed.has_maintainer_here = true;
		assert_true(needs(TD_NEEDS_PLAIN_STOP));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_lag_between_the_choice_and_the_drain_needs_a_pause_unless_another_pod_drains),
		cmocka_unit_test(a_changefeed_that_runs_with_a_lag_or_a_jump_rules_out_the_drain),
		cmocka_unit_test(a_storage_sink_rules_out_the_drain_only_while_it_runs),
		cmocka_unit_test(a_split_table_or_a_missing_metric_rules_out_the_drain_only_beside_the_maintainer),
		cmocka_unit_test(a_lag_of_unknown_cause_needs_a_wait_before_its_pause),
		cmocka_unit_test(a_presumed_hold_needs_a_wait_that_does_not_put_off_the_pause),
		cmocka_unit_test(a_lag_beyond_the_limit_needs_a_pause_until_the_lags_are_judged),
		cmocka_unit_test(a_long_standstill_needs_a_pause_even_after_the_lags_are_judged),
		cmocka_unit_test(a_changefeed_needs_to_keep_running_only_while_it_has_a_jump),
		cmocka_unit_test(stalled_tables_here_are_the_first_reason_to_wait),
		cmocka_unit_test(an_emptied_pod_beside_an_old_hold_needs_a_read_after_the_last_possible_jump),
		cmocka_unit_test(the_look_before_a_stop_ends_even_if_no_inventory_does),
		cmocka_unit_test(a_healthy_changefeed_needs_a_wait_until_it_has_passed_the_moment),
		cmocka_unit_test(a_young_hang_needs_a_wait_and_after_30_s_a_pause),
		cmocka_unit_test(a_backlog_below_the_limit_needs_the_same_although_it_has_passed_the_moment),
		cmocka_unit_test(no_wait_is_needed_by_a_changefeed_that_is_stopped_or_chosen_or_judged),
		cmocka_unit_test(any_grace_period_has_the_wait_and_the_pause),
		cmocka_unit_test(a_resolved_time_explains_a_lag_only_while_it_advances),
		cmocka_unit_test(an_old_read_of_the_resolved_time_explains_no_lag),
		cmocka_unit_test(a_ddl_elsewhere_spares_no_changefeed_that_advances),
		cmocka_unit_test(a_steady_lag_of_tikv_needs_nothing_however_large_it_is),
		cmocka_unit_test(a_sink_that_flushes_rarely_passes_until_its_next_flush_is_due),
		cmocka_unit_test(a_lag_of_tikv_hides_neither_a_backlog_nor_a_young_hang),
		cmocka_unit_test(a_clock_that_is_behind_hides_neither_a_backlog_nor_a_young_hang),
		cmocka_unit_test(after_the_time_of_the_sinks_a_changefeed_is_awaited_until_it_passes_or_lags),
		cmocka_unit_test(a_still_checkpoint_before_the_moment_needs_a_pause_even_if_its_lag_seems_explained),
		cmocka_unit_test(no_sink_is_awaited_or_paused_if_the_pause_is_off_or_ticdc_is_classic),
		cmocka_unit_test(a_request_waits_for_a_slow_sink_without_a_bound_and_pauses_nothing),
		cmocka_unit_test(a_request_waits_for_its_moment_only_until_the_lists_have_failed_for_10_s),
		cmocka_unit_test(a_ddl_puts_off_the_pause_only_in_a_pod_that_is_known_to_have_no_part_in_it),
		cmocka_unit_test(a_stopped_changefeed_with_its_maintainer_here_may_have_missed_an_open_pause),
		cmocka_unit_test(a_changefeed_that_has_missed_a_users_pause_needs_the_wait_but_gets_no_pause),
		cmocka_unit_test(a_stuck_move_does_not_make_a_missed_pause_look_like_a_stop),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
