/* Which controller a sidecar may leave its open pauses to. */
#include "sidecar/controller_pods.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static json_t *list_of_one(const char *made_with, const char *ready, const char *deleted)
{
	return json_pack("{s:[{s:{s:s*}, s:{s:[{s:s, s:[{s:s, s:s}]}]}, s:{s:[{s:s, s:s}]}}]}", "items", "metadata",
			 "deletionTimestamp", deleted, "spec", "containers", "name", "ticdc-drain", "env", "name",
			 "TICDC_DRAIN_TEMPLATE", "value", made_with, "status", "conditions", "type", "Ready", "status",
			 ready);
}

static void only_a_ready_controller_of_the_same_release_serves(void **)
{
	static const struct {
		const char *made_with, *ready, *deleted;
		bool serves;
	} cases[] = {
		{"drain/a.b", "True", NULL, true},
		{"drain/a.b", "False", NULL, false},
		{"drain/a.b", "True", "2026-01-01T10:00:00Z", false},
		{"drain-2/a.b", "True", NULL, false},
		{"", "True", NULL, false},
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		json_t *list = list_of_one(cases[i].made_with, cases[i].ready, cases[i].deleted);

		assert_non_null(list);
		assert_int_equal(td_controller_pods_serve(list, "drain"), cases[i].serves);
		json_decref(list);
	}
	assert_false(td_controller_pods_serve(NULL, "drain"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_a_ready_controller_of_the_same_release_serves),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
