/* A drain begins only with all of its protections, and a plain stop waits only for what protects rows. */
#include "core/way.h"
#include "core_script.h"

#define ORDERS "default/orders"
#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

static const struct {
	enum td_rule rule;
	enum td_way_cause cause;
} obstacles[] = {
	{TD_RULE_STORAGE_SINK, TD_WAY_CAUSE_STORAGE_SINK}, {TD_RULE_NO_KEYSPACE, TD_WAY_CAUSE_KEYSPACE},
	{TD_RULE_SPLIT_TABLE, TD_WAY_CAUSE_SPLIT_TABLE},   {TD_RULE_HIDDEN, TD_WAY_CAUSE_HIDDEN_FACTS},
	{TD_RULE_UNPAUSED, TD_WAY_CAUSE_UNPAUSED},
};

static void begin(struct script *s, enum td_rule rule)
{
	script_begin(s, TD_FAMILY_NATIVE);
	s->found.by[rule] = ORDERS;
}

static void request(struct script *s)
{
	s->goal.requested = true;
	s->goal.since_ms = s->now_ms;
	script_want(s);
}

static void assert_nothing_has_changed(const struct script *s)
{
	assert_int_equal(s->asked[TD_REQUEST_DRAIN], 0);
	assert_int_equal(s->asked[TD_REQUEST_MOVE], 0);
	assert_int_equal(s->asked[TD_REQUEST_RESIGN], 0);
}

static void assert_plain_stop(const struct script *s, enum td_way_cause cause)
{
	assert_int_equal(s->core.ending, TD_ENDING_PLAIN_STOP);
	assert_int_equal(s->core.way_cause, cause);
	assert_nothing_has_changed(s);
}

static void each_obstacle_stops_a_pod_at_once_and_names_its_changefeed(void **)
{
	struct script s;

	for (size_t i = 0; i < 2 * COUNT(obstacles); i++) {
		begin(&s, obstacles[i / 2].rule);
		s.found.by[TD_RULE_FOLLOWERS] = "default/items";
		s.status.is_coordinator = i % 2;
		script_delete(&s);
		script_until(&s, TD_STATE_UNDRAINABLE, 200);
		assert_plain_stop(&s, obstacles[i / 2].cause);
		assert_string_equal(td_core_way_changefeed(&s.core), ORDERS);
	}
}

static void too_few_connections_rule_out_a_drain(void **)
{
	struct script s;

	script_begin(&s, TD_FAMILY_NATIVE);
	s.records.known.drain.lacks_connections = true;
	script_delete(&s);
	script_until(&s, TD_STATE_UNDRAINABLE, 200);
	assert_plain_stop(&s, TD_WAY_CAUSE_CONNECTIONS);
}

static void no_obstacle_concerns_classic_ticdc_or_a_drain_that_has_begun(void **)
{
	struct script s;

	for (size_t i = 0; i < COUNT(obstacles); i++) {
		script_begin(&s, TD_FAMILY_CLASSIC);
		s.found.by[obstacles[i].rule] = ORDERS;
		script_delete(&s);
		script_until(&s, TD_STATE_MOVING, 2000);

		script_begin(&s, TD_FAMILY_NATIVE);
		script_drain(&s);
		s.found.by[obstacles[i].rule] = ORDERS;
		script_pass(&s, 5000);
		assert_int_equal(s.core.state, TD_STATE_MOVING);
		assert_int_equal(td_way_of(s.core.way_cause), TD_WAY_DRAIN);
	}
}

static void nothing_moves_before_the_details_are_read(void **)
{
	struct script s;

	begin(&s, TD_RULE_DETAILS);
	script_delete(&s);
	script_pass(&s, 5000);
	assert_int_not_equal(s.asked[TD_REQUEST_DETAILS], 0);
	assert_nothing_has_changed(&s);
	s.found = (struct found){0};
	script_until(&s, TD_STATE_MOVING, 2000);
}

static void a_coordinator_reads_the_details_while_its_resignation_waits(void **)
{
	struct script s;

	begin(&s, TD_RULE_DETAILS);
	s.found.by[TD_RULE_BEHIND] = ORDERS;
	s.goal.lag_limit_ms = 30000;
	s.goal.deadline_ms = s.now_ms + 570000;
	s.status.is_coordinator = true;
	script_delete(&s);
	script_pass(&s, 1000);
	assert_int_equal(s.core.state, TD_STATE_MOVING_OWNERSHIP);
	assert_int_not_equal(s.asked[TD_REQUEST_DETAILS], 0);
}

static void reads_that_fail_for_a_minute_rule_out_a_drain(void **)
{
	static const enum td_request_kind reads[] = {TD_REQUEST_COUNTS, TD_REQUEST_CHECKPOINTS, TD_REQUEST_DETAILS};
	struct script s;

	for (size_t i = 0; i < COUNT(reads); i++) {
		script_begin(&s, TD_FAMILY_NATIVE);
		s.found.by[TD_RULE_DETAILS] = reads[i] == TD_REQUEST_DETAILS ? ORDERS : NULL;
		s.fails[reads[i]] = "500";
		script_delete(&s);
		assert_in_range(script_until(&s, TD_STATE_UNDRAINABLE, 70000), 60000, 61000);
		assert_plain_stop(&s, TD_WAY_CAUSE_FAILING_READS);
	}
}

static void a_long_round_of_details_late_in_a_drain_is_no_failure(void **)
{
	struct script s;

	begin(&s, TD_RULE_MOVES);
	request(&s);
	script_pass(&s, 70000);
	s.found = (struct found){.by[TD_RULE_DETAILS] = ORDERS};
	s.takes_ms[TD_REQUEST_DETAILS] = 30000;
	script_pass(&s, 25000);
	assert_int_equal(s.core.state, TD_STATE_ASKING);
}

static void a_drain_begins_when_its_reads_work_again(void **)
{
	struct script s;

	script_begin(&s, TD_FAMILY_NATIVE);
	s.fails[TD_REQUEST_COUNTS] = "500";
	script_delete(&s);
	script_pass(&s, 50000);
	assert_nothing_has_changed(&s);
	s.fails[TD_REQUEST_COUNTS] = NULL;
	script_until(&s, TD_STATE_MOVING, 1000);
}

static void a_plain_stop_waits_for_the_moves_of_its_maintainers(void **)
{
	struct script s;

	begin(&s, TD_RULE_STORAGE_SINK);
	s.found.by[TD_RULE_MOVES] = ORDERS;
	script_delete(&s);
	script_pass(&s, 5000);
	assert_int_equal(s.core.state, TD_STATE_ASKING);
	s.found.by[TD_RULE_MOVES] = NULL;
	script_until(&s, TD_STATE_UNDRAINABLE, 1200);
	assert_plain_stop(&s, TD_WAY_CAUSE_STORAGE_SINK);
}

static void a_plain_stop_waits_for_another_pods_drain(void **)
{
	struct script s;

	begin(&s, TD_RULE_UNPAUSED);
	s.others.has_unfinished_drain = true;
	script_delete(&s);
	script_pass(&s, 5000);
	assert_int_equal(s.core.state, TD_STATE_ASKING);
	s.others.has_unfinished_drain = false;
	script_until(&s, TD_STATE_UNDRAINABLE, 6000);
}

static void a_plain_stop_does_not_wait_for_a_gap_in_the_ddls(void **)
{
	struct script s;

	begin(&s, TD_RULE_STORAGE_SINK);
	s.found.by[TD_RULE_DDL] = ORDERS;
	script_delete(&s);
	script_until(&s, TD_STATE_UNDRAINABLE, 200);
}

static void beside_a_storage_sink_a_pod_waits_only_for_a_sink_that_lags(void **)
{
	struct script s;

	for (int lags = 0; lags <= 1; lags++) {
		begin(&s, TD_RULE_STORAGE_SINK);
		s.found.by[TD_RULE_BEHIND] = ORDERS;
		s.found.by[TD_RULE_LAG] = lags ? ORDERS : NULL;
		s.goal.lag_limit_ms = 30000;
		s.goal.deadline_ms = s.now_ms + 570000;
		script_delete(&s);
		script_pass(&s, 1000);
		assert_int_equal(s.core.state, lags ? TD_STATE_ASKING : TD_STATE_UNDRAINABLE);
	}
}

static void a_pod_whose_report_is_refused_does_not_wait_beside_a_lag(void **)
{
	struct script s;

	begin(&s, TD_RULE_UNPAUSED);
	s.found.by[TD_RULE_BEHIND] = s.found.by[TD_RULE_MOVES] = ORDERS;
	s.goal.lag_limit_ms = 30000;
	s.goal.deadline_ms = s.now_ms + 570000;
	s.goal.pauses.is_report_refused = true;
	script_delete(&s);
	script_until(&s, TD_STATE_UNDRAINABLE, 1000);
	assert_plain_stop(&s, TD_WAY_CAUSE_UNPAUSED);
}

static void a_request_waits_for_a_lag_unless_no_drain_could_follow(void **)
{
	struct script s;

	begin(&s, TD_RULE_UNPAUSED);
	s.found.by[TD_RULE_LAG] = ORDERS;
	s.goal.lag_limit_ms = 30000;
	request(&s);
	script_pass(&s, 100000);
	assert_int_equal(s.core.state, TD_STATE_ASKING);
	s.found.by[TD_RULE_STORAGE_SINK] = ORDERS;
	script_until(&s, TD_STATE_UNDRAINABLE, 6000);
	assert_plain_stop(&s, TD_WAY_CAUSE_STORAGE_SINK);
}

static void a_storage_sink_rules_out_a_hand_off_too(void **)
{
	struct script s;

	begin(&s, TD_RULE_STORAGE_SINK);
	s.status.has_unsafe_drain = true;
	script_delete(&s);
	script_until(&s, TD_STATE_UNDRAINABLE, 1000);
	assert_int_equal(s.core.way_cause, TD_WAY_CAUSE_STORAGE_SINK);
	assert_nothing_has_changed(&s);
}

static void the_versions_choose_a_hand_off_or_a_plain_stop(void **)
{
	struct script s;

	for (int has_fix = 0; has_fix <= 1; has_fix++) {
		script_begin(&s, TD_FAMILY_NATIVE);
		s.status.has_unsafe_drain = true;
		s.others.have_move_fix = has_fix;
		script_delete(&s);
		script_pass(&s, 1000);
		assert_int_equal(td_way_of(s.core.way_cause), has_fix ? TD_WAY_HAND_OFF : TD_WAY_PLAIN_STOP);
		assert_int_equal(s.asked[TD_REQUEST_MOVE] > 0, has_fix);
		assert_int_equal(s.asked[TD_REQUEST_DRAIN], 0);
	}
}

/* TiCDC's new coordinator knows nothing of the drain, and the balancer has returned a table. */
static void a_drain_that_an_election_has_undone_sends_its_followers_first(void **)
{
	struct script s;

	script_begin(&s, TD_FAMILY_NATIVE);
	script_delete(&s);
	script_until(&s, TD_STATE_MOVING, 2000);
	s.left = 1;
	s.found.by[TD_RULE_FOLLOWERS] = ORDERS;
	(void)td_strlcpy_utf8(s.others.coordinator, sizeof(s.others.coordinator), "third");
	script_until(&s, TD_STATE_ASKING, 15000);
	script_pass(&s, 2000);
	assert_int_not_equal(s.asked[TD_REQUEST_MOVE], 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_obstacle_stops_a_pod_at_once_and_names_its_changefeed),
		cmocka_unit_test(too_few_connections_rule_out_a_drain),
		cmocka_unit_test(no_obstacle_concerns_classic_ticdc_or_a_drain_that_has_begun),
		cmocka_unit_test(nothing_moves_before_the_details_are_read),
		cmocka_unit_test(a_coordinator_reads_the_details_while_its_resignation_waits),
		cmocka_unit_test(reads_that_fail_for_a_minute_rule_out_a_drain),
		cmocka_unit_test(a_long_round_of_details_late_in_a_drain_is_no_failure),
		cmocka_unit_test(a_drain_begins_when_its_reads_work_again),
		cmocka_unit_test(a_plain_stop_waits_for_the_moves_of_its_maintainers),
		cmocka_unit_test(a_plain_stop_waits_for_another_pods_drain),
		cmocka_unit_test(a_plain_stop_does_not_wait_for_a_gap_in_the_ddls),
		cmocka_unit_test(beside_a_storage_sink_a_pod_waits_only_for_a_sink_that_lags),
		cmocka_unit_test(a_pod_whose_report_is_refused_does_not_wait_beside_a_lag),
		cmocka_unit_test(a_request_waits_for_a_lag_unless_no_drain_could_follow),
		cmocka_unit_test(a_storage_sink_rules_out_a_hand_off_too),
		cmocka_unit_test(the_versions_choose_a_hand_off_or_a_plain_stop),
		cmocka_unit_test(a_drain_that_an_election_has_undone_sends_its_followers_first),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
