/* Text from objects and from TiCDC stays text in a message. */
#include "messages/message.h"

#include "base_test.h"

static void only_a_dns_name_stands_in_a_command(void **state)
{
	static const char *const refused[] = {"",      "a b", "a;b", "a\nb", "$(a)", "`a`",	  "a'", "a\"",
					      "--all", ".",   "..",  "a/b",  "A",    "a\xc3\xa9", "a*", "a#"};
	char longest[255] = "";

	(void)state;
	assert_string_equal(td_message_argument("ticdc-0.a", "POD"), "ticdc-0.a");
	for (size_t i = 0; i < COUNT(refused); i++)
		assert_string_equal(td_message_argument(refused[i], "POD"), "POD");
	memset(longest, 'a', 253);
	assert_true(td_is_dns_name(longest));
	longest[253] = 'a';
	assert_false(td_is_dns_name(longest));
}

static void assert_message(const char *text, const char *namespace_, const char *expected)
{
	json_t *message = td_message_with_namespace(text, namespace_);

	assert_string_equal(json_string_value(message), expected);
	json_decref(message);
}

static void a_message_is_one_line_without_control_characters(void **state)
{
	static const struct {
		const char *text, *message;
	} cases[] = {
		{"a\nb\r\tc", "a b  c"},
		{"\x1b[2Jx\x7f", " [2Jx "},
		{"x\xc2\x9by", "x  y"},
		{"x\xe2\x80\xa8y\xe2\x80\xaez\xe2\x81\xa6", "x   y   z   "},
		{"caf\xc3\xa9 \xe2\x80\x93 \xc2\xa9", "caf\xc3\xa9 \xe2\x80\x93 \xc2\xa9"},
		{"cut \xe2\x80", "cut ??"},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++)
		assert_message(cases[i].text, "db", cases[i].message);
}

static void a_namespace_that_is_no_name_stays_out_of_a_command(void **state)
{
	(void)state;
	assert_message("kubectl get drains", "db; id", "kubectl -n NAMESPACE get drains");
}

static void a_command_gets_one_namespace_option(void **state)
{
	static const struct {
		const char *text, *message;
	} cases[] = {
		{"kubectl get drains", "kubectl -n db get drains"},
		{"kubectl ticdc-drain check", "kubectl ticdc-drain -n db check"},
		{"kubectl -n other get drains", "kubectl -n other get drains"},
		{"kubectl get pods -A -l app=webhook", "kubectl get pods -A -l app=webhook"},
		{"kubectl get sidecartemplates -A", "kubectl get sidecartemplates -A"},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++)
		assert_message(cases[i].text, "db", cases[i].message);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_a_dns_name_stands_in_a_command),
		cmocka_unit_test(a_message_is_one_line_without_control_characters),
		cmocka_unit_test(a_namespace_that_is_no_name_stays_out_of_a_command),
		cmocka_unit_test(a_command_gets_one_namespace_option),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
