/* What the table of needs says of one changefeed's record, in the drain of a terminating pod. */
#include "core/needs.h"

#include "base_test.h"

#define NOW_MS 1000000
#define LIMIT_MS 30000

static struct {
	struct td_core core;
	struct td_known_drain drain;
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
	test.drain = (struct td_known_drain){.lag_limit_ms = LIMIT_MS, .has_load = true};
	test.changefeed = (struct td_known_changefeed){.name = (char *)"default/orders",
						       .is_listed = true,
						       .listed = checkpoint(lag_ms, still_ms),
						       .has_tables_here = true};
}

static struct td_changefeed_facts facts(void)
{
	return (struct td_changefeed_facts){.changefeed = &test.changefeed, .drain = &test.drain};
}

static bool needs(enum td_changefeed_need need)
{
	return td_changefeed_needs(facts(), &test.core, need);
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
	test.drain.has_judged_lags = true;
	assert_false(needs(TD_NEEDS_PAUSE));
}

static void a_long_standstill_needs_a_pause_even_after_the_lags_are_judged(void **state)
{
	(void)state;
	begin(90000, 90000);
	test.drain.has_judged_lags = true;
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
	td_changefeed_add_to_subjects(facts(), &test.core.health);
	assert_int_equal(td_core_first_rule(&test.core, TD_NEEDS_WAIT_FOR_SAFETY), TD_RULE_OWN_STALL);
}

static void an_emptied_pod_beside_an_old_hold_needs_a_read_after_the_last_possible_jump(void **state)
{
	(void)state;
	begin(150000, 150000);
	test.drain.emptied_ms = NOW_MS - 4000;
	test.core.health.emptied_ms = test.drain.emptied_ms;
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
	test.drain.emptied_ms = NOW_MS;
	test.drain.emptied_wall_ms = NOW_MS;
	test.core.health.emptied_ms = NOW_MS;
	test.core.clock.now_ms = NOW_MS + 34999;
	assert_true(needs(TD_NEEDS_LOOK_BEFORE_STOP));
	test.core.clock.now_ms++;
	assert_false(needs(TD_NEEDS_LOOK_BEFORE_STOP));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_lag_of_unknown_cause_needs_a_wait_before_its_pause),
		cmocka_unit_test(a_presumed_hold_needs_a_wait_that_does_not_put_off_the_pause),
		cmocka_unit_test(a_lag_beyond_the_limit_needs_a_pause_until_the_lags_are_judged),
		cmocka_unit_test(a_long_standstill_needs_a_pause_even_after_the_lags_are_judged),
		cmocka_unit_test(a_changefeed_needs_to_keep_running_only_while_it_has_a_jump),
		cmocka_unit_test(stalled_tables_here_are_the_first_reason_to_wait),
		cmocka_unit_test(an_emptied_pod_beside_an_old_hold_needs_a_read_after_the_last_possible_jump),
		cmocka_unit_test(the_look_before_a_stop_ends_even_if_no_inventory_does),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
