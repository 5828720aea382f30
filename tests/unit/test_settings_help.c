/* The text of --help. */
#include "settings/config.h"

#include "base_test.h"

static const char *help(void)
{
	static char text[16384];
	FILE *file = fmemopen(text, sizeof(text) - 1, "w");

	assert_non_null(file);
	td_config_print_help(file);
	/* cppcheck-suppress deallocuse ; it takes the result of fclose for the file */
	assert_int_equal(fclose(file), 0);
	return text;
}

static void no_line_is_wider_than_100_columns(void **state)
{
	(void)state;
	for (const char *line = help(); *line; line += strspn(line, "\n")) {
		int len = (int)strcspn(line, "\n");

		if (len > 100)
			fail_msg("%d columns: %.*s", len, len, line);
		line += len;
	}
}

static void options_stand_under_their_roles(void **state)
{
	static const char *const in_order[] = {
		"\nRoles",	     "\n  --preflight ",
		"\n  --webhook ",    "\nOptions of all roles:",
		"\n  --listen ",     "\nOptions of the sidecar and the controller:",
		"\n  --ticdc-user ", "\nOptions of the sidecar:",
		"\n  --gate-port ",  "\nKeys of the settings file:",
		" max-batch-size",
	};
	const char *rest = help();

	(void)state;
	for (size_t i = 0; rest && i < COUNT(in_order); i++) {
		rest = strstr(rest, in_order[i]);
		if (!rest)
			fail_msg("missing or out of order: %s", in_order[i]);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(no_line_is_wider_than_100_columns),
		cmocka_unit_test(options_stand_under_their_roles),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
