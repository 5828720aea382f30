/* Which versions make a classic owner stop. */
#include "ticdc/versions.h"

#include "base_test.h"

static void the_rule_is_that_of_the_owners_version(void **state)
{
	static const struct {
		const char *versions[4]; /* the owner's is the first */
		const char *conflict;
	} cases[] = {
		{{"v8.5.1", "v8.5.2", "v8.5.1", "v8.5.2"}, ""},
		{{"v8.5.3", "v8.5.1", "v8.5.1", "v8.5.2"}, "v8.5.1, v8.5.2, v8.5.3"},
		{{"v8.5.1", "v8.5.1-fips", "v8.5.1-2-g1a2b3c4"}, "v8.5.1, v8.5.1-2-g1a2b3c4, v8.5.1-fips"},
		{{"v8.2.0", "v7.5.7", "v8.1.2"}, "v7.5.7, v8.1.2, v8.2.0"},
		{{"v6.5.12", "v7.1.0", "v7.5.7"}, "v6.5.12, v7.1.0, v7.5.7"},
		{{"v7.5.7", "v6.5.12", "v8.5.1"}, ""},
		{{"v8.1.2", "v6.5.12", "v8.5.1"}, ""},
		{{"v7.5.0", "v8.1.2"}, ""},
		{{"v6.5.12", "v8.1.2"}, "v6.5.12, v8.1.2"},
		{{"v8.1.2", "v6.5.12"}, ""},
		{{"v8.5.1", "v6.5.12"}, ""},
		{{"v6.5.12", "v7.6.0"}, ""},
		{{"v7.1.4", "v8.0.0-alpha"}, "v7.1.4, v8.0.0-alpha"},
		{{"v7.1.5", "v8.5.1"}, ""},
		{{"v7.1.5", "v9.0.0-beta.1"}, "v7.1.5, v9.0.0-beta.1"},
		{{"v7.2.0", "v8.1.2"}, "v7.2.0, v8.1.2"},
		{{"v8.5.1", "v6.1.7"}, "v6.1.7, v8.5.1"},
		{{"v8.5.1", "v26.3.1"}, "v26.3.1, v8.5.1"},
		{{"", "v8.5.1", "v8.5.2", "v8.5.3"}, ""},
		{{"v8.5.1", "v8.5.2", "", "None"}, ""},
		{{"v6.5.12", "v8.1", "v8.1.2.3", "v8.-1.2"}, ""},
		{{"v6.5.12", "v8.1.2-; rm", "v99999999999999999999.0.0"}, ""},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct td_probed_capture probed[4] = {{.capture.is_coordinator = true}};
		char conflict[TD_VERSIONS_MAX];
		size_t count = 0;

		for (; count < COUNT(probed) && cases[i].versions[count]; count++)
			(void)td_strlcpy_utf8(probed[count].status.version, TD_VERSION_MAX, cases[i].versions[count]);
		td_versions_find_conflict(probed, count, conflict);
		assert_string_equal(conflict, cases[i].conflict);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_rule_is_that_of_the_owners_version),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
