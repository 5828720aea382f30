/* A terminating pod does not wait for stalled work, and a classic owner beside such work moves its own tables. */
#include "core_script.h"

#include "core/facts.h"
#include "core/stalls.h"

static void drain_stalled(struct script *s)
{
	script_begin(s, TD_FAMILY_NATIVE);
	s->hopeless_changefeeds = "default/orders";
	script_drain(s);
}

static void the_wait_counts_from_when_work_last_left(void **state)
{
	struct script s;

	(void)state;
	drain_stalled(&s);
	script_pass(&s, 15000);
	s.counts.dispatchers--;
	assert_in_range(script_until(&s, TD_STATE_UNDRAINABLE, 30000), 20000, 22500);
	s.hopeless_changefeeds = NULL;
	script_pass(&s, 10000);
	assert_string_equal(s.core.hopeless_changefeeds, "default/orders");
}

static void other_waits_go_on_beside_stalled_work(void **state)
{
	enum { HOLD, REQUEST, QUEUED, NO_DESTINATION, LISTS_FAIL, METRICS_FAIL, CASES };
	struct script s;

	(void)state;
	for (int i = 0; i < CASES; i++) {
		drain_stalled(&s);
		s.goal.waits_for_hopeless = i == HOLD;
		s.goal.requested = i == REQUEST;
		s.goal.pod_terminating = s.goal.hook_waits = i != REQUEST;
		s.left = 1;
		s.others.has_marked = i == QUEUED;
		s.others.available = i != NO_DESTINATION;
		s.fails[TD_REQUEST_CHECKPOINTS] = i == LISTS_FAIL ? "500" : NULL;
		s.others.starting = 1;
		s.fails[TD_REQUEST_COUNTS] = i == METRICS_FAIL ? "500" : NULL;
		script_want(&s);
		script_pass(&s, 50000);
		assert_int_equal(s.core.state, TD_STATE_MOVING);
	}
}

static void a_count_of_one_is_no_queue_without_another_drain(void **state)
{
	struct script s;

	(void)state;
	drain_stalled(&s);
	s.left = 1;
	script_until(&s, TD_STATE_UNDRAINABLE, 22000);
}

static void delete_classic_pod_beside_standstill(struct script *s)
{
	script_begin(s, TD_FAMILY_CLASSIC);
	s->health = (struct td_capture_health){.is_classic = true, .has_still_tables = true, .may_any_be_still = true};
	s->hopeless_changefeeds = "default/orders";
}

static void a_classic_pod_leaves_a_standstill_when_no_table_has_left_for_3_s(void **state)
{
	struct script s;

	(void)state;
	delete_classic_pod_beside_standstill(&s);
	s.counts.dispatchers = 100;
	script_delete(&s);
	for (int i = 0; i < 20; i++) {
		script_pass(&s, 2500);
		assert_int_equal(s.core.state, TD_STATE_MOVING);
		s.counts.dispatchers--;
	}
	assert_in_range(script_until(&s, TD_STATE_UNDRAINABLE, 6000), 3000, 5000);
	assert_int_equal(s.core.ending, TD_ENDING_WORK_STALLED);
	assert_true(s.asked[TD_REQUEST_DRAIN] > 0);
}

static void with_hold_or_for_a_request_a_classic_pod_waits_for_a_standstill(void **state)
{
	struct script s;

	(void)state;
	for (int is_request = 0; is_request <= 1; is_request++) {
		delete_classic_pod_beside_standstill(&s);
		s.goal = (struct td_desired){
			.since_ms = s.now_ms, .requested = is_request, .waits_for_hopeless = !is_request};
		s.goal.pod_terminating = s.goal.hook_waits = !is_request;
		script_want(&s);
		script_pass(&s, 60000);
		assert_int_equal(s.core.state, TD_STATE_MOVING);
		assert_false(td_core_leaves_still_work(&s.core));
	}
}

static void a_classic_pod_outwaits_the_lease_of_a_crashed_capture_but_not_a_hung_capture(void **state)
{
	struct script s;

	(void)state;
	delete_classic_pod_beside_standstill(&s);
	s.others.has_unresponsive = true;
	script_delete(&s);
	assert_in_range(script_until(&s, TD_STATE_UNDRAINABLE, 30000), 20000, 22500);

	delete_classic_pod_beside_standstill(&s);
	s.others.has_unresponsive = true;
	script_delete(&s);
	script_pass(&s, 2000);
	s.others.has_unresponsive = false;
	script_pass(&s, 15000);
	assert_int_equal(s.core.state, TD_STATE_MOVING);
}

static void of_two_classic_pods_only_the_first_leaves_a_standstill_at_once(void **state)
{
	struct script s;

	(void)state;
	for (int is_second = 0; is_second <= 1; is_second++) {
		delete_classic_pod_beside_standstill(&s);
		s.goal.peers_terminating = 1;
		s.others.has_terminating = true;
		s.others.has_earlier_deadline = is_second;
		script_delete(&s);
		script_pass(&s, 15000);
		assert_int_equal(s.core.state, is_second ? TD_STATE_MOVING : TD_STATE_UNDRAINABLE);
	}
}

static void a_classic_owner_resigns_when_its_checkpoints_have_advanced_or_had_time_to(void **state)
{
	struct script s;

	(void)state;
	for (int advances = 0; advances <= 1; advances++) {
		delete_classic_pod_beside_standstill(&s);
		s.status.is_coordinator = true;
		s.others = (struct td_peers){.registered = true, .coordinator = "mine", .available = 2};
		script_delete(&s);
		script_pass(&s, 600);
		assert_int_equal(s.asked[TD_REQUEST_RESIGN], 0);
		s.health.has_still_tables = !advances;
		script_pass(&s, 400);
		assert_int_equal(s.asked[TD_REQUEST_RESIGN], advances);
		script_pass(&s, 800);
		assert_int_equal(s.asked[TD_REQUEST_RESIGN], 1);
	}
}

static void delete_owner(struct script *s)
{
	script_begin(s, TD_FAMILY_CLASSIC);
	s->status.is_coordinator = true;
	s->others = (struct td_peers){.registered = true, .coordinator = "mine", .available = 2};
	s->blocked_changefeed = "default/orders";
	s->counts.dispatchers = 200;
	s->moved = true;
	script_delete(s);
	assert_in_range(script_until(s, TD_STATE_MOVING, 5000), 3000, 4500);
	script_pass(s, 100);
}

static void an_emptied_owner_stops_in_office(void **state)
{
	struct script s;

	(void)state;
	delete_owner(&s);
	assert_int_equal(s.asked[TD_REQUEST_MOVE], 1);
	s.counts.dispatchers = 0;
	assert_in_range(script_until(&s, TD_STATE_EMPTY, 5000), 1000, 3000);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN] + s.asked[TD_REQUEST_DRAIN], 0);
}

static void an_owner_goes_3_s_after_its_healthy_tables_have_left(void **state)
{
	struct script s;

	(void)state;
	delete_owner(&s);
	for (; s.counts.dispatchers > 10; s.counts.dispatchers -= 10)
		script_pass(&s, 1500);
	s.hopeless_changefeeds = "default/orders";
	assert_in_range(script_until(&s, TD_STATE_UNDRAINABLE, 6000), 3000, 5000);
}

static void an_owner_keeps_tables_that_are_not_known_to_be_stalled(void **state)
{
	struct script s;

	(void)state;
	delete_owner(&s);
	s.unmovable = true;
	script_pass(&s, 300000);
	assert_int_equal(s.core.state, TD_STATE_MOVING);
}

static void an_owner_lets_the_balancer_finish(void **state)
{
	struct script s;

	(void)state;
	delete_owner(&s);
	for (s.counts.dispatchers = 10; s.counts.dispatchers < 200; s.counts.dispatchers += 10)
		script_pass(&s, 1500);
	assert_int_equal(s.asked[TD_REQUEST_MOVE], 1);
	script_pass(&s, 6500);
	assert_int_equal(s.asked[TD_REQUEST_MOVE], 2);
}

static void an_owner_resigns_after_a_recovery_only_if_its_moves_get_nowhere(void **state)
{
	struct script s;

	(void)state;
	delete_owner(&s);
	s.blocked_changefeed = NULL;
	script_pass(&s, 119000);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], 0);
	script_pass(&s, 2000);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], 1);
}

static void an_owner_that_is_emptied_and_refilled_notices_the_recovery_too(void **state)
{
	struct script s;
	int64_t began_ms;

	(void)state;
	delete_owner(&s);
	s.blocked_changefeed = NULL;
	began_ms = s.now_ms;
	while (!s.asked[TD_REQUEST_RESIGN] && s.now_ms - began_ms < 300000) {
		s.counts.dispatchers = s.core.state == TD_STATE_MOVING ? 0 : 400;
		script_pass(&s, 100);
	}
	assert_in_range(s.now_ms - began_ms, 115000, 125000);
}

static void fall_behind(struct script *s, int64_t added_lag_ms)
{
	s->health = (struct td_capture_health){.slowest = "default/orders", .added_lag_ms = added_lag_ms};
}

static void the_clock_bounds_each_wait(void **state)
{
	enum { NATIVE, CLASSIC, NOT_BEGUN, OWNER, CASES };
	struct script s;

	(void)state;
	for (int i = 0; i < CASES; i++) {
		script_begin(&s, i == CLASSIC ? TD_FAMILY_CLASSIC : TD_FAMILY_NATIVE);
		s.left = i == NOT_BEGUN ? 1 : 10;
		if (i == OWNER)
			delete_owner(&s);
		else
			script_delete(&s);
		fall_behind(&s, 69000);
		script_pass(&s, 100000);
		assert_int_equal(s.core.ending, TD_ENDING_NONE);
		fall_behind(&s, 70000);
		script_pass(&s, 3100);
		assert_int_equal(s.core.ending, TD_ENDING_LAG_GROWS);
		fall_behind(&s, 0);
		script_pass(&s, 10000);
		assert_string_equal(td_core_stall(&s.core), "default/orders");
	}
}

static void lists_that_fail_count_as_standing_still(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	script_drain(&s);
	s.fails[TD_REQUEST_CHECKPOINTS] = "500";
	assert_in_range(script_until(&s, TD_STATE_UNDRAINABLE, 80000), 70000, 76000);
	assert_string_equal(td_core_stall(&s.core), "");
	assert_string_equal(s.core.last_error, "");
}

static void a_sidecar_that_is_cut_off_leaves_its_helper_time(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.goal.has_other_writer = true;
	script_drain(&s);
	s.fails[TD_REQUEST_CHECKPOINTS] = "bad certificate";
	s.fails[TD_REQUEST_STATUS] = "bad certificate";
	s.fails[TD_REQUEST_COUNTS] = "bad certificate";
	script_pass(&s, 200000);
	assert_int_equal(s.core.ending, TD_ENDING_NONE);
}

static void the_last_pod_gets_time_to_drain_into_a_new_pod(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.others = (struct td_peers){.registered = true, .coordinator = "other", .starting = 1, .new_pod = "ticdc-1"};
	script_delete(&s);
	script_pass(&s, 1000);
	fall_behind(&s, 70000);
	script_pass(&s, 100000);
	s.others.available = 1;
	assert_in_range(script_until(&s, TD_STATE_UNDRAINABLE, 30000), 19000, 20100);
}

static void while_work_keeps_leaving_only_changefeeds_here_count(void **state)
{
	struct script s;

	(void)state;
	for (int has_work_here = 0; has_work_here <= 1; has_work_here++) {
		script_begin(&s, TD_FAMILY_NATIVE);
		s.counts.dispatchers = 100;
		script_drain(&s);
		fall_behind(&s, 70000);
		s.health.has_added_lag_here = has_work_here;
		for (; s.counts.dispatchers > 90; s.counts.dispatchers--)
			script_pass(&s, 15000);
		assert_int_equal(s.core.ending, has_work_here ? TD_ENDING_LAG_GROWS : TD_ENDING_NONE);
		script_pass(&s, 22000);
		assert_int_equal(s.core.ending, TD_ENDING_LAG_GROWS);
	}
}

static void only_a_classic_pod_gets_20_s_more_after_any_pod_has_gone(void **state)
{
	struct script s;

	(void)state;
	for (int is_classic = 0; is_classic <= 1; is_classic++) {
		script_begin(&s, is_classic ? TD_FAMILY_CLASSIC : TD_FAMILY_NATIVE);
		s.goal.peers_terminating = 1;
		script_delete(&s);
		script_pass(&s, 30000);
		s.goal.peers_terminating = 0;
		script_want(&s);
		fall_behind(&s, 70000);
		s.health.is_classic = is_classic;
		assert_int_equal(script_until(&s, TD_STATE_UNDRAINABLE, 25000) >= 20000, is_classic);
	}
}

static void a_pod_without_time_lists_the_checkpoints_once_and_does_not_wait_for_them(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	script_pass(&s, 60000);
	assert_int_equal(s.asked[TD_REQUEST_CHECKPOINTS], 0);
	s.takes_ms[TD_REQUEST_CHECKPOINTS] = 500;
	s.goal.deadline_ms = s.now_ms;
	script_delete(&s);
	assert_int_equal(s.core.state, TD_STATE_TIMED_OUT);
	script_pass(&s, 400);
	assert_true(td_core_awaits_checkpoints(&s.core));
	script_pass(&s, 200);
	assert_false(td_core_awaits_checkpoints(&s.core));
	script_pass(&s, 5000);
	assert_int_equal(s.asked[TD_REQUEST_CHECKPOINTS], 1);
}

static void a_short_drain_lists_again_only_beside_a_checkpoint_that_may_be_still(void **state)
{
	struct script s;

	(void)state;
	for (int is_still = 0; is_still <= 1; is_still++) {
		script_begin(&s, TD_FAMILY_NATIVE);
		s.health.may_any_be_still = is_still;
		script_drain(&s);
		assert_int_equal(s.asked[TD_REQUEST_CHECKPOINTS], is_still ? 2 : 1);
	}
}

static void the_report_awaits_new_reads_after_a_request_but_only_for_two_seconds(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.found = (struct found){STALL("default/orders")};
	s.goal = (struct td_desired){.requested = true, .since_ms = s.now_ms};
	script_want(&s);
	script_pass(&s, 100500);
	s.silent[TD_REQUEST_COUNTS] = true;
	s.goal.deadline_ms = s.now_ms;
	script_delete(&s);
	assert_int_equal(s.asked_ms[TD_REQUEST_COUNTS], s.now_ms);
	assert_int_equal(s.asked_ms[TD_REQUEST_CHECKPOINTS], s.now_ms);
	script_pass(&s, 1900);
	assert_true(td_core_awaits_checkpoints(&s.core));
	script_pass(&s, 200);
	assert_false(td_core_awaits_checkpoints(&s.core));
}

static void metrics_that_hang_for_ten_seconds_count_as_lacking(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.takes_ms[TD_REQUEST_COUNTS] = 60000;
	script_delete(&s);
	script_pass(&s, 9000);
	assert_false(td_core_lacks_metrics(&s.core));
	script_pass(&s, 2000);
	assert_true(td_core_lacks_metrics(&s.core));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_wait_counts_from_when_work_last_left),
		cmocka_unit_test(other_waits_go_on_beside_stalled_work),
		cmocka_unit_test(a_count_of_one_is_no_queue_without_another_drain),
		cmocka_unit_test(a_classic_pod_leaves_a_standstill_when_no_table_has_left_for_3_s),
		cmocka_unit_test(with_hold_or_for_a_request_a_classic_pod_waits_for_a_standstill),
		cmocka_unit_test(a_classic_pod_outwaits_the_lease_of_a_crashed_capture_but_not_a_hung_capture),
		cmocka_unit_test(of_two_classic_pods_only_the_first_leaves_a_standstill_at_once),
		cmocka_unit_test(a_classic_owner_resigns_when_its_checkpoints_have_advanced_or_had_time_to),
		cmocka_unit_test(an_emptied_owner_stops_in_office),
		cmocka_unit_test(an_owner_goes_3_s_after_its_healthy_tables_have_left),
		cmocka_unit_test(an_owner_keeps_tables_that_are_not_known_to_be_stalled),
		cmocka_unit_test(an_owner_lets_the_balancer_finish),
		cmocka_unit_test(an_owner_resigns_after_a_recovery_only_if_its_moves_get_nowhere),
		cmocka_unit_test(an_owner_that_is_emptied_and_refilled_notices_the_recovery_too),
		cmocka_unit_test(the_clock_bounds_each_wait),
		cmocka_unit_test(lists_that_fail_count_as_standing_still),
		cmocka_unit_test(a_sidecar_that_is_cut_off_leaves_its_helper_time),
		cmocka_unit_test(the_last_pod_gets_time_to_drain_into_a_new_pod),
		cmocka_unit_test(while_work_keeps_leaving_only_changefeeds_here_count),
		cmocka_unit_test(only_a_classic_pod_gets_20_s_more_after_any_pod_has_gone),
		cmocka_unit_test(a_pod_without_time_lists_the_checkpoints_once_and_does_not_wait_for_them),
		cmocka_unit_test(a_short_drain_lists_again_only_beside_a_checkpoint_that_may_be_still),
		cmocka_unit_test(the_report_awaits_new_reads_after_a_request_but_only_for_two_seconds),
		cmocka_unit_test(metrics_that_hang_for_ten_seconds_count_as_lacking),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
