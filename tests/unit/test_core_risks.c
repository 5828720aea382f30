/* The risks that need neither a lag nor work in the pod. test_health_risks.c has the others. */
#include "core/risks.h"

#include "base_test.h"

#define TSO 7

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

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_jump_is_a_risk_in_whichever_pod_its_table_runs),
		cmocka_unit_test(a_pause_that_may_have_hidden_a_jump_is_a_risk),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
