/* No drain begins where it could make TiCDC lose rows, and the sick pod stops first. */
#include "core/guard.h"
#include "core/wait_reason.h"
#include "core/stalls.h"
#include "core_script.h"

#define ORDERS "default/orders"

static const struct found healthy;
static const struct found moving = {.by[TD_RULE_MOVES] = ORDERS};
static const struct found in_ddl = {.by[TD_RULE_DDL] = ORDERS};
static const struct found behind = {.by[TD_RULE_BEHIND] = ORDERS};
static const struct found backlog = {.by[TD_RULE_BEHIND] = ORDERS, .by[TD_RULE_LAG] = ORDERS};
static const struct found still_here = {OWN_STILL(ORDERS)};
static const struct found still_elsewhere = {STILL(ORDERS)};
static const struct found stalled_elsewhere = {STALL(ORDERS)};
static const struct found sick = {.by[TD_RULE_MOVES] = ORDERS, OWN_STALL(ORDERS), STALL(ORDERS)};
static const struct found beside_sick_pod = {.by[TD_RULE_MOVES] = ORDERS, STALL(ORDERS)};

static void begin(struct script *s, const struct found *found)
{
	script_begin(s, TD_FAMILY_NATIVE);
	s->found = *found;
}

static void request(struct script *s)
{
	s->goal.requested = true;
	s->goal.since_ms = s->now_ms;
	script_want(s);
}

static void add_terminating_pod(struct script *s, unsigned precedence)
{
	s->goal.peers_terminating = 1;
	s->others.has_terminating = true;
	s->others.first_to_stop = (struct td_first_to_stop){precedence, "ticdc-1"};
}

static unsigned count_inventories_of_wait(struct script *s)
{
	s->goal.lag_limit_ms = 30000;
	s->goal.deadline_ms = s->now_ms + 600000;
	script_delete(s);
	script_pass(s, 8000);
	return s->asked[TD_REQUEST_INVENTORY];
}

static void the_maintainers_are_read_only_briefly_and_while_that_is_cheap(void **)
{
	struct script s;

	begin(&s, &behind);
	assert_in_range(count_inventories_of_wait(&s), 9, 10);

	begin(&s, &behind);
	s.others.available = 40;
	assert_int_equal(count_inventories_of_wait(&s), 0);

	begin(&s, &behind);
	s.records.known.inventory = (struct td_last_inventory){.began_ms = s.now_ms - 250, .ended_ms = s.now_ms};
	assert_int_equal(count_inventories_of_wait(&s), 0);

	begin(&s, &behind);
	s.others.has_unresponsive = true;
	assert_int_equal(count_inventories_of_wait(&s), 0);
}

static void the_end_of_a_refill_is_seen_at_once(void **)
{
	struct script s;

	begin(&s, &moving);
	s.others.has_newcomer = true;
	s.records.known.inventory = (struct td_last_inventory){.began_ms = s.now_ms, .has_settled_maintainers = true};
	script_delete(&s);
	script_pass(&s, 2500);
	assert_false(s.asked[TD_REQUEST_DRAIN]);
	s.found = healthy;
	script_pass(&s, 300);
	assert_true(s.asked[TD_REQUEST_DRAIN]);
}

static void no_drain_or_hand_off_begins_until_the_risk_has_passed(void **state)
{
	static const struct found *const risks[] = {&moving, &in_ddl, &still_here, &still_elsewhere};
	struct script s;

	(void)state;
	for (size_t i = 0; i < 2 * sizeof(risks) / sizeof(risks[0]); i++) {
		bool is_hand_off = i % 2;

		begin(&s, risks[i / 2]);
		s.family = is_hand_off ? TD_FAMILY_UNDRAINABLE : TD_FAMILY_NATIVE;
		add_terminating_pod(&s, 0);
		script_delete(&s);
		script_pass(&s, 12000);
		assert_int_equal(s.asked[TD_REQUEST_DRAIN] + s.asked[TD_REQUEST_MOVE], 0);
		assert_int_equal(td_core_wait_reason(&s.core), TD_WAIT_REASON_GUARD);
		s.found = healthy;
		script_pass(&s, 1100);
		assert_true(s.asked[is_hand_off ? TD_REQUEST_MOVE : TD_REQUEST_DRAIN]);
	}
}

static void wait_as_request(struct script *s, const struct found *found, int64_t span_ms)
{
	begin(s, found);
	s->goal.lag_limit_ms = 30000;
	request(s);
	script_pass(s, span_ms);
}

static void a_pause_ends_only_the_wait_for_a_sink_that_works(void **)
{
	static const enum td_rule obstacles[] = {TD_RULE_STILL, TD_RULE_JUMP, TD_RULE_DDL, TD_RULE_NEW_TABLES,
						 TD_RULE_NEW_KEYSPACE};
	struct script s;

	wait_as_request(&s, &backlog, 9000);
	assert_false(td_core_pause_would_end_wait(&s.core));
	script_pass(&s, 2000);
	assert_true(td_core_pause_would_end_wait(&s.core));
	s.core.desired.stops_at_once = true;
	assert_false(td_core_pause_would_end_wait(&s.core));
	for (size_t i = 0; i < sizeof(obstacles) / sizeof(obstacles[0]); i++) {
		struct found found = backlog;

		found.by[obstacles[i]] = "default/other";
		wait_as_request(&s, &found, 11000);
		assert_false(td_core_pause_would_end_wait(&s.core));
	}
}

static void no_pause_ends_the_wait_for_a_changefeed_that_has_missed_one(void **)
{
	struct script s;

	wait_as_request(&s, &backlog, 11000);
	for (size_t i = 0; i < s.records.known.count; i++)
		s.records.at[i].is_stopped = true;
	assert_false(td_core_pause_would_end_wait(&s.core));
}

static void a_queued_request_is_guarded_each_time(void **state)
{
	struct script s;

	(void)state;
	begin(&s, &healthy);
	s.left = 1;
	script_delete(&s);
	script_pass(&s, 20000);
	s.found = moving;
	script_pass(&s, 20000);
	assert_in_range(s.now_ms - s.asked_ms[TD_REQUEST_DRAIN], 19000, 22000);
}

static void a_classic_drain_and_a_drain_that_has_begun_go_on(void **state)
{
	struct script s;

	(void)state;
	begin(&s, &in_ddl);
	s.family = TD_FAMILY_CLASSIC;
	script_delete(&s);
	script_until(&s, TD_STATE_MOVING, 1000);

	begin(&s, &moving);
	s.status.liveness = TD_DRAINING;
	script_delete(&s);
	script_pass(&s, 2000);
	assert_true(s.asked[TD_REQUEST_DRAIN]);
}

static void neither_a_stall_elsewhere_nor_old_metrics_end_a_drain_that_has_begun(void **state)
{
	struct script s;

	(void)state;
	begin(&s, &healthy);
	script_drain(&s);
	s.found = beside_sick_pod;
	script_pass(&s, 10000);
	assert_int_equal(s.core.state, TD_STATE_MOVING);
	s.fails[TD_REQUEST_COUNTS] = "500";
	script_pass(&s, 2000);
	s.found = sick;
	script_pass(&s, 10000);
	assert_int_equal(s.core.state, TD_STATE_MOVING);
	s.fails[TD_REQUEST_COUNTS] = NULL;
	script_until(&s, TD_STATE_UNDRAINABLE, 2000);
}

static void a_read_that_fails_clears_no_risk(void **state)
{
	static const enum td_request_kind reads[] = {TD_REQUEST_COUNTS, TD_REQUEST_CHECKPOINTS};
	struct script s;

	(void)state;
	for (size_t i = 0; i < 2; i++) {
		begin(&s, &moving);
		script_delete(&s);
		script_pass(&s, 1000);
		s.fails[reads[i]] = "500";
		script_pass(&s, 60000);
		assert_int_equal(s.asked[TD_REQUEST_DRAIN], 0);
	}
}

static void a_stall_releases_only_a_terminating_pod_without_hold(void **state)
{
	enum { DELETED, HOLD, REQUEST, CASES };
	struct script s;

	(void)state;
	for (int i = 0; i < 2 * CASES; i++) {
		begin(&s, i < CASES ? &sick : &beside_sick_pod);
		s.health.added_lag_ms = 100000;
		s.goal = (struct td_desired){.since_ms = s.now_ms,
					     .requested = i % CASES == REQUEST,
					     .pod_terminating = i % CASES != REQUEST,
					     .waits_for_hopeless = i % CASES == HOLD};
		script_want(&s);
		script_pass(&s, 100000);
		assert_int_equal(s.core.ending, i % CASES == DELETED ? TD_ENDING_TABLES_STALLED : TD_ENDING_NONE);
		assert_int_equal(s.asked[TD_REQUEST_DRAIN], 0);
		assert_string_equal(td_core_stall(&s.core), ORDERS);
	}
}

static void a_pod_with_moves_outlasts_each_pod_of_higher_precedence(void **state)
{
	static const struct {
		const struct found *found;
		enum td_liveness liveness;
		unsigned other;
		bool waits;
	} cases[] = {
		{&beside_sick_pod, TD_ALIVE, 0, false},
		{&beside_sick_pod, TD_ALIVE, TD_PRECEDENCE_DEADLINE, true},
		{&beside_sick_pod, TD_ALIVE, TD_PRECEDENCE_STILL, true},
		{&sick, TD_ALIVE, TD_PRECEDENCE_DEADLINE, false},
		{&sick, TD_ALIVE, TD_PRECEDENCE_STILL, false},
		{&sick, TD_ALIVE, TD_PRECEDENCE_STILL | TD_PRECEDENCE_DEADLINE, true},
		{&sick, TD_ALIVE, TD_PRECEDENCE_DRAINING, true},
		{&sick, TD_DRAINING, TD_PRECEDENCE_DRAINING | TD_PRECEDENCE_DEADLINE, false},
		{&sick, TD_DRAINING, TD_PRECEDENCE_EXITING, true},
		{&still_elsewhere, TD_ALIVE, TD_PRECEDENCE_DRAINING, false},
	};
	struct script s;

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		begin(&s, cases[i].found);
		s.health.added_lag_ms = 100000;
		s.status.liveness = (int)cases[i].liveness;
		s.goal.deadline_ms = s.now_ms + 200000;
		add_terminating_pod(&s, cases[i].other);
		script_delete(&s);
		script_pass(&s, 200100);
		assert_int_equal(s.core.state, cases[i].waits ? TD_STATE_TIMED_OUT : TD_STATE_UNDRAINABLE);
	}
}

static void the_wait_for_a_pod_holds_back_other_endings_and_outlasts_an_election(void **state)
{
	struct script s;

	(void)state;
	begin(&s, &beside_sick_pod);
	add_terminating_pod(&s, TD_PRECEDENCE_DRAINING);
	s.others.available = 0;
	script_delete(&s);
	script_pass(&s, 100000);
	assert_int_equal(s.core.ending, TD_ENDING_NONE);
	s.others = (struct td_peers){.registered = true};
	script_pass(&s, 115000);
	assert_string_equal(td_core_pod_to_outlast(&s.core), "ticdc-1");
	script_until(&s, TD_STATE_NOWHERE_TO_GO, 10000);
}

static void no_pod_is_released_before_the_captures_are_listed(void **state)
{
	struct script s;

	(void)state;
	for (int is_last_pod = 0; is_last_pod <= 1; is_last_pod++) {
		begin(&s, &sick);
		s.takes_ms[TD_REQUEST_CAPTURES] = 1000;
		if (is_last_pod) {
			s.found.by[TD_RULE_MOVES] = "";
			s.others = (struct td_peers){.registered = true, .coordinator = "other", .starting = 1};
		} else {
			s.stuck_changefeed = ORDERS;
			add_terminating_pod(&s, TD_PRECEDENCE_DRAINING);
		}
		script_delete(&s);
		script_pass(&s, 10000);
		assert_int_equal(s.core.ending, TD_ENDING_NONE);
	}
}

static void hold_keeps_no_half_drained_sick_pod_beyond_the_deadline_of_another(void **state)
{
	struct script s;

	(void)state;
	begin(&s, &sick);
	s.status.liveness = TD_DRAINING;
	s.goal.waits_for_hopeless = true;
	add_terminating_pod(&s, 0);
	script_delete(&s);
	script_pass(&s, 100000);
	assert_int_equal(s.core.ending, TD_ENDING_NONE);
	s.others.has_earlier_deadline = true;
	script_until(&s, TD_STATE_UNDRAINABLE, 3000);
}

static void a_guarded_coordinator_causes_no_election(void **state)
{
	struct script s;

	(void)state;
	begin(&s, &in_ddl);
	s.status.is_coordinator = true;
	script_delete(&s);
	script_pass(&s, 30000);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], 0);
	assert_int_equal(td_core_wait_reason(&s.core), TD_WAIT_REASON_GUARD);
}

static void a_pod_stops_just_after_the_sick_pod_unless_it_has_seen_that_pod_drain(void **state)
{
	struct script s;

	(void)state;
	for (int has_drained = 0; has_drained <= 1; has_drained++) {
		begin(&s, &beside_sick_pod);
		s.health.added_lag_ms = 100000;
		add_terminating_pod(&s, TD_PRECEDENCE_STILL);
		s.others.has_draining = has_drained;
		script_delete(&s);
		script_pass(&s, 100000);
		assert_int_equal(s.core.ending, TD_ENDING_NONE);
		s.goal.peers_terminating = 0;
		s.others = (struct td_peers){.registered = true, .coordinator = "other", .available = 1};
		script_want(&s);
		script_pass(&s, 15000);
		s.found = healthy;
		script_until(&s, has_drained ? TD_STATE_MOVING : TD_STATE_UNDRAINABLE, 1500);
	}
}

static void the_sick_pod_of_two_does_not_wait_for_the_replacement_of_the_other(void **state)
{
	struct script s;

	(void)state;
	begin(&s, &sick);
	add_terminating_pod(&s, TD_PRECEDENCE_DEADLINE);
	s.others.available = 0;
	script_delete(&s);
	script_until(&s, TD_STATE_UNDRAINABLE, 1000);
}

static void a_coordinator_that_is_short_of_time_does_not_resign_beside_a_drain(void **state)
{
	struct script s;

	(void)state;
	begin(&s, &healthy);
	add_terminating_pod(&s, TD_PRECEDENCE_DRAINING);
	s.others.has_marked = true;
	s.others.has_draining = true;
	s.others.has_unfinished_drain = true;
	s.status.is_coordinator = true;
	s.goal.deadline_ms = s.now_ms + 30000;
	script_delete(&s);
	script_pass(&s, 25000);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], 0);
	assert_true(td_core_needs_peer_health(&s.core));
	s.others.has_unfinished_drain = false;
	script_pass(&s, 2100);
	assert_true(s.asked[TD_REQUEST_RESIGN]);
}

static void a_standstill_withholds_a_request_but_not_the_only_terminating_pod(void **state)
{
	static const struct found *const standstills[] = {&still_here, &still_elsewhere, &stalled_elsewhere};
	struct script s;

	(void)state;
	for (size_t i = 0; i < sizeof(standstills) / sizeof(standstills[0]); i++) {
		begin(&s, standstills[i]);
		request(&s);
		script_pass(&s, 200000);
		assert_int_equal(s.asked[TD_REQUEST_DRAIN], 0);
		assert_int_equal(td_core_wait_reason(&s.core), TD_WAIT_REASON_GUARD);
		script_delete(&s);
		script_until(&s, TD_STATE_MOVING, 1000);
	}
}

static void a_request_waits_for_a_gap_between_ddls_however_long(void **state)
{
	struct script s;

	(void)state;
	begin(&s, &in_ddl);
	request(&s);
	script_pass(&s, 300000);
	assert_int_equal(s.asked[TD_REQUEST_DRAIN], 0);
	s.found = healthy;
	script_until(&s, TD_STATE_MOVING, 1500);
}

static void standstills_and_ddls_hold_a_terminating_pod_for_70_s_but_moves_alone_for_longer(void **state)
{
	struct script s;

	(void)state;
	begin(&s, &still_elsewhere);
	add_terminating_pod(&s, 0);
	script_delete(&s);
	script_pass(&s, 40000);
	s.found = in_ddl;
	assert_in_range(script_until(&s, TD_STATE_UNDRAINABLE, 40000), 30000, 30200);
	assert_int_equal(s.core.ending, TD_ENDING_TABLES_STALLED);
	assert_null(td_core_stall(&s.core));

	begin(&s, &in_ddl);
	script_delete(&s);
	script_pass(&s, 60000);
	s.found = moving;
	script_pass(&s, 300000);
	assert_int_equal(s.core.ending, TD_ENDING_NONE);
	s.found = in_ddl;
	assert_in_range(script_until(&s, TD_STATE_UNDRAINABLE, 80000), 70000, 71100);
}

static void a_ddl_releases_neither_the_last_pod_nor_a_pod_with_hold(void **state)
{
	struct script s;

	(void)state;
	for (int is_last_pod = 0; is_last_pod <= 1; is_last_pod++) {
		begin(&s, &in_ddl);
		s.goal.waits_for_hopeless = !is_last_pod;
		if (is_last_pod)
			s.others = (struct td_peers){
				.registered = true, .coordinator = "other", .starting = 1, .new_pod = "ticdc-1"};
		script_delete(&s);
		script_pass(&s, 200000);
		assert_int_equal(s.core.ending, TD_ENDING_NONE);
	}
}

static void a_withheld_pod_stays_for_20_s_after_another_pods_drain(void **state)
{
	struct script s;

	(void)state;
	begin(&s, &stalled_elsewhere);
	add_terminating_pod(&s, 0);
	s.others.has_draining = true;
	script_delete(&s);
	script_pass(&s, 100000);
	assert_int_equal(s.core.ending, TD_ENDING_NONE);
	s.others.has_draining = false;
	assert_in_range(script_until(&s, TD_STATE_UNDRAINABLE, 30000), 15000, 20000);
	assert_string_equal(td_core_stall(&s.core), ORDERS);
}

static void a_terminating_pod_whose_capture_has_left_ticdc_withholds_no_drain(void **state)
{
	enum { HAS_LEFT, IS_EXITING, NO_LIST, CASES };
	struct script s;

	(void)state;
	for (int i = 0; i < CASES; i++) {
		begin(&s, &still_elsewhere);
		s.goal.peers_terminating = 1;
		s.others.has_unresponsive = i == IS_EXITING;
		s.fails[TD_REQUEST_CAPTURES] = i == NO_LIST ? "500" : NULL;
		script_delete(&s);
		script_pass(&s, 15000);
		assert_int_equal(s.asked[TD_REQUEST_DRAIN] > 0, i == HAS_LEFT);
	}
}

static void a_dry_run_gives_its_verdict_before_its_own_timeout(void **state)
{
	struct script s;

	(void)state;
	begin(&s, &still_elsewhere);
	s.goal = (struct td_desired){.dry_run = true, .since_ms = s.now_ms, .deadline_ms = s.now_ms + 5000};
	script_want(&s);
	script_until(&s, TD_STATE_DRY_RUN, 5000);
	assert_true(td_core_is_guarded(&s.core));
}

static void only_a_request_that_has_not_begun_waits_for_a_slow_sink(void **state)
{
	enum { WAITS, IS_EMPTY, KEEPS_UP, NO_LIMIT, CLASSIC, HAS_BEGUN, TERMINATES, CASES };
	struct script s;

	(void)state;
	for (int i = 0; i < CASES; i++) {
		begin(&s, &healthy);
		s.health.worst_lag = (struct td_worst_lag){.changefeed = ORDERS, .lag_ms = 60000};
		s.found.by[TD_RULE_LAG] = i == KEEPS_UP ? "" : ORDERS;
		s.goal.lag_limit_ms = i == NO_LIMIT ? 0 : 30000;
		if (i == IS_EMPTY)
			s.counts = (struct td_work_counts){0};
		if (i == CLASSIC)
			s.family = TD_FAMILY_CLASSIC;
		if (i == HAS_BEGUN)
			s.status.liveness = TD_DRAINING;
		request(&s);
		if (i == TERMINATES)
			script_delete(&s);
		if (i == WAITS || i == IS_EMPTY) {
			script_pass(&s, 200000);
			assert_int_equal(s.asked[TD_REQUEST_DRAIN], 0);
			assert_in_range(s.asked[TD_REQUEST_CHECKPOINTS], 50, 70);
			assert_int_equal(td_core_wait_reason(&s.core), TD_WAIT_REASON_GUARD);
			s.found = healthy;
		}
		script_pass(&s, 4000);
		assert_true(s.asked[TD_REQUEST_DRAIN]);
	}
}

static void begin_with_pause(struct script *s, const struct found *found)
{
	begin(s, found);
	s->goal.lag_limit_ms = 30000;
	s->goal.deadline_ms = s->now_ms + 570000;
}

static void a_drain_begins_just_after_the_changefeeds_have_passed_its_moment(void **state)
{
	struct script s;

	(void)state;
	for (int is_request = 0; is_request <= 1; is_request++) {
		begin_with_pause(&s, &behind);
		if (is_request)
			request(&s);
		else
			script_delete(&s);
		script_pass(&s, 6500);
		assert_int_equal(s.asked[TD_REQUEST_DRAIN], 0);
		assert_in_range(s.asked[TD_REQUEST_INVENTORY], 0, is_request ? 0 : 10);
		s.found = healthy;
		script_pass(&s, 600);
		assert_true(s.asked[TD_REQUEST_DRAIN]);
	}
}

static void a_terminating_pod_waits_30_s_for_a_sink_and_reads_the_cause_of_its_lag(void **state)
{
	struct script s;

	(void)state;
	begin_with_pause(&s, &backlog);
	script_delete(&s);
	script_pass(&s, 29900);
	assert_int_equal(s.asked[TD_REQUEST_DRAIN], 0);
	assert_in_range(s.asked[TD_REQUEST_INVENTORY], 13, 16);
	script_pass(&s, 1200);
	assert_true(s.asked[TD_REQUEST_DRAIN]);
}

static void a_request_that_waits_long_for_a_sink_reads_all_metrics_only_twice_a_minute(void **state)
{
	struct script s;

	(void)state;
	begin_with_pause(&s, &backlog);
	request(&s);
	script_pass(&s, 30000);
	assert_in_range(s.asked[TD_REQUEST_INVENTORY], 13, 16);
	s.asked[TD_REQUEST_INVENTORY] = 0;
	script_pass(&s, 300000);
	assert_in_range(s.asked[TD_REQUEST_INVENTORY], 9, 11);
	assert_int_equal(s.asked[TD_REQUEST_DRAIN], 0);
}

static void a_request_ends_when_the_lists_have_failed_for_a_minute(void **state)
{
	struct script s;

	(void)state;
	begin_with_pause(&s, &behind);
	request(&s);
	script_pass(&s, 1000);
	s.fails[TD_REQUEST_CHECKPOINTS] = "500";
	assert_in_range(script_until(&s, TD_STATE_UNDRAINABLE, 70000), 60000, 63000);
	assert_int_equal(s.asked[TD_REQUEST_DRAIN], 0);
}

/* Those give a silent capture more time. */
static void a_pod_leaves_the_inventories_to_its_pauser_while_that_is_busy(void **state)
{
	struct script s;

	(void)state;
	begin_with_pause(&s, &backlog);
	s.goal.pauses.is_pauser_busy = true;
	script_delete(&s);
	script_pass(&s, 10000);
	assert_int_equal(s.asked[TD_REQUEST_INVENTORY], 0);
}

static void a_short_wait_for_the_sinks_is_no_reason_to_report(void **state)
{
	struct script s;

	(void)state;
	begin_with_pause(&s, &behind);
	script_delete(&s);
	script_pass(&s, 2000);
	assert_int_not_equal(td_core_wait_reason(&s.core), TD_WAIT_REASON_PAUSE);
	script_pass(&s, 20000);
	assert_int_equal(td_core_wait_reason(&s.core), TD_WAIT_REASON_PAUSE);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(no_drain_or_hand_off_begins_until_the_risk_has_passed),
		cmocka_unit_test(the_maintainers_are_read_only_briefly_and_while_that_is_cheap),
		cmocka_unit_test(the_end_of_a_refill_is_seen_at_once),
		cmocka_unit_test(a_queued_request_is_guarded_each_time),
		cmocka_unit_test(neither_a_stall_elsewhere_nor_old_metrics_end_a_drain_that_has_begun),
		cmocka_unit_test(a_classic_drain_and_a_drain_that_has_begun_go_on),
		cmocka_unit_test(a_read_that_fails_clears_no_risk),
		cmocka_unit_test(a_stall_releases_only_a_terminating_pod_without_hold),
		cmocka_unit_test(a_pod_with_moves_outlasts_each_pod_of_higher_precedence),
		cmocka_unit_test(the_wait_for_a_pod_holds_back_other_endings_and_outlasts_an_election),
		cmocka_unit_test(no_pod_is_released_before_the_captures_are_listed),
		cmocka_unit_test(hold_keeps_no_half_drained_sick_pod_beyond_the_deadline_of_another),
		cmocka_unit_test(a_guarded_coordinator_causes_no_election),
		cmocka_unit_test(a_pod_stops_just_after_the_sick_pod_unless_it_has_seen_that_pod_drain),
		cmocka_unit_test(the_sick_pod_of_two_does_not_wait_for_the_replacement_of_the_other),
		cmocka_unit_test(a_coordinator_that_is_short_of_time_does_not_resign_beside_a_drain),
		cmocka_unit_test(a_standstill_withholds_a_request_but_not_the_only_terminating_pod),
		cmocka_unit_test(a_request_waits_for_a_gap_between_ddls_however_long),
		cmocka_unit_test(standstills_and_ddls_hold_a_terminating_pod_for_70_s_but_moves_alone_for_longer),
		cmocka_unit_test(a_ddl_releases_neither_the_last_pod_nor_a_pod_with_hold),
		cmocka_unit_test(a_withheld_pod_stays_for_20_s_after_another_pods_drain),
		cmocka_unit_test(a_terminating_pod_whose_capture_has_left_ticdc_withholds_no_drain),
		cmocka_unit_test(a_dry_run_gives_its_verdict_before_its_own_timeout),
		cmocka_unit_test(only_a_request_that_has_not_begun_waits_for_a_slow_sink),
		cmocka_unit_test(a_drain_begins_just_after_the_changefeeds_have_passed_its_moment),
		cmocka_unit_test(a_terminating_pod_waits_30_s_for_a_sink_and_reads_the_cause_of_its_lag),
		cmocka_unit_test(a_request_that_waits_long_for_a_sink_reads_all_metrics_only_twice_a_minute),
		cmocka_unit_test(a_request_ends_when_the_lists_have_failed_for_a_minute),
		cmocka_unit_test(a_pod_leaves_the_inventories_to_its_pauser_while_that_is_busy),
		cmocka_unit_test(a_pause_ends_only_the_wait_for_a_sink_that_works),
		cmocka_unit_test(no_pause_ends_the_wait_for_a_changefeed_that_has_missed_one),
		cmocka_unit_test(a_short_wait_for_the_sinks_is_no_reason_to_report),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
