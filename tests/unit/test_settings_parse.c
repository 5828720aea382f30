/* Settings as people, editors and templates write them: the right value, or a sentence that names line, text and cure. */
#include "settings/parse.h"

#include "base_test.h"

static struct td_config options;

/* The size of a literal, without its end: some hold zeros. */
#define TEXT(literal) literal, sizeof(literal) - 1

static enum td_error_code apply(struct td_config *ret, const char *text, size_t len, struct td_error *err)
{
	/* Its end is the end of an allocation, so that ASan sees a byte too many. */
	char *copy = malloc(len ? len : 1);
	enum td_error_code code;

	assert_non_null(copy);
	memcpy(copy, text, len);
	code = td_settings_parse(ret, &options, copy, len, err);
	free(copy);
	return code;
}

static void what_people_write_means_what_they_mean(void **state)
{
	static const struct {
		const char *text;
		size_t len;
		const char *log_level, *selector;
		int64_t shutdown_s;
	} cases[] = {
		/* none: the options */
		{TEXT(""), "warn", "app=ticdc", 20},
		{TEXT("\n\n"), "warn", "app=ticdc", 20},
		{TEXT("\xEF\xBB\xBF"), "warn", "app=ticdc", 20},
		{TEXT("# log-level: debug\n"), "warn", "app=ticdc", 20},
		{TEXT("---\n"), "warn", "app=ticdc", 20},
		{TEXT("{}"), "warn", "app=ticdc", 20},
		{TEXT("log-level:\nnode-shutdown-seconds: ~\npod-selector: null\n"), "warn", "app=ticdc", 20},
		/* a key that has been removed */
		{TEXT("replication-lag-seconds: 15\nall-at-once: true\nquick-drain: true\n"), "warn", "app=ticdc", 20},
		{TEXT("replication-lag-seconds: [any]\nlog-level: debug\n"), "debug", "app=ticdc", 20},
		/* all of them */
		{TEXT("log-level: debug\npod-selector: a=b,c=d\nnode-shutdown-seconds: 10\n"), "debug", "a=b,c=d", 10},
		{TEXT("log-level: \"debug\"\npod-selector: 'a=b,c=d'\nnode-shutdown-seconds: \"10\""), "debug", "a=b,c=d",
		 10},
		{TEXT("{log-level: debug, pod-selector: \"a=b,c=d\", node-shutdown-seconds: 10}"), "debug", "a=b,c=d", 10},
		{TEXT("{\"log-level\":\"debug\",\"pod-selector\":\"a=b,c=d\",\"node-shutdown-seconds\":10}"), "debug",
		 "a=b,c=d", 10},
		{TEXT("  log-level:   debug  # why\n\n  pod-selector: >-\n    a=b,c=d\n  node-shutdown-seconds:\n    "
		      "10\n"),
		 "debug", "a=b,c=d", 10},
		{TEXT("log-level:\tdebug\npod-selector: a=b,c=d\t\nnode-shutdown-seconds: 010\n...\n"), "debug", "a=b,c=d",
		 10},
		{TEXT("\xEF\xBB\xBFlog-level: debug\r\npod-selector: a=b,c=d\r\nnode-shutdown-seconds: 10\r\n"), "debug",
		 "a=b,c=d", 10},
		{TEXT("\xFF\xFE{\0l\0o\0g\0-\0l\0e\0v\0e\0l\0:\0 \0d\0e\0b\0u\0g\0}\0"), "debug", "app=ticdc", 20},
		{TEXT("\xFE\xFF\0{\0l\0o\0g\0-\0l\0e\0v\0e\0l\0:\0 \0d\0e\0b\0u\0g\0}"), "debug", "app=ticdc", 20},
		/* text is text */
		{TEXT("pod-selector: yes\n"), "warn", "yes", 20},
		{TEXT("pod-selector: 010\n"), "warn", "010", 20},
		{TEXT("pod-selector: \"~\"\n"), "warn", "~", 20},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct td_config config;
		struct td_error err;

		if (apply(&config, cases[i].text, cases[i].len, &err) != TD_OK)
			fail_msg("%zu %s: %s", i, cases[i].text, err.text);
		assert_string_equal(config.log_level, cases[i].log_level);
		assert_string_equal(config.pod_selector, cases[i].selector);
		assert_int_equal(config.node_shutdown_seconds, cases[i].shutdown_s);
		td_config_done(&config);
	}
}

/* A pod keeps its argument after the Helm value ticdc.port is removed. */
static void a_null_address_cancels_the_argument(void **state)
{
	static const struct {
		const char *text;
		size_t len;
		const char *address;
	} cases[] = {
		{TEXT("log-level: debug\n"), "127.0.0.1:8301"},
		{TEXT("ticdc-address: 127.0.0.1:8302\n"), "127.0.0.1:8302"},
		{TEXT("ticdc-address: null\n"), ""},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct td_config config;
		struct td_error err;

		assert_int_equal(apply(&config, cases[i].text, cases[i].len, &err), TD_OK);
		assert_string_equal(config.ticdc_address, cases[i].address);
		td_config_done(&config);
	}
}

static void what_is_wrong_is_told_with_line_text_and_cure(void **state)
{
	static const struct {
		const char *text;
		size_t len;
		const char *message;
	} cases[] = {
		{TEXT("on-timeout: Hold\nlog-level: loud\n"),
		 "line 2: log-level must be debug, info, warn or error, not \"loud\""},
		{TEXT("on-timeout: yes\n"), "line 1: on-timeout must be Release or Hold, not \"yes\""},
		{TEXT("\n\nreplication-wait-seconds: 301"),
		 "line 3: replication-wait-seconds must be a whole number from 0 to 300, not \"301\""},
		{TEXT("replication-wait-seconds: 60s"),
		 "line 1: replication-wait-seconds must be a whole number from 0 to 300, not \"60s\""},
		{TEXT("pod-selector: \"\""), "line 1: pod-selector is required"},
		{TEXT("ticdc-user: root"), "line 1: ticdc-user is set without --ticdc-password-file, but they go together"},
		{TEXT("loglevel: debug"), "line 1: misspelled setting: write log-level, not \"loglevel\""},
		{TEXT("# x\nlogLevel: debug"), "line 2: misspelled setting: write log-level, not \"logLevel\""},
		{TEXT("--log-level: debug"), "line 1: misspelled setting: write log-level, not \"--log-level\""},
		{TEXT("level: debug"), "line 1: there is no setting \"level\""},
		{TEXT("? [a]\n: b"), "line 1: there is no setting \"\""},
		{TEXT("log-level: debug\ngate-port: 1"),
		 "line 2: gate-port is not allowed in this file, because changing it needs new pods. Use the matching Helm "
		 "value, if there is one (docs/reference/values.md)"},
		{TEXT("log-level: debug\non-timeout: Hold\nlog-level: info"),
		 "line 3: log-level is already in line 1: keep one of them"},
		{TEXT("log-level:\n  is: debug"), "line 1: log-level must be a string or a number, not a list or a mapping"},
		{TEXT("log-level: [debug]"), "line 1: log-level must be a string or a number, not a list or a mapping"},
		{TEXT("log-level: \"debug\\0\""), "line 1: log-level must be a string or a number, not a list or a mapping"},
		{TEXT("log-level: debug\n---\nlog-level: info"),
		 "line 3: a second YAML document begins: remove the line \"---\""},
		{TEXT("log-level:debug"), "line 1: every line must read NAME: VALUE, with a space after the colon"},
		{TEXT("log-level=debug"), "line 1: every line must read NAME: VALUE"},
		{TEXT("- log-level: debug"), "line 1: every line must read NAME: VALUE"},
		{TEXT("on-timeout: Hold\nlog-level:debug\n"), "line 2: could not find expected ':': every line must read"},
		{TEXT("on-timeout: Hold\n\tlog-level: debug"),
		 "line 2: found a tab character that violates indentation: every line must read"},
		{TEXT("\tlog-level: debug"), "line 1: found character that cannot start any token: every line must read"},
		{TEXT("log-level: \"debug\non-timeout: Hold\n"), "line 1: found unexpected end of stream"},
		{TEXT("log-level: debug\n# f\xFCr"), "line 2: invalid "},
		{TEXT("l\0o\0g\0"), "line 1: control characters are not allowed: only printable UTF-8 text is allowed"},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct td_config config;
		struct td_error err;

		if (apply(&config, cases[i].text, cases[i].len, &err) != TD_ERR_INVALID)
			fail_msg("%zu was taken: %s", i, cases[i].text);
		if (strncmp(err.text, cases[i].message, strlen(cases[i].message)) != 0)
			fail_msg("%s\nis told as: %s", cases[i].text, err.text);
	}
}

/* However much was written: the cure comes before it, and what is cut is cut between two characters. */
static void long_values_hide_no_cure(void **state)
{
	char text[1000] = "log-level: x";
	struct td_config config;
	struct td_error err;

	(void)state;
	while (strlen(text) < sizeof(text) - 3)
		strcat(text, "\xC3\xBC");
	assert_int_equal(apply(&config, text, strlen(text), &err), TD_ERR_INVALID);
	assert_non_null(strstr(err.text, "line 1: log-level must be debug, info, warn or error, not \"x\xC3\xBC"));
	assert_int_equal((unsigned char)err.text[strlen(err.text) - 1], 0xBC);
}

static int load(void **state)
{
	char *argv[] = {"sidecar",
			"--pod-name=p",
			"--pod-uid=u",
			"--log-level=warn",
			"--ticdc-address=127.0.0.1:8301",
			"--pod-selector=app=ticdc",
			"--node-shutdown-seconds=20"};
	struct td_error err;
	bool help, version;

	(void)state;
	return td_config_load(&options, COUNT(argv), argv, &help, &version, &err);
}

static int unload(void **state)
{
	(void)state;
	td_config_done(&options);
	return 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_people_write_means_what_they_mean),
		cmocka_unit_test(a_null_address_cancels_the_argument),
		cmocka_unit_test(what_is_wrong_is_told_with_line_text_and_cure),
		cmocka_unit_test(long_values_hide_no_cure),
	};

	return cmocka_run_group_tests(tests, load, unload);
}
