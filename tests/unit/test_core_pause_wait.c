/* What a drain holds back for the automatic pause. */
#include "core/wait_reason.h"
#include "core_script.h"

static void begin(struct script *s, enum td_family family, enum td_pause_wait hold)
{
	script_begin(s, family);
	s->goal.pause_wait = hold;
}

static void lift_hold(struct script *s)
{
	s->goal.pause_wait = TD_PAUSE_WAIT_NONE;
	script_want(s);
}

static void no_drain_begins_before_the_pauses(void **state)
{
	struct script s;

	(void)state;
	begin(&s, TD_FAMILY_NATIVE, TD_PAUSE_WAIT_FOR_PAUSES);
	script_delete(&s);
	script_pass(&s, 29000);
	assert_int_equal(s.asked[TD_REQUEST_DRAIN], 0);
	assert_int_equal(td_core_wait_reason(&s.core), TD_WAIT_REASON_PAUSE);
	lift_hold(&s);
	script_until(&s, TD_STATE_MOVING, 1000);
}

static void a_classic_drain_ignores_the_hold(void **state)
{
	struct script s;

	(void)state;
	begin(&s, TD_FAMILY_CLASSIC, TD_PAUSE_WAIT_FOR_LIST);
	script_delete(&s);
	script_until(&s, TD_STATE_MOVING, 1000);
}

static void unfinished_pauses_hold_only_the_coordinator(void **state)
{
	struct script s;

	(void)state;
	begin(&s, TD_FAMILY_NATIVE, TD_PAUSE_WAIT_BEFORE_ELECTION);
	script_delete(&s);
	script_until(&s, TD_STATE_MOVING, 1000);

	begin(&s, TD_FAMILY_NATIVE, TD_PAUSE_WAIT_BEFORE_ELECTION);
	s.status.is_coordinator = true;
	script_delete(&s);
	script_pass(&s, 29000);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], 0);
	lift_hold(&s);
	script_pass(&s, 1000);
	assert_int_equal(s.asked[TD_REQUEST_RESIGN], 1);
}

static void an_empty_pod_waits_for_its_pauses(void **state)
{
	struct script s;

	(void)state;
	begin(&s, TD_FAMILY_NATIVE, TD_PAUSE_WAIT_FOR_PAUSES);
	script_leave_nothing(&s);
	s.status.liveness = TD_DRAINING;
	script_delete(&s);
	script_until(&s, TD_STATE_EMPTY, 20000);
	assert_false(td_core_has_valid_proof(&s.core, s.now_ms));
	lift_hold(&s);
	assert_true(td_core_has_valid_proof(&s.core, s.now_ms));
}

static void an_ending_waits_for_the_pauses(void **state)
{
	struct script s;

	(void)state;
	begin(&s, TD_FAMILY_NATIVE, TD_PAUSE_WAIT_FOR_PAUSES);
	s.others.available = 0;
	script_delete(&s);
	script_pass(&s, 29000);
	assert_int_equal(s.core.ending, TD_ENDING_NONE);
	lift_hold(&s);
	script_until(&s, TD_STATE_NOWHERE_TO_GO, 1000);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(no_drain_begins_before_the_pauses),
		cmocka_unit_test(a_classic_drain_ignores_the_hold),
		cmocka_unit_test(unfinished_pauses_hold_only_the_coordinator),
		cmocka_unit_test(an_empty_pod_waits_for_its_pauses),
		cmocka_unit_test(an_ending_waits_for_the_pauses),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
