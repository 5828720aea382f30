/* When a hand-off lets its pod stop. test_coordinator_states.c has how it begins, and its limits. */
#include "coordinator_script.h"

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

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_pod_does_not_wait_for_a_refill_after_the_last_round),
		cmocka_unit_test(few_tables_are_not_worth_a_round_once_the_refill_has_begun),
		cmocka_unit_test(tables_that_a_round_has_left_get_one_more_round_before_the_refill),
		cmocka_unit_test(a_short_moment_without_tables_is_noticed_during_a_round),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
