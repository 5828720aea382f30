/* The risks that one record shows, and those after a hand-off. test_health_risks.c has the others. */
#include "core/needs.h"
#include "core/risks.h"

#include "base_test.h"

#define TSO 7
#define NOW_MS 1000000

static void expect(struct td_known_changefeed changefeed, enum td_risk risk)
{
	const struct td_known_drain drain = {.has_load = true, .history.has_load = true};
	const struct td_changefeed_facts facts = {.changefeed = &changefeed, .drain = &drain};
	const struct td_risk_verdict verdict = td_changefeed_risk(facts, (struct td_risk_stage){0});

	assert_int_equal(verdict.risk, risk);
	assert_int_equal(verdict.is_reported, risk != TD_RISK_NONE);
	assert_int_equal(verdict.checkpoint_tso, risk != TD_RISK_NONE ? TSO : 0);
	assert_false(verdict.is_undecided);
}

static void a_jump_is_a_risk_in_whichever_pod_its_table_runs(void **state)
{
	(void)state;
	expect((struct td_known_changefeed){.jump = {.true_tso = TSO, .seen_tso = TSO}}, TD_RISK_JUMP);
}

static void a_pause_that_may_have_hidden_a_jump_is_a_risk(void **state)
{
	(void)state;
	expect((struct td_known_changefeed){.is_chosen_for_pause = true}, TD_RISK_NONE);
	expect((struct td_known_changefeed){.is_chosen_for_pause = true, .unchecked_pause_tso = TSO},
	       TD_RISK_UNCHECKED_PAUSE);
}

static struct td_checkpoint advancing(int64_t lag_ms)
{
	return (struct td_checkpoint){.value_wall_ms = NOW_MS - lag_ms,
				      .listed_ms = NOW_MS,
				      .listed_wall_ms = NOW_MS,
				      .seen_ms = NOW_MS,
				      .advanced_after_ms = NOW_MS - 1000};
}

/* Returns a changefeed that has lagged in its hand-off, and whose maintainer is bringing tables back. */
static struct td_known_changefeed handed_off(int64_t ago_ms, int64_t lag_ms)
{
	return (struct td_known_changefeed){
		.name = "default/orders",
		.is_listed = true,
		.listed = advancing(lag_ms),
		.has_own_checkpoint = true,
		.own = advancing(lag_ms),
		.has_maintainer_here = true,
		.has_tables_here = true,
		.has_moves = true,
		.history = {.first_tso = TSO, .had_work_here = true, .lagged_ms = 1, .handed_off_wall_ms = NOW_MS - ago_ms}};
}

static enum td_risk risk_of(struct td_known_changefeed changefeed)
{
	const struct td_known_drain drain = {.has_load = true, .history.has_load = true};
	const struct td_changefeed_facts facts = {.changefeed = &changefeed, .drain = &drain};

	return td_changefeed_risk(facts, (struct td_risk_stage){0}).risk;
}

static void returned_tables_are_no_risk_if_they_keep_up_and_have_passed_the_hand_off(void **state)
{
	(void)state;
	assert_int_equal(risk_of(handed_off(20000, 5000)), TD_RISK_NONE);
	assert_int_equal(risk_of(handed_off(4000, 5000)), TD_RISK_STOP_AMID_WORK);
	assert_int_equal(risk_of(handed_off(20000, 11000)), TD_RISK_STOP_AMID_WORK);
}

static bool is_awaited(struct td_known_changefeed changefeed)
{
	struct td_known_changefeeds known = {.at = &changefeed, .count = 1, .drain.has_load = true};
	struct td_core core = {.known = &known, .hand_off.begun = 1};

	td_needs_judge(&core);
	return td_core_needs(&core, TD_NEEDS_TABLES_TO_CLOSE);
}

static void a_hand_off_outlasts_the_lag_that_would_put_rows_at_risk(void **state)
{
	(void)state;
	assert_false(is_awaited(handed_off(20000, 5000)));
	assert_true(is_awaited(handed_off(20000, 11000)));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_jump_is_a_risk_in_whichever_pod_its_table_runs),
		cmocka_unit_test(a_pause_that_may_have_hidden_a_jump_is_a_risk),
		cmocka_unit_test(returned_tables_are_no_risk_if_they_keep_up_and_have_passed_the_hand_off),
		cmocka_unit_test(a_hand_off_outlasts_the_lag_that_would_put_rows_at_risk),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
