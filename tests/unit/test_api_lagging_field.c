/* Which finished reports call for a person. */
#include "api/lagging_field.h"

#include "base_test.h"

static bool warns(json_t *verdict, bool is_drained)
{
	json_t *report =
		json_pack("{s:{s:[{s:b}, {s:o*}]}}", "status", "laggingChangefeeds", "atRisk", false, "atRisk", verdict);
	struct td_lagging_summary summary = td_lagging_field_summarize(report);

	json_decref(report);
	return td_lagging_summary_warns(&summary, is_drained);
}

static void a_missing_verdict_counts_only_for_an_undrained_pod(void **state)
{
	(void)state;
	for (int is_drained = 0; is_drained <= 1; is_drained++) {
		assert_true(warns(json_true(), is_drained));
		assert_false(warns(json_false(), is_drained));
		assert_int_equal(warns(NULL, is_drained), !is_drained);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_missing_verdict_counts_only_for_an_undrained_pod),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
