/* When a hand-off lets its pod stop. test_core_states.c has how it begins, and its limits. */
#include "core_script.h"

#include "core/proof.h"
#include "core/timing.h"

static void begin_hand_off(struct script *s)
{
	script_begin(s, TD_FAMILY_UNDRAINABLE);
	s->counts.dispatchers = 200;
	s->moved = true;
	script_delete(s);
	script_until(s, TD_STATE_HANDING_OFF, 1000);
	script_pass(s, 500);
}

static void hold_tables(struct script *s, uint32_t count, int64_t span_ms)
{
	s->counts.dispatchers = count;
	script_pass(s, span_ms);
}

static void the_pod_does_not_wait_for_a_refill_after_the_last_round(void **state)
{
	struct script s;

	(void)state;
	begin_hand_off(&s);
	hold_tables(&s, 90, 500);
	hold_tables(&s, 150, 500);
	assert_int_equal(s.asked[TD_REQUEST_MOVE], 2);
	s.counts.dispatchers = 60;
	assert_in_range(script_until(&s, TD_STATE_UNDRAINABLE, 20000), 1000, 1600);
}

static void few_tables_are_not_worth_a_round_once_the_refill_has_begun(void **state)
{
	struct script s;

	(void)state;
	begin_hand_off(&s);
	hold_tables(&s, 12, 500);
	hold_tables(&s, 24, 300);
	assert_int_equal(s.core.state, TD_STATE_UNDRAINABLE);
	assert_int_equal(s.asked[TD_REQUEST_MOVE], 1);
}

/* They may have come back between two reads of the metrics, or be split and unmovable. */
static void tables_that_a_round_has_left_get_one_more_round_before_the_refill(void **state)
{
	struct script s;

	(void)state;
	begin_hand_off(&s);
	s.moved = false;
	s.counts.dispatchers = 49;
	assert_in_range(script_until(&s, TD_STATE_UNDRAINABLE, 20000), 2000, 3000);
	assert_int_equal(s.asked[TD_REQUEST_MOVE], 2);
}

/* v8.5.4 and v8.5.5 respond to a move request only after the move. */
static void a_short_moment_without_tables_is_noticed_during_a_round(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_UNDRAINABLE);
	s.takes_ms[TD_REQUEST_MOVE] = 5000;
	script_delete(&s);
	script_until(&s, TD_STATE_HANDING_OFF, 1000);
	hold_tables(&s, 10, 1200);
	hold_tables(&s, 0, 300);
	assert_int_equal(s.core.state, TD_STATE_UNDRAINABLE);
}

static void a_small_pod_gets_both_rounds_and_waits_for_slow_moves(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_UNDRAINABLE);
	s.counts.dispatchers = 77;
	s.moved = true;
	script_delete(&s);
	hold_tables(&s, 77, 500);
	hold_tables(&s, 15, 500);
	hold_tables(&s, 16, 1500);
	hold_tables(&s, 5, 2500);
	assert_int_equal(s.core.state, TD_STATE_HANDING_OFF);
	assert_int_equal(s.asked[TD_REQUEST_MOVE], 2);
	s.counts.dispatchers = 0;
	script_until(&s, TD_STATE_UNDRAINABLE, 1100);
}

/* ---- an empty capture, and paused changefeeds ---- */

static void begin_paused(struct script *s)
{
	script_begin(s, TD_FAMILY_UNDRAINABLE);
	s->counts = (struct td_work_counts){0};
	s->all_paused = true;
}

static void an_empty_capture_is_proven_while_all_changefeeds_are_paused(void **state)
{
	struct script s;

	(void)state;
	begin_paused(&s);
	script_delete(&s);
	script_until(&s, TD_STATE_EMPTY, 500);
	assert_true(script_is_empty(&s));
	s.all_paused = false; /* the proof expires, and is not renewed */
	script_until(&s, TD_STATE_UNDRAINABLE, 3000);
}

static void the_pause_counts_while_a_new_coordinator_is_examined(void **state)
{
	struct script s;

	(void)state;
	begin_paused(&s);
	s.status.is_coordinator = true;
	(void)strcpy(s.others.coordinator, "mine");
	script_delete(&s);
	script_until(&s, TD_STATE_HANDING_OFF, 500);
	s.takes_ms[TD_REQUEST_FAMILY] = 2500;
	(void)strcpy(s.others.coordinator, "other");
	while (s.core.family != TD_FAMILY_UNKNOWN)
		script_pass(&s, 10);
	s.status.is_coordinator = false;
	s.fails[TD_REQUEST_CHANGEFEEDS] = "coordinator is not fully initialized";
	script_pass(&s, 10000);
	s.fails[TD_REQUEST_CHANGEFEEDS] = NULL;
	script_until(&s, TD_STATE_EMPTY, 1500);
}

static void a_request_is_drained_until_a_resumed_changefeed_brings_work(void **state)
{
	struct script s;

	(void)state;
	begin_paused(&s);
	s.takes_ms[TD_REQUEST_COUNTS] = 4000;
	s.goal = (struct td_desired){.requested = true, .since_ms = s.now_ms};
	script_want(&s);
	assert_true(script_until(&s, TD_STATE_DRAINED, 10000) >= 4000);
	s.all_paused = false;
	s.counts.dispatchers = 5;
	script_until(&s, TD_STATE_UNDRAINABLE, 30000);
}

static void a_list_that_cannot_be_read_is_no_pause(void **state)
{
	struct script s;

	(void)state;
	for (int is_silent = 0; is_silent <= 1; is_silent++) {
		begin_paused(&s);
		s.fails[TD_REQUEST_CHANGEFEEDS] = "400";
		s.silent[TD_REQUEST_CHANGEFEEDS] = is_silent;
		script_delete(&s);
		script_until(&s, TD_STATE_UNDRAINABLE, 1400);
		assert_true(!s.core.proof.proven_ms);
	}
}

static void a_running_coordinator_does_not_resign_for_the_check(void **state)
{
	struct script s;

	(void)state;
	begin_paused(&s);
	s.status.is_coordinator = true;
	s.takes_ms[TD_REQUEST_CHANGEFEEDS] = 2000;
	s.goal = (struct td_desired){.requested = true, .since_ms = s.now_ms};
	script_want(&s);
	script_until(&s, TD_STATE_DRAINED, 5000);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], 0);
}

static void a_pause_proves_nothing_of_a_capture_that_has_or_had_work(void **state)
{
	struct script s;

	(void)state;
	begin_paused(&s);
	s.counts.maintainers = 1;
	script_delete(&s);
	script_until(&s, TD_STATE_UNDRAINABLE, 1500);

	begin_hand_off(&s);
	s.all_paused = true;
	s.counts = (struct td_work_counts){0};
	script_until(&s, TD_STATE_UNDRAINABLE, 500);
	assert_int_equal(s.asked[TD_REQUEST_CHANGEFEEDS], 0);
}

/* Otherwise the report would say Undrained first, and Draining afterwards. */
static void a_hand_off_is_not_over_before_the_hook_has_come(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_UNDRAINABLE);
	s.goal.pod_terminating = true;
	s.goal.since_ms = s.now_ms;
	script_want(&s);
	script_pass(&s, 5000);
	assert_int_equal(s.core.state, TD_STATE_HANDING_OFF);
	assert_int_equal(s.asked[TD_REQUEST_MOVE], 0);
	s.goal.hook_waits = true;
	script_want(&s);
	script_pass(&s, 1000);
	assert_int_not_equal(s.asked[TD_REQUEST_MOVE], 0);
}

/* ---- the versions that get a hand-off ---- */

static void begin_later(struct script *s)
{
	script_begin(s, TD_FAMILY_NATIVE);
	s->status.has_unsafe_drain = s->others.has_unsafe_drain = true;
	s->moved = true;
}

static void a_pod_without_tables_is_handed_off_until_one_returns(void **state)
{
	struct script s;

	(void)state;
	begin_later(&s);
	script_delete(&s);
	hold_tables(&s, 1, 1000);
	assert_false(script_is_empty(&s));
	/* The list is empty during an election. */
	s.others = (struct td_peers){.registered = true};
	hold_tables(&s, 1, 5000);
	hold_tables(&s, 0, 1100);
	assert_true(script_is_empty(&s) && td_core_is_handed_off(&s.core));
	assert_false(td_core_has_valid_proof(&s.core, s.now_ms + TD_PROOF_VALID_MS));
	hold_tables(&s, 1, TD_PROOF_VALID_MS);
	assert_false(script_is_empty(&s) || td_core_is_handed_off(&s.core));
	assert_int_equal(s.asked[TD_REQUEST_DRAIN], 0);
}

static void a_hand_off_that_leaves_a_table_proves_nothing(void **state)
{
	struct script s;

	(void)state;
	begin_later(&s);
	script_delete(&s);
	s.counts.dispatchers = 1;
	script_until(&s, TD_STATE_UNDRAINABLE, 20000);
	assert_int_equal(s.core.proof.proven_ms, 0);
}

static void a_missing_metric_or_a_missing_hook_proves_no_hand_off(void **state)
{
	struct script s;

	(void)state;
	for (int lacks_hook = 0; lacks_hook <= 1; lacks_hook++) {
		begin_later(&s);
		s.counts.dispatchers = 0;
		s.gaps.absent = s.gaps.missing = lacks_hook ? 0 : TD_METRIC_TABLES;
		s.goal = (struct td_desired){.pod_terminating = true, .hook_waits = !lacks_hook, .since_ms = s.now_ms};
		script_want(&s);
		script_until(&s, TD_STATE_UNDRAINABLE, 11000);
		assert_int_equal(s.core.proof.proven_ms, 0);
	}
}

static void the_times_of_a_hand_off_begin_after_the_waits(void **state)
{
	struct script s;

	(void)state;
	begin_later(&s);
	s.found.by[TD_RULE_HOLD] = "default/orders";
	s.shows_hold = true;
	script_delete(&s);
	hold_tables(&s, 10, 70000);
	assert_int_equal(s.asked[TD_REQUEST_MOVE], 0);
	s.found.by[TD_RULE_HOLD] = NULL;
	hold_tables(&s, 10, 1500);
	assert_int_equal(s.asked[TD_REQUEST_MOVE], 1);
	s.counts.dispatchers = 0;
	script_until(&s, TD_STATE_EMPTY, 1000);
}

static void a_hand_off_does_not_end_beside_a_table_that_may_not_close(void **state)
{
	struct script s;

	(void)state;
	begin_later(&s);
	script_delete(&s);
	s.found.by[TD_RULE_UNCLOSED] = "default/orders";
	hold_tables(&s, 1, 50000);
	assert_int_equal(s.core.state, TD_STATE_HANDING_OFF);
	script_until(&s, TD_STATE_UNDRAINABLE, 11000);
	assert_int_equal(s.core.proof.proven_ms, 0);
}

static void a_later_version_that_refuses_the_login_stops_at_once(void **state)
{
	struct script s;

	(void)state;
	begin_later(&s);
	s.fails[TD_REQUEST_FAMILY] = "401";
	s.cause = TD_ERROR_CAUSE_LOGIN_REFUSED;
	script_delete(&s);
	script_until(&s, TD_STATE_UNDRAINABLE, 1500);
	assert_int_equal(s.asked[TD_REQUEST_MOVE], 0);
}

/* A new coordinator would begin the drain again. */
static void no_drain_is_requested_once_a_later_version_has_joined(void **state)
{
	struct script s;
	unsigned requests;

	(void)state;
	for (int is_drained = 0; is_drained <= 1; is_drained++) {
		script_request(&s);
		s.left = 1;
		if (is_drained) {
			script_leave_nothing(&s);
			script_until(&s, TD_STATE_DRAINED, 20000);
		}
		s.others.has_unsafe_drain = true;
		script_pass(&s, is_drained ? 5100 : 2100);
		requests = s.asked[TD_REQUEST_DRAIN];
		script_pass(&s, 30000);
		/* The list is empty during an election. */
		s.others = (struct td_peers){.registered = true};
		script_pass(&s, 30000);
		assert_int_equal(s.asked[TD_REQUEST_DRAIN], requests);
	}
}

static void a_drain_waits_a_while_for_the_version_of_a_silent_capture(void **state)
{
	struct script s;

	(void)state;
	for (int is_later = 0; is_later <= 1; is_later++) {
		script_begin(&s, TD_FAMILY_NATIVE);
		s.others.has_unknown_version = true;
		script_delete(&s);
		script_pass(&s, 6000);
		assert_int_equal(s.asked[TD_REQUEST_DRAIN], 0);
		s.others.has_unknown_version = !is_later;
		s.others.has_unsafe_drain = is_later;
		script_pass(&s, 4500);
		assert_int_equal(s.asked[TD_REQUEST_DRAIN] == 0, is_later);
	}
}

static void a_proof_repeats_no_drain_once_a_later_version_has_joined(void **state)
{
	struct script s;
	unsigned requests;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	script_drain(&s);
	s.counts = (struct td_work_counts){0};
	s.left = 1;
	script_until(&s, TD_STATE_PROVING, 5000);
	s.others.has_unsafe_drain = true;
	script_pass(&s, 5100);
	requests = s.asked[TD_REQUEST_DRAIN];
	script_pass(&s, 5000);
	assert_int_equal(s.asked[TD_REQUEST_DRAIN], requests);
}

static void a_finished_drain_is_confirmed_without_a_list_of_the_captures(void **state)
{
	struct script s;
	unsigned lists;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	script_drain(&s);
	script_pass(&s, 5000);
	lists = s.asked[TD_REQUEST_CAPTURES];
	script_leave_nothing(&s);
	script_until(&s, TD_STATE_EMPTY, 5000);
	assert_int_equal(s.asked[TD_REQUEST_CAPTURES], lists);
}

static void a_stuck_move_outlasts_the_hand_off_while_a_pause_can_follow(void **state)
{
	struct script s;

	(void)state;
	begin_later(&s);
	s.goal.lag_limit_ms = 90000;
	s.goal.deadline_ms = s.now_ms + 570000;
	script_delete(&s);
	s.found.by[TD_RULE_UNCLOSED] = "default/orders";
	hold_tables(&s, 1, 90000);
	assert_int_equal(s.core.state, TD_STATE_HANDING_OFF);
	s.found.by[TD_RULE_UNCLOSED] = "";
	script_until(&s, TD_STATE_UNDRAINABLE, 1500);
}

static void a_hand_off_rests_on_a_read_that_follows_each_wait(void **state)
{
	struct script s;

	(void)state;
	begin_later(&s);
	s.goal.deadline_ms = s.now_ms + 570000;
	s.goal.pauses.is_pauser_busy = true;
	script_delete(&s);
	hold_tables(&s, 0, 5000);
	while (s.now_ms != s.asked_ms[TD_REQUEST_COUNTS] + 300)
		script_pass(&s, 10);
	s.counts.dispatchers = 14;
	s.goal.pauses.is_pauser_busy = false;
	script_want(&s);
	script_pass(&s, 50);
	assert_int_equal(s.core.proof.proven_ms, 0);
	assert_int_equal(s.core.counts.dispatchers, 14);
}

static void tables_that_return_after_the_release_are_seen_at_once(void **state)
{
	struct script s;

	(void)state;
	begin_later(&s);
	s.counts.dispatchers = 0;
	script_delete(&s);
	script_until(&s, TD_STATE_EMPTY, 1000);
	s.goal.hook_waits = false;
	script_want(&s);
	hold_tables(&s, 0, 600);
	assert_true(td_core_is_handed_off(&s.core));
	hold_tables(&s, 14, 300);
	assert_false(td_core_is_handed_off(&s.core));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_pod_does_not_wait_for_a_refill_after_the_last_round),
		cmocka_unit_test(few_tables_are_not_worth_a_round_once_the_refill_has_begun),
		cmocka_unit_test(tables_that_a_round_has_left_get_one_more_round_before_the_refill),
		cmocka_unit_test(a_short_moment_without_tables_is_noticed_during_a_round),
		cmocka_unit_test(a_small_pod_gets_both_rounds_and_waits_for_slow_moves),
		cmocka_unit_test(an_empty_capture_is_proven_while_all_changefeeds_are_paused),
		cmocka_unit_test(the_pause_counts_while_a_new_coordinator_is_examined),
		cmocka_unit_test(a_request_is_drained_until_a_resumed_changefeed_brings_work),
		cmocka_unit_test(a_list_that_cannot_be_read_is_no_pause),
		cmocka_unit_test(a_running_coordinator_does_not_resign_for_the_check),
		cmocka_unit_test(a_pause_proves_nothing_of_a_capture_that_has_or_had_work),
		cmocka_unit_test(a_hand_off_is_not_over_before_the_hook_has_come),
		cmocka_unit_test(a_pod_without_tables_is_handed_off_until_one_returns),
		cmocka_unit_test(a_hand_off_that_leaves_a_table_proves_nothing),
		cmocka_unit_test(a_missing_metric_or_a_missing_hook_proves_no_hand_off),
		cmocka_unit_test(the_times_of_a_hand_off_begin_after_the_waits),
		cmocka_unit_test(a_hand_off_does_not_end_beside_a_table_that_may_not_close),
		cmocka_unit_test(a_later_version_that_refuses_the_login_stops_at_once),
		cmocka_unit_test(no_drain_is_requested_once_a_later_version_has_joined),
		cmocka_unit_test(a_drain_waits_a_while_for_the_version_of_a_silent_capture),
		cmocka_unit_test(a_proof_repeats_no_drain_once_a_later_version_has_joined),
		cmocka_unit_test(a_finished_drain_is_confirmed_without_a_list_of_the_captures),
		cmocka_unit_test(a_stuck_move_outlasts_the_hand_off_while_a_pause_can_follow),
		cmocka_unit_test(a_hand_off_rests_on_a_read_that_follows_each_wait),
		cmocka_unit_test(tables_that_return_after_the_release_are_seen_at_once),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
