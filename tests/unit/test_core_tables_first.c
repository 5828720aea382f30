/* When the drain request waits for the tables of the capture's maintainers, and for how long. */
#include "core/single_moves.h"
#include "core/tables_first.h"
#include "core/wait_reason.h"

#include "core_script.h"

#define ORDERS "default/orders"

static void set_followers(struct script *s, uint32_t count)
{
	s->health.followers = count;
	s->found.by[TD_RULE_FOLLOWERS] = count ? ORDERS : "";
}

static void begin(struct script *s, uint32_t followers)
{
	script_begin(s, TD_FAMILY_NATIVE);
	set_followers(s, followers);
	s->moved = true;
}

static void the_drain_is_requested_as_soon_as_the_tables_have_closed(void **state)
{
	struct script s;

	(void)state;
	begin(&s, 5);
	script_delete(&s);
	script_pass(&s, 2000);
	assert_int_equal(td_core_wanted_moves(&s.core), TD_MOVES_FIRST);
	assert_true(s.asked[TD_REQUEST_MOVE]);
	assert_false(s.asked[TD_REQUEST_DRAIN]);
	set_followers(&s, 0);
	script_pass(&s, 300);
	assert_true(s.asked[TD_REQUEST_DRAIN]);
}

/* The lists take so long that a request which waited for one would lose the race. */
static void no_list_stands_between_the_last_read_and_the_request(void **state)
{
	(void)state;
	for (int64_t moving_ms = 2000; moving_ms < 8000; moving_ms += 100) {
		struct script s;

		begin(&s, 5);
		s.health.has_first_moves = true;
		s.takes_ms[TD_REQUEST_CAPTURES] = s.takes_ms[TD_REQUEST_CHECKPOINTS] = 800;
		script_delete(&s);
		script_pass(&s, moving_ms);
		set_followers(&s, 0);
		script_pass(&s, 300);
		assert_true(s.asked[TD_REQUEST_DRAIN]);
	}
}

static void a_repeated_request_goes_by_a_new_read(void **state)
{
	struct script s;

	(void)state;
	begin(&s, 5);
	s.fails[TD_REQUEST_DRAIN] = "500";
	script_delete(&s);
	script_pass(&s, 1000);
	set_followers(&s, 0);
	for (int i = 0; i < 500; i++) {
		unsigned requests = s.asked[TD_REQUEST_DRAIN];

		script_pass(&s, 10);
		if (s.asked[TD_REQUEST_DRAIN] > requests)
			assert_in_range(s.now_ms - s.asked_ms[TD_REQUEST_COUNTS], 0, 120);
	}
	assert_true(s.asked[TD_REQUEST_DRAIN] > 3);
}

static void a_read_amid_a_slow_pass_is_rare_and_does_not_end_it(void **state)
{
	struct script s;

	(void)state;
	begin(&s, 5);
	s.takes_ms[TD_REQUEST_MOVE] = 7000;
	script_delete(&s);
	script_pass(&s, 500);
	s.health.has_foreign_moves = true;
	s.found.by[TD_RULE_MOVES] = ORDERS;
	script_pass(&s, 4000);
	assert_true(s.asked_ms[TD_REQUEST_COUNTS] < s.asked_ms[TD_REQUEST_MOVE]);
	script_pass(&s, 1500);
	assert_true(s.asked_ms[TD_REQUEST_COUNTS] > s.asked_ms[TD_REQUEST_MOVE]);
	assert_int_equal(td_core_wanted_moves(&s.core), TD_MOVES_FIRST);
}

static void nothing_moves_just_after_a_maintainer_has_left(void **state)
{
	struct script s;

	(void)state;
	begin(&s, 5);
	script_delete(&s);
	script_pass(&s, 1000);
	s.found.by[TD_RULE_MOVED_MAINTAINER] = ORDERS;
	script_pass(&s, 500);
	assert_int_equal(td_core_wanted_moves(&s.core), 0);
	set_followers(&s, 0);
	script_pass(&s, 5000);
	assert_false(s.asked[TD_REQUEST_DRAIN]);
	s.found.by[TD_RULE_MOVED_MAINTAINER] = "";
	script_pass(&s, 1100);
	assert_true(s.asked[TD_REQUEST_DRAIN]);
}

static void beside_a_new_capture_a_maintainer_may_have_left_before_the_first_read(void **state)
{
	struct script s;

	(void)state;
	begin(&s, 0);
	s.others.has_newcomer = true;
	script_delete(&s);
	assert_in_range(script_until(&s, TD_STATE_MOVING, 10000), 5000, 5600);
}

static void an_inventory_of_this_drain_can_show_that_no_maintainer_has_left(void **)
{
	struct script s;

	begin(&s, 0);
	s.others.has_newcomer = true;
	s.records.known.inventory = (struct td_last_inventory){.began_ms = s.now_ms - 1, .has_settled_maintainers = true};
	script_delete(&s);
	script_pass(&s, 500);
	assert_false(s.asked[TD_REQUEST_DRAIN]);
	assert_true(s.asked[TD_REQUEST_INVENTORY]);
	s.records.known.inventory.began_ms = s.asked_ms[TD_REQUEST_INVENTORY];
	script_until(&s, TD_STATE_MOVING, 200);
}

static void begin_large_drain(struct script *s, bool has_earned_batches)
{
	begin(s, 100);
	s->counts.dispatchers = 300;
	s->left = 300;
	s->goal.allows_batches = true;
	s->has_earned_batches = has_earned_batches;
	script_delete(s);
	script_pass(s, 1000);
	s->has_earned_batches = false;
	set_followers(s, 0);
	script_until(s, TD_STATE_MOVING, 1000);
	script_pass(s, 100);
}

static void batches_go_on_at_once_after_quick_moves_and_end_without_progress(void **)
{
	struct script s;

	begin_large_drain(&s, false);
	assert_int_equal(td_core_wanted_moves(&s.core), 0);

	begin_large_drain(&s, true);
	assert_int_equal(td_core_wanted_moves(&s.core), TD_MOVES_BATCH);
	assert_true(s.asked_ms[TD_REQUEST_MOVE] >= s.core.entered_ms);
	script_pass(&s, 8000);
	assert_int_equal(td_core_wanted_moves(&s.core), 0);
}

static void moves_that_get_nowhere_end_in_a_plain_stop_after_ten_seconds(void **state)
{
	struct script s;

	(void)state;
	begin(&s, 5);
	s.fails[TD_REQUEST_MOVE] = "500";
	script_delete(&s);
	assert_in_range(script_until(&s, TD_STATE_UNDRAINABLE, 20000), 10000, 11000);
	assert_false(s.asked[TD_REQUEST_DRAIN]);
}

static void a_refused_login_is_awaited_and_calls_for_help(void **state)
{
	struct script s;

	(void)state;
	begin(&s, 5);
	s.fails[TD_REQUEST_MOVE] = "401";
	s.cause = TD_ERROR_CAUSE_LOGIN_REFUSED;
	s.goal.deadline_ms = s.now_ms + 100000;
	script_delete(&s);
	script_pass(&s, 80000);
	assert_true(td_core_is_refused(&s.core));
	s.fails[TD_REQUEST_MOVE] = NULL;
	script_pass(&s, 2000);
	set_followers(&s, 0);
	assert_in_range(script_until(&s, TD_STATE_MOVING, 2000), 0, 300);
}

static void lose_a_race(struct script *s)
{
	set_followers(s, 0);
	script_pass(s, 1000);
	set_followers(s, 5);
	script_pass(s, 7000);
}

static void a_failing_drain_request_uses_up_no_tries(void **state)
{
	struct script s;

	(void)state;
	begin(&s, 5);
	s.fails[TD_REQUEST_DRAIN] = "500";
	script_delete(&s);
	script_pass(&s, 1000);
	for (int i = 0; i < 12; i++)
		lose_a_race(&s);
	s.fails[TD_REQUEST_DRAIN] = NULL;
	set_followers(&s, 0);
	assert_in_range(script_until(&s, TD_STATE_MOVING, 2000), 0, 300);
}

/* TiCDC's balancer would return the tables during that wait, and they would then follow their maintainers. */
static void the_tables_leave_only_after_the_wait_for_a_silent_capture(void **state)
{
	struct script s;

	(void)state;
	begin(&s, 5);
	s.others.has_unknown_version = true;
	script_delete(&s);
	script_pass(&s, 9000);
	assert_false(s.asked[TD_REQUEST_MOVE]);
	script_pass(&s, 3000);
	assert_true(s.asked[TD_REQUEST_MOVE]);
	assert_false(s.asked[TD_REQUEST_DRAIN]);
	set_followers(&s, 0);
	script_pass(&s, 300);
	assert_true(s.asked[TD_REQUEST_DRAIN]);
}

static void moves_that_make_progress_go_on(void **state)
{
	struct script s;

	(void)state;
	begin(&s, 100);
	script_delete(&s);
	for (uint32_t left = 90; left; left -= 10) {
		script_pass(&s, 8000);
		set_followers(&s, left);
	}
	assert_false(s.asked[TD_REQUEST_DRAIN]);
}

static void slow_scans_are_awaited_and_returned_tables_get_a_minute(void **state)
{
	struct script s;

	(void)state;
	begin(&s, 30);
	s.health.has_first_moves = true;
	script_delete(&s);
	script_pass(&s, 40000);
	assert_false(s.asked[TD_REQUEST_DRAIN]);
	set_followers(&s, 40);
	assert_in_range(script_until(&s, TD_STATE_UNDRAINABLE, 70000), 59000, 61000);
}

static void returned_tables_leave_again_only_when_all_are_back(void **state)
{
	struct script s;

	(void)state;
	begin(&s, 30);
	script_delete(&s);
	script_pass(&s, 2000);
	s.health.has_foreign_moves = true;
	script_pass(&s, 2000);
	assert_int_equal(td_core_wanted_moves(&s.core), 0);
	assert_false(s.asked[TD_REQUEST_DRAIN]);
	s.health.has_foreign_moves = false;
	script_pass(&s, 1100);
	assert_int_equal(td_core_wanted_moves(&s.core), TD_MOVES_FIRST);
}

static void the_moves_get_half_of_the_pods_time(void **state)
{
	struct script s;

	(void)state;
	begin(&s, 30);
	s.health.has_first_moves = true;
	s.goal.deadline_ms = s.now_ms + 60000;
	script_delete(&s);
	assert_in_range(script_until(&s, TD_STATE_UNDRAINABLE, 60000), 30000, 31000);
}

static void a_pod_stops_beside_new_tables_only_when_no_move_is_unfinished(void **state)
{
	struct script s;

	(void)state;
	begin(&s, 5);
	s.found.by[TD_RULE_NEW_TABLES] = ORDERS;
	script_delete(&s);
	script_pass(&s, 9000);
	s.found.by[TD_RULE_MOVES] = ORDERS;
	script_pass(&s, 5000);
	assert_int_equal(s.core.state, TD_STATE_ASKING);
	assert_int_equal(td_core_wanted_moves(&s.core), 0);
	s.found.by[TD_RULE_MOVES] = "";
	assert_in_range(script_until(&s, TD_STATE_UNDRAINABLE, 5000), 0, 1100);
	assert_false(s.asked[TD_REQUEST_DRAIN]);
}

static void a_request_waits_beside_new_tables_and_then_moves_the_tables(void **state)
{
	struct script s;
	unsigned passes;

	(void)state;
	begin(&s, 5);
	s.found.by[TD_RULE_NEW_TABLES] = ORDERS;
	s.goal.requested = true;
	s.goal.since_ms = s.now_ms;
	script_want(&s);
	script_pass(&s, 11000);
	passes = s.asked[TD_REQUEST_MOVE];
	script_pass(&s, 600000);
	assert_int_equal(s.asked[TD_REQUEST_MOVE], passes);
	s.found.by[TD_RULE_NEW_TABLES] = "";
	script_pass(&s, 7000);
	assert_true(s.asked[TD_REQUEST_MOVE] > passes);
	assert_false(s.asked[TD_REQUEST_DRAIN]);
}

static void a_sink_that_begins_to_hang_during_that_wait_keeps_its_tables(void **state)
{
	struct script s;
	unsigned passes;

	(void)state;
	begin(&s, 5);
	s.found.by[TD_RULE_NEW_TABLES] = ORDERS;
	s.goal.requested = true;
	s.goal.since_ms = s.now_ms;
	script_want(&s);
	script_pass(&s, 11000);
	passes = s.asked[TD_REQUEST_MOVE];
	s.found.by[TD_RULE_NEW_TABLES] = "";
	s.found.by[TD_RULE_OWN_STILL] = ORDERS;
	script_pass(&s, 30000);
	assert_int_equal(s.asked[TD_REQUEST_MOVE], passes);
	s.found.by[TD_RULE_OWN_STILL] = "";
	script_pass(&s, 7000);
	assert_true(s.asked[TD_REQUEST_MOVE] > passes);
	assert_false(s.asked[TD_REQUEST_DRAIN]);
}

static void a_long_ddl_does_not_use_up_the_time_for_the_moves(void **state)
{
	struct script s;

	(void)state;
	begin(&s, 5);
	s.found.by[TD_RULE_DDL] = ORDERS;
	script_delete(&s);
	script_pass(&s, 30000);
	assert_false(s.asked[TD_REQUEST_MOVE]);
	s.found.by[TD_RULE_DDL] = "";
	script_pass(&s, 5000);
	assert_true(s.asked[TD_REQUEST_MOVE]);
	assert_false(s.asked[TD_REQUEST_DRAIN]);
}

static void a_queued_drain_sends_the_tables_that_have_come_since(void **state)
{
	struct script s;
	unsigned requests;

	(void)state;
	begin(&s, 5);
	s.left = 1;
	script_delete(&s);
	script_pass(&s, 1000);
	set_followers(&s, 0);
	script_pass(&s, 30000);
	set_followers(&s, 8);
	script_pass(&s, 5500);
	requests = s.asked[TD_REQUEST_DRAIN];
	script_pass(&s, 4000);
	assert_int_equal(td_core_wanted_moves(&s.core), TD_MOVES_FIRST);
	assert_int_equal(s.asked[TD_REQUEST_DRAIN], requests);
}

static void an_unsafe_version_gets_no_drain_request_while_its_family_is_unknown(void **state)
{
	struct script s;

	(void)state;
	begin(&s, 5);
	s.status.has_unsafe_drain = true;
	s.others.have_move_fix = false;
	s.fails[TD_REQUEST_FAMILY] = "500";
	script_delete(&s);
	script_pass(&s, 30000);
	s.fails[TD_REQUEST_FAMILY] = NULL;
	script_pass(&s, 30000);
	assert_int_equal(s.core.state, TD_STATE_UNDRAINABLE);
	assert_false(s.asked[TD_REQUEST_DRAIN]);
	assert_false(s.asked[TD_REQUEST_MOVE]);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_drain_is_requested_as_soon_as_the_tables_have_closed),
		cmocka_unit_test(no_list_stands_between_the_last_read_and_the_request),
		cmocka_unit_test(a_repeated_request_goes_by_a_new_read),
		cmocka_unit_test(a_read_amid_a_slow_pass_is_rare_and_does_not_end_it),
		cmocka_unit_test(nothing_moves_just_after_a_maintainer_has_left),
		cmocka_unit_test(beside_a_new_capture_a_maintainer_may_have_left_before_the_first_read),
		cmocka_unit_test(an_inventory_of_this_drain_can_show_that_no_maintainer_has_left),
		cmocka_unit_test(batches_go_on_at_once_after_quick_moves_and_end_without_progress),
		cmocka_unit_test(moves_that_get_nowhere_end_in_a_plain_stop_after_ten_seconds),
		cmocka_unit_test(a_refused_login_is_awaited_and_calls_for_help),
		cmocka_unit_test(a_failing_drain_request_uses_up_no_tries),
		cmocka_unit_test(the_tables_leave_only_after_the_wait_for_a_silent_capture),
		cmocka_unit_test(moves_that_make_progress_go_on),
		cmocka_unit_test(slow_scans_are_awaited_and_returned_tables_get_a_minute),
		cmocka_unit_test(returned_tables_leave_again_only_when_all_are_back),
		cmocka_unit_test(the_moves_get_half_of_the_pods_time),
		cmocka_unit_test(a_pod_stops_beside_new_tables_only_when_no_move_is_unfinished),
		cmocka_unit_test(a_request_waits_beside_new_tables_and_then_moves_the_tables),
		cmocka_unit_test(a_sink_that_begins_to_hang_during_that_wait_keeps_its_tables),
		cmocka_unit_test(a_long_ddl_does_not_use_up_the_time_for_the_moves),
		cmocka_unit_test(a_queued_drain_sends_the_tables_that_have_come_since),
		cmocka_unit_test(an_unsafe_version_gets_no_drain_request_while_its_family_is_unknown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
