/* Which versions make a classic owner stop, and which have the fix for the race between moves. */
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

static void only_known_versions_have_the_fix_for_moves(void **state)
{
	static const char *const fixed[] = {"v26.9.0",
					    "v26.9.0-3-g3f1c2ab",
					    "v26.10.0",
					    "v27.3.1",
					    "v8.5.4-nextgen.202510.5-548-g32c43f8bf",
					    "v8.5.4-nextgen.202510.5-1001-g32c43f8bf-dirty",
					    "v8.5.8",
					    "8.5.8",
					    "v8.5.8-fips",
					    "v8.5.8-12-g3f1c2ab",
					    "v8.5.8-20261117-05b904f",
					    "v8.5.10",
					    "v8.5.9-release.1",
					    "v8.5.9-20260728-c8d4d68"};
	static const char *const others[] = {"v8.5.7",
					     "v8.5.7-99-g3f1c2ab",
					     "v8.5.8-release.1",
					     "v8.5.8-gamma",
					     "v8.5.8--g3f1c2ab",
					     "v8.5.8-1-gamma",
					     "v8.5.8-",
					     "v8.5.8-20260728-c8d4d68",
					     "v9.0.0-beta.2",
					     "v26.3.4",
					     "v26.3.8",
					     "v26.9.0-beta.1",
					     "v8.5.4-release",
					     "v8.5.4-nextgen.202510.5",
					     "v8.5.4-nextgen.202510.5-386-g32c43f8bf",
					     "v8.5.4-nextgen.202510.8-548-g32c43f8bf",
					     "v8.5",
					     "None",
					     ""};

	(void)state;
	for (size_t i = 0; i < COUNT(fixed); i++)
		assert_true(td_version_has_move_fix(fixed[i]));
	for (size_t i = 0; i < COUNT(others); i++)
		assert_false(td_version_has_move_fix(others[i]));
}

static void only_the_release_whose_drain_is_safe_is_drained(void **state)
{
	static const char *const unsafe[] = {"v8.5.7",
					     "v8.5.7-20261117-05b904f",
					     "v8.5.8-20260728-c8d4d68",
					     "v8.5.8-20261117",
					     "v8.5.8-20261117-",
					     "v8.5.8-202611170-05b904f",
					     "v8.5.8-20261117-05b904f-3-g3f1c2ab",
					     "v8.5.7-12-g3f1c2ab",
					     "v8.5.8-release.1",
					     "v8.5.8-12-g3f1c2ab",
					     "v8.5.9",
					     "v8.5.9-20261218-5fc0af8",
					     "v8.5.10",
					     "v9.0.0",
					     "v26.3.1",
					     "v26.9.0",
					     "v8.5.4-nextgen.202510.5-548-g32c43f8bf",
					     "None"};
	static const char *const others[] = {"v8.5.8",
					     "8.5.8",
					     "v8.5.8-fips",
					     "v8.5.8+vendor.1",
					     "v8.5.8-20260914-9ade75d",
					     "v8.5.8-20261117-05b904f",
					     "v8.5.8-20261117-05b904f-fips",
					     ""};

	(void)state;
	for (size_t i = 0; i < COUNT(unsafe); i++)
		assert_true(td_version_loses_rows_in_drain(unsafe[i]));
	for (size_t i = 0; i < COUNT(others); i++)
		assert_false(td_version_loses_rows_in_drain(others[i]));
}

static void every_capture_needs_the_fix_for_moves(void **state)
{
	const struct td_probed_capture probed[] = {
		{.status.version = "v8.5.8"}, {.status.version = "v8.5.9-; rm"}, {.status.version = "v8.5.7"}};
	char lacking[TD_VERSION_MAX];

	(void)state;
	for (size_t count = 0; count <= COUNT(probed); count++) {
		assert_int_equal(td_versions_have_move_fix(probed, count, lacking), count == 1);
		assert_string_equal(lacking, count == 3 ? "v8.5.7" : "");
	}
}

static void a_capture_that_is_down_needs_no_fix(void **state)
{
	const struct td_probed_capture probed[] = {{.reachability = TD_PROBED_DOWN},
						   {.reachability = TD_PROBED_ALIVE, .status.version = "v8.5.8"},
						   {.reachability = TD_PROBED_SILENT}};
	char lacking[TD_VERSION_MAX];

	(void)state;
	for (size_t count = 1; count <= COUNT(probed); count++)
		assert_int_equal(td_versions_have_move_fix(probed, count, lacking), count == 2);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_rule_is_that_of_the_owners_version),
		cmocka_unit_test(only_known_versions_have_the_fix_for_moves),
		cmocka_unit_test(only_the_release_whose_drain_is_safe_is_drained),
		cmocka_unit_test(every_capture_needs_the_fix_for_moves),
		cmocka_unit_test(a_capture_that_is_down_needs_no_fix),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
