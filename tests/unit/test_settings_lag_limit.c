/* The values of pause-lagging-seconds, as a flag and in the settings file. */
#include "settings/parse.h"

#include "base_test.h"

#define REFUSED (-1)

/* Returns the limit in milliseconds, or REFUSED. The flag may be NULL. */
static int64_t limit_ms(char *flag, const char *file, struct td_error *err)
{
	char *argv[] = {"sidecar", "--pod-name=p", "--pod-uid=u", flag};
	struct td_config options;
	struct td_config config;
	int64_t result_ms = REFUSED;
	bool help;
	bool version;

	td_error_clear(err);
	if (td_config_load(&options, flag ? 4 : 3, argv, &help, &version, err) == TD_OK &&
	    td_settings_parse(&config, &options, file, strlen(file), err) == TD_OK) {
		result_ms = td_config_lag_limit_ms(&config);
		td_config_done(&config);
	}
	td_config_done(&options);
	return result_ms;
}

static void the_limit_is_30_s_unless_it_is_set_and_0_switches_the_pause_off(void **state)
{
	struct td_error err;

	(void)state;
	assert_int_equal(limit_ms(NULL, "log-level: info\n", &err), 30000);
	assert_int_equal(limit_ms(NULL, "pause-lagging-seconds: null\n", &err), 30000);
	assert_int_equal(limit_ms(NULL, "pause-lagging-seconds: 0\n", &err), 0);
	assert_int_equal(limit_ms(NULL, "pause-lagging-seconds: 10\n", &err), 10000);
	assert_int_equal(limit_ms("--pause-lagging-seconds=0", "log-level: info\n", &err), 0);
	assert_int_equal(limit_ms("--pause-lagging-seconds=0", "pause-lagging-seconds: null\n", &err), 0);
	assert_int_equal(limit_ms("--pause-lagging-seconds=0", "pause-lagging-seconds: 604800\n", &err), 30000);
	assert_int_equal(limit_ms("--pause-lagging-seconds=31", "log-level: info\n", &err), 30000);
}

static void a_limit_of_1_to_9_s_is_refused(void **state)
{
	(void)state;
	for (int seconds = 1; seconds <= 9; seconds++) {
		struct td_error err;
		char text[64];

		(void)snprintf(text, sizeof(text), "--pause-lagging-seconds=%d", seconds);
		assert_int_equal(limit_ms(text, "log-level: info\n", &err), REFUSED);
		assert_non_null(strstr(err.text, "--pause-lagging-seconds must be at least 10, or 0"));
		(void)snprintf(text, sizeof(text), "pause-lagging-seconds: %d\n", seconds);
		assert_int_equal(limit_ms(NULL, text, &err), REFUSED);
		assert_non_null(strstr(err.text, "line 1: pause-lagging-seconds must be at least 10, or 0"));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_limit_is_30_s_unless_it_is_set_and_0_switches_the_pause_off),
		cmocka_unit_test(a_limit_of_1_to_9_s_is_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
