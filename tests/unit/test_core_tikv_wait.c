/* What a drain holds back while TiKV holds a changefeed back. */
#include "core/guard.h"
#include "core/lag.h"
#include "core/single_moves.h"
#include "core/wait_reason.h"
#include "core_script.h"

static void show_hold(struct script *s)
{
	s->found.by[TD_RULE_HOLD] = "default/orders";
	s->health.worst_lag = (struct td_worst_lag){.changefeed = "default/orders", .lag_ms = 20000};
	s->shows_hold = true;
}

static void begin_with_hold(struct script *s)
{
	script_begin(s, TD_FAMILY_NATIVE);
	show_hold(s);
}

static void end_hold(struct script *s)
{
	s->health = (struct td_capture_health){0};
	s->found = (struct found){0};
}

static void a_healthy_stop_reads_no_resolved_times(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	s.health.worst_lag = (struct td_worst_lag){.changefeed = "default/orders", .lag_ms = TD_LAG_MS};
	script_drain(&s);
	script_leave_nothing(&s);
	script_until(&s, TD_STATE_EMPTY, 3000);
	assert_int_equal(s.asked[TD_REQUEST_INVENTORY], 0);
}

static void no_drain_begins_beside_a_hold(void **state)
{
	struct script s;

	(void)state;
	begin_with_hold(&s);
	script_delete(&s);
	script_pass(&s, 100000);
	assert_int_equal(s.asked[TD_REQUEST_DRAIN], 0);
	assert_in_range(s.asked[TD_REQUEST_INVENTORY], 49, 51);
	assert_int_equal(td_core_wait_reason(&s.core), TD_WAIT_REASON_TIKV);
	end_hold(&s);
	script_until(&s, TD_STATE_MOVING, 2000);
}

static void the_coordinator_does_not_resign_beside_a_hold(void **state)
{
	struct script s;

	(void)state;
	begin_with_hold(&s);
	s.status.is_coordinator = true;
	script_delete(&s);
	script_pass(&s, 60000);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], 0);
	end_hold(&s);
	script_pass(&s, 2000);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], 1);
}

static void a_drain_that_has_begun_goes_on_but_its_pod_stays(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	script_drain(&s);
	show_hold(&s);
	script_pass(&s, 5000);
	assert_true(s.now_ms - s.asked_ms[TD_REQUEST_DRAIN] <= 1000);
	script_leave_nothing(&s);
	script_pass(&s, 60000);
	assert_int_equal(s.core.state, TD_STATE_PROVING);
	assert_int_equal(s.core.proof.proven_ms, 0);
	end_hold(&s);
	script_until(&s, TD_STATE_EMPTY, 2000);
	assert_true(script_is_empty(&s));
}

static void an_emptied_pod_sees_the_checkpoints_advance(void **state)
{
	struct script s;

	(void)state;
	for (int advances = 0; advances < 2; advances++) {
		script_begin(&s, TD_FAMILY_NATIVE);
		script_drain(&s);
		script_leave_nothing(&s);
		s.found.by[TD_RULE_YOUNG_HOLD] = "default/orders";
		s.health.emptied_ms = s.now_ms;
		script_until(&s, TD_STATE_PROVING, 1000);
		script_pass(&s, 5000);
		assert_int_equal(s.core.proof.proven_ms, 0);
		s.asked[TD_REQUEST_INVENTORY] = 0;
		/* Only the checkpoints are polled meanwhile. */
		assert_true(s.now_ms - s.asked_ms[TD_REQUEST_DRAIN] > 3000);
		s.found.by[TD_RULE_YOUNG_HOLD] = advances ? "" : "default/orders";
		assert_in_range(script_until(&s, TD_STATE_EMPTY, 7000), advances ? 0 : 5000, advances ? 700 : 6200);
		/* If the lists have not decided, the resolved times get the last word. */
		assert_int_equal(s.asked[TD_REQUEST_INVENTORY], !advances);
	}
}

static void an_early_inventory_that_ends_late_does_not_end_the_look(void **)
{
	struct script s;

	script_begin(&s, TD_FAMILY_NATIVE);
	script_drain(&s);
	script_leave_nothing(&s);
	s.found.by[TD_RULE_YOUNG_HOLD] = "default/orders";
	s.health.emptied_ms = s.now_ms;
	s.takes_ms[TD_REQUEST_INVENTORY] = 12000;
	script_pass(&s, 17000);
	assert_int_equal(s.core.proof.proven_ms, 0);
	assert_int_equal(s.asked[TD_REQUEST_INVENTORY], 2);
}

/* TiCDC never confirms this drain, so the proof rests on how long the capture has been empty. */
static void a_proof_by_duration_awaits_the_checkpoints_too(void **state)
{
	struct script s;

	(void)state;
	script_begin(&s, TD_FAMILY_NATIVE);
	script_drain(&s);
	script_leave_nothing(&s);
	s.left = 10;
	s.found.by[TD_RULE_YOUNG_HOLD] = "default/orders";
	for (int i = 0; i < 60; i++) {
		s.health.emptied_ms = s.now_ms;
		script_pass(&s, 1000);
	}
	assert_int_equal(s.core.proof.proven_ms, 0);
	s.found.by[TD_RULE_YOUNG_HOLD] = "";
	script_until(&s, TD_STATE_EMPTY, 3000);
}

static void an_empty_pod_awaits_its_first_list(void **state)
{
	struct script s;

	(void)state;
	begin_with_hold(&s);
	script_leave_nothing(&s);
	s.found.by[TD_RULE_HOLD] = "";
	s.shares_data = false;
	s.takes_ms[TD_REQUEST_CHECKPOINTS] = 1500;
	script_delete(&s);
	script_pass(&s, 1400);
	assert_int_equal(s.core.proof.proven_ms, 0);
	script_until(&s, TD_STATE_EMPTY, 1000);
}

static void an_ending_waits_for_the_hold(void **state)
{
	struct script s;

	(void)state;
	begin_with_hold(&s);
	s.others.available = 0;
	script_delete(&s);
	script_pass(&s, 100000);
	assert_int_equal(s.core.ending, TD_ENDING_NONE);
	end_hold(&s);
	script_until(&s, TD_STATE_NOWHERE_TO_GO, 2000);
}

static void the_wait_does_not_count_as_a_withheld_drain(void **state)
{
	struct script s;

	(void)state;
	begin_with_hold(&s);
	s.goal.peers_terminating = 1;
	s.others.has_terminating = true;
	s.found.by[TD_RULE_STILL] = "default/orders";
	script_delete(&s);
	script_pass(&s, 100000);
	s.found.by[TD_RULE_HOLD] = "";
	script_pass(&s, 10000);
	assert_int_equal(s.core.ending, TD_ENDING_NONE);
}

static void the_wait_leaves_the_drain_half_of_its_time(void **state)
{
	struct script s;

	(void)state;
	begin_with_hold(&s);
	s.goal.deadline_ms = s.now_ms + 60000;
	script_delete(&s);
	assert_in_range(script_until(&s, TD_STATE_MOVING, 32000), 30000, 31000);
}

/* TiKV may be in that namespace too, so its hold would never end. */
static void a_pod_in_a_deleted_namespace_does_not_wait(void **state)
{
	struct script s;

	(void)state;
	begin_with_hold(&s);
	s.goal.namespace_terminating = true;
	script_delete(&s);
	script_until(&s, TD_STATE_NOWHERE_TO_GO, 1000);
}

static void the_resolved_times_are_awaited_for_15_s(void **state)
{
	struct script s;

	(void)state;
	begin_with_hold(&s);
	s.shows_hold = false;
	script_delete(&s);
	assert_in_range(script_until(&s, TD_STATE_MOVING, 17000), 15000, 16000);

	begin_with_hold(&s);
	script_delete(&s);
	script_pass(&s, 41000);
	s.shows_hold = false;
	assert_in_range(script_until(&s, TD_STATE_MOVING, 17000), 13000, 16000);
}

static void a_request_and_a_classic_pod_do_not_wait_for_tikv(void **state)
{
	struct script s;

	(void)state;
	begin_with_hold(&s);
	s.goal.requested = true;
	s.goal.since_ms = s.now_ms;
	script_want(&s);
	script_until(&s, TD_STATE_MOVING, 1000);
	assert_int_equal(s.asked[TD_REQUEST_INVENTORY], 0);

	script_begin(&s, TD_FAMILY_CLASSIC);
	show_hold(&s);
	s.health.is_classic = true;
	script_delete(&s);
	script_until(&s, TD_STATE_MOVING, 1000);
	assert_int_equal(s.asked[TD_REQUEST_INVENTORY], 0);
}

static void a_classic_pod_moves_its_tables_beside_a_still_checkpoint(void **state)
{
	static const struct {
		enum td_family family;
		const char *still;
		struct td_capture_health health;
		unsigned moves_at_once, moves_later;
	} cases[] = {
		{TD_FAMILY_CLASSIC, "default/orders", {0}, TD_MOVES_STEADY, TD_MOVES_STEADY},
		{TD_FAMILY_CLASSIC, NULL, {.has_still_tables = true}, 0, TD_MOVES_STEADY},
		{TD_FAMILY_CLASSIC, NULL, {.may_any_be_still = true}, 0, 0},
		{TD_FAMILY_NATIVE, NULL, {.has_still_tables = true}, 0, 0},
	};
	struct script s;

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		script_begin(&s, cases[i].family);
		s.found.by[TD_RULE_STILL] = cases[i].still;
		s.health = cases[i].health;
		script_delete(&s);
		script_until(&s, TD_STATE_MOVING, 1000);
		assert_int_equal(td_core_wanted_moves(&s.core), cases[i].moves_at_once);
		script_pass(&s, 1500);
		assert_int_equal(td_core_wanted_moves(&s.core), cases[i].moves_later);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_healthy_stop_reads_no_resolved_times),
		cmocka_unit_test(no_drain_begins_beside_a_hold),
		cmocka_unit_test(the_coordinator_does_not_resign_beside_a_hold),
		cmocka_unit_test(a_drain_that_has_begun_goes_on_but_its_pod_stays),
		cmocka_unit_test(an_emptied_pod_sees_the_checkpoints_advance),
		cmocka_unit_test(an_early_inventory_that_ends_late_does_not_end_the_look),
		cmocka_unit_test(a_proof_by_duration_awaits_the_checkpoints_too),
		cmocka_unit_test(an_empty_pod_awaits_its_first_list),
		cmocka_unit_test(an_ending_waits_for_the_hold),
		cmocka_unit_test(the_wait_does_not_count_as_a_withheld_drain),
		cmocka_unit_test(the_wait_leaves_the_drain_half_of_its_time),
		cmocka_unit_test(a_pod_in_a_deleted_namespace_does_not_wait),
		cmocka_unit_test(the_resolved_times_are_awaited_for_15_s),
		cmocka_unit_test(a_request_and_a_classic_pod_do_not_wait_for_tikv),
		cmocka_unit_test(a_classic_pod_moves_its_tables_beside_a_still_checkpoint),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
