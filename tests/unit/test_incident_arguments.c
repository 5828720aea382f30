/* The command line of the commands for an incident. */
#include "base_test.h"

#include "incident/arguments.h"

#include <string.h>

#define TSO "471546789012345678"
#define WORDS(...) ((const char *const[]){__VA_ARGS__, NULL})

static void names_get_their_keyspace_and_count_once(void **state)
{
	struct td_arguments arguments;

	(void)state;
	assert_int_equal(
		td_arguments_parse(WORDS("pause", "b", "other/b", "default/b", "--", "--lagging"), &arguments, NULL), TD_OK);
	assert_false(arguments.selects_lagging);
	assert_int_equal(arguments.names.count, 3);
	assert_string_equal(arguments.names.at[0], "default/--lagging");
	assert_string_equal(arguments.names.at[1], "default/b");
	assert_string_equal(arguments.names.at[2], "other/b");
	td_arguments_done(&arguments);
}

static void a_tso_keeps_all_its_digits(void **state)
{
	const char *const *const lines[] = {WORDS("replay", "a", "--from", TSO),
					    WORDS("replay", "--from=471546789012345678", "a")};

	(void)state;
	for (size_t i = 0; i < COUNT(lines); i++) {
		struct td_arguments arguments;

		assert_int_equal(td_arguments_parse(lines[i], &arguments, NULL), TD_OK);
		assert_int_equal(arguments.from_tso, UINT64_C(471546789012345678));
		assert_false(arguments.assumes_yes);
		td_arguments_done(&arguments);
	}
}

static void a_time_becomes_its_first_tso(void **state)
{
	struct td_arguments arguments;

	(void)state;
	assert_int_equal(td_arguments_parse(WORDS("replay", "a", "--from=2027-01-02T11:04:05+08:00"), &arguments, NULL),
			 TD_OK);
	assert_int_equal(arguments.from_tso, UINT64_C(1798859045000) << 18);
	td_arguments_done(&arguments);
}

static void only_a_pause_goes_on_beside_an_invalid_name(void **state)
{
	struct td_arguments arguments;

	(void)state;
	assert_int_equal(td_arguments_parse(WORDS("pause", "a b", "c"), &arguments, NULL), TD_OK);
	assert_string_equal(arguments.names.at[0], "default/c");
	assert_string_equal(arguments.invalid_names.at[0], "a b");
	td_arguments_done(&arguments);
	assert_int_equal(td_arguments_parse(WORDS("resume", "a b", "c"), &arguments, NULL), TD_ERR_INVALID);
	td_arguments_done(&arguments);
}

static void an_error_names_what_is_wrong(void **state)
{
	const struct {
		const char *const *words;
		const char *error;
	} cases[] = {
		{WORDS("changefeeds", "a"), "takes no name"},
		{WORDS("pause"), "or --lagging"},
		{WORDS("pause", "a", "--lagging"), "or --lagging"},
		{WORDS("pause", ""), "\"\" is not"},
		{WORDS("pause", "../owner/resign"), "\"../owner/resign\" is not"},
		{WORDS("pause", "a?b $(c)"), "\"a?b $(c)\" is not"},
		{WORDS("resume"), "takes the names"},
		{WORDS("resume", "a", "--from", TSO), "no option --from"},
		{WORDS("replay", "a"), "--from TSO"},
		{WORDS("replay", "--from", TSO), "takes the names"},
		{WORDS("replay", "a", "--from"), "18 digits"},
		{WORDS("replay", "a", "--from", "47154678901234567"), "18 digits"},
		{WORDS("replay", "a", "--from", "4715467890123456789"), "18 digits"},
		{WORDS("replay", "a", "--from", "4.7154678901234e17"), "18 digits"},
		{WORDS("replay", "a", "--from", TSO, "--from", TSO), "twice"},
		{WORDS("replay", "a", "--from", "2027-01-02T03:04:05"), "no time zone"},
		{WORDS("replay", "a", "--from", "2027-01-02 03:04:05.5"), "no time zone"},
		{WORDS("replay", "a", "--from", "2027-02-30T03:04:05Z"), "or a time such as"},
		{WORDS("replay", "a", "--from", "1970-01-01T00:00:00Z"), "or a time such as"},
		{WORDS("replay", "a", "--from", "9999-01-01T00:00:00Z"), "or a time such as"},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct td_arguments arguments;
		struct td_error err;

		assert_int_equal(td_arguments_parse(cases[i].words, &arguments, &err), TD_ERR_INVALID);
		if (!strstr(err.text, cases[i].error))
			fail_msg("case %zu: %s", i, err.text);
		td_arguments_done(&arguments);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(names_get_their_keyspace_and_count_once),
		cmocka_unit_test(a_tso_keeps_all_its_digits),
		cmocka_unit_test(a_time_becomes_its_first_tso),
		cmocka_unit_test(only_a_pause_goes_on_beside_an_invalid_name),
		cmocka_unit_test(an_error_names_what_is_wrong),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
