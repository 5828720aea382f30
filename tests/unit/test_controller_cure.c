/* Text from objects never becomes a part of a command that a shell would interpret. */
#include "base_test.h"

#include "controller/objects/cure.h"

static void only_dns_names_get_into_commands(void **state)
{
	static const char *const names[] = {"a", "0", "basic-ticdc", "ticdc.v2"};
	static const char *const others[] = {NULL,   "",    "a; echo b #", "$(id)", "`id`",    "a b",
					     "a\nb", "a'b", "--all",	   "a/b",   "\x1b[2J", "Ä"};
	char too_long[TD_NAME_MAX + 1] = "";

	(void)state;
	for (size_t i = 0; i < COUNT(names); i++)
		assert_string_equal(td_name_for_command(names[i]), names[i]);
	for (size_t i = 0; i < COUNT(others); i++)
		assert_string_equal(td_name_for_command(others[i]), "NAME");
	memset(too_long, 'a', TD_NAME_MAX);
	assert_string_equal(td_name_for_command(too_long), "NAME");
}

static void a_message_is_one_line_without_control_characters(void **state)
{
	struct td_condition condition;

	(void)state;
	td_condition_set(&condition, TD_STATUS_FALSE, "Refused", "denied: %s", "a\nb\x1b[2J\x7f");
	assert_string_equal(condition.message, "denied: a b [2J ");
}

/* A truncated name could be the name of another object. */
static void a_long_explanation_is_shortened_and_not_the_command(void **state)
{
	static const char command[] = " kubectl delete secret token-2 --wait";
	struct td_condition condition;

	(void)state;
	td_condition_set(&condition, TD_STATUS_FALSE, "Refused", "%3000s", "x");
	td_cure_command(&condition, "kubectl delete secret", "token-2", "--wait");
	assert_int_equal(strlen(condition.message), sizeof(condition.message) - 1);
	assert_string_equal(strstr(condition.message, " kubectl"), command);
}

static void only_plain_values_are_suggested(void **state)
{
	static const char *const others[] = {"a;b", "a b", "a'b", "$(id)", "a\nb", "a|b", "{a}"};
	struct td_condition condition = {0};

	(void)state;
	td_cure_values(&condition, "podSelector=%s", "a.io/B_c=d-1\\,e=f");
	assert_string_equal(condition.set, "podSelector=a.io/B_c=d-1\\,e=f");
	for (size_t i = 0; i < COUNT(others); i++) {
		td_cure_values(&condition, "podSelector=%s", others[i]);
		assert_string_equal(condition.set, "");
	}
	td_cure_values(&condition, "ticdc.port=%0*d", TD_SET_MAX, 1);
	assert_string_equal(condition.set, "");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_dns_names_get_into_commands),
		cmocka_unit_test(a_message_is_one_line_without_control_characters),
		cmocka_unit_test(a_long_explanation_is_shortened_and_not_the_command),
		cmocka_unit_test(only_plain_values_are_suggested),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
