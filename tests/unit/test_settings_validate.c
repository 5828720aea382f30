/* Values that make no sense are refused by flag and value, before anything is started with them. */
#include "settings/validate.h"

#include "base_test.h"

#define POD "--pod-name=p", "--pod-uid=u"

/* Loads one flag, and up to five others; 0 and no text when they are fine. */
static enum td_error_code load(const char *flag, const char *value, char *const others[5], struct td_error *err)
{
	char text[256], *argv[7] = {"sidecar", text};
	struct td_config config;
	bool help, version;
	enum td_error_code code;
	int argc = 2;

	(void)snprintf(text, sizeof(text), "--%s=%s", flag, value);
	for (int i = 0; i < 5 && others[i]; i++)
		argv[argc++] = others[i];
	td_error_clear(err);
	code = td_config_load(&config, argc, argv, &help, &version, err);
	td_config_done(&config);
	return code;
}

static char *const pod[5] = {POD};

static void good_values_are_taken(void **state)
{
	static const char *const good[][2] = {
		{"ticdc-address", "127.0.0.1:8300"}, {"ticdc-address", "[::1]:8300"}, {"ticdc-address", "ticdc_0.peer.ns:1"},
		{"cluster", "my-cluster-1"},	     {"on-timeout", "hold"},	      {"log-level", "DEBUG"},
		{"ticdc-ca", "/nope/ca.crt"},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(good); i++) {
		struct td_error err;

		if (load(good[i][0], good[i][1], pod, &err) != TD_OK)
			fail_msg("--%s %s: %s", good[i][0], good[i][1], err.text);
	}
}

static const char *const bad[][2] = {
	{"ticdc-address", "127.0.0.1"},
	{"ticdc-address", ":8300"},
	{"ticdc-address", "127.0.0.1:"},
	{"ticdc-address", "127.0.0.1:0"},
	{"ticdc-address", "127.0.0.1:65536"},
	{"ticdc-address", "127.0.0.1:83oo"},
	{"ticdc-address", "http://127.0.0.1:8300"},
	{"ticdc-address", "127.0.0.1:8300/"},
	{"ticdc-address", "::1:8300"},
	{"ticdc-address", "[]:8300"},
	{"ticdc-address", "[x]:8300"},
	{"ticdc-address", "a b:8300"},
	{"cluster", "My"},
	{"cluster", "a.b"},
	{"cluster", "-a"},
	{"cluster", "a-"},
	{"cluster", "a/b"},
	{"on-timeout", "held"},
	{"log-level", "loud"},
};

static void bad_values_are_errors_that_name_flag_and_value(void **state)
{
	(void)state;
	for (size_t i = 0; i < COUNT(bad); i++) {
		struct td_error err;

		if (load(bad[i][0], bad[i][1], pod, &err) != TD_ERR_INVALID)
			fail_msg("taken: --%s %s", bad[i][0], bad[i][1]);
		if (!strstr(err.text, bad[i][0]) || !strstr(err.text, bad[i][1]))
			fail_msg("--%s %s: %s", bad[i][0], bad[i][1], err.text);
	}
}

/* They are looked at while the daemon runs: a Secret may come later, or be gone when a container starts again. */
static void file_that_cannot_be_read_is_named(void **state)
{
	static char none[] = "", there[] = "/proc/self/status";
	static char *const paths[] = {(char *)"/nope/ca.crt", (char *)"/tmp", (char *)"/dev/null"};
	struct td_config config = {.ticdc_ca = there,
				   .ticdc_cert = none,
				   .ticdc_key = none,
				   .ticdc_user_file = none,
				   .ticdc_password_file = none};
	struct td_error err;

	(void)state;
	assert_int_equal(td_config_validate_files(&config, &err), TD_OK);
	for (size_t i = 0; i < COUNT(paths); i++) {
		config.ticdc_password_file = paths[i];
		assert_int_not_equal(td_config_validate_files(&config, &err), TD_OK);
		assert_non_null(strstr(err.text, "--ticdc-password-file"));
		assert_non_null(strstr(err.text, paths[i]));
	}
}

static void bad_value_is_told_before_a_missing_one(void **state)
{
	char *const none[5] = {NULL};

	(void)state;
	for (size_t i = 0; i < COUNT(bad); i++) {
		struct td_error err;

		assert_int_equal(load(bad[i][0], bad[i][1], none, &err), TD_ERR_INVALID);
		assert_non_null(strstr(err.text, bad[i][0]));
	}
}

static void pair_of_which_only_one_is_given_is_an_error(void **state)
{
	struct td_error err;

	(void)state;
	assert_int_equal(load("ticdc-cert", "/proc/self/status", pod, &err), TD_ERR_INVALID);
	assert_non_null(strstr(err.text, "--ticdc-cert is set without --ticdc-key"));
}

/* Bearer tokens over plain HTTP are for loopback alone. */
static void drain_api_needs_tls_unless_it_is_loopback(void **state)
{
	static const struct {
		const char *listen;
		bool taken;
	} cases[] = {
		{"127.0.0.1:8320", true},    {"127.9.8.7:1", true},	    {"[::1]:8320", true},
		{"0.0.0.0:8320", false},     {"10.127.0.0:8320", false},    {"[::]:8320", false},
		{"[::ffff:1]:1", false},     {"localhost:8320", false},	    {"127.evil.net:1", false},
		{"127.0.0.1.a:8320", false}, {"127.0.0.1:1,[::1]:1", true}, {"127.0.0.1:1,0.0.0.0:1", false},
		{"[::1]:1,[::]:1", false},   {"1.0.0.127:8320", false},	    {"383.0.0.1:8320", false},
		{"127.1:8320", false},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		char *const plain[5] = {POD, "--drain-api"};
		char *const tls[5] = {POD, "--drain-api", "--tls-cert=/c", "--tls-key=/k"};
		struct td_error err;

		assert_int_equal(load("listen", cases[i].listen, plain, &err), cases[i].taken ? TD_OK : TD_ERR_INVALID);
		if (!cases[i].taken)
			assert_non_null(strstr(err.text, "Set --tls-cert and --tls-key"));
		assert_int_equal(load("listen", cases[i].listen, tls, &err), TD_OK);
	}
}

static void help_shows_the_range_of_a_number(void **state)
{
	char text[16384] = "";
	FILE *file = fmemopen(text, sizeof(text) - 1, "w");

	(void)state;
	assert_non_null(file);
	td_config_print_help(file);
	assert_int_equal(fclose(file), 0);
	assert_non_null(strstr(text, "(range: 1 to 65535) (default: 8321)"));
	assert_non_null(strstr(text, "(range: 0 to 3600) (default: 30)"));
	assert_null(strstr(text, "0 to 0"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(good_values_are_taken),
		cmocka_unit_test(bad_values_are_errors_that_name_flag_and_value),
		cmocka_unit_test(file_that_cannot_be_read_is_named),
		cmocka_unit_test(bad_value_is_told_before_a_missing_one),
		cmocka_unit_test(pair_of_which_only_one_is_given_is_an_error),
		cmocka_unit_test(drain_api_needs_tls_unless_it_is_loopback),
		cmocka_unit_test(help_shows_the_range_of_a_number),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
