/* The settings file while the daemon runs, changed as the kubelet changes a mounted ConfigMap. */
#include "settings/reload.h"

#include "base_test.h"

#include <errno.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#define GOOD "log-level: debug\n"
#define WRONG "log-level: loud\n"
#define UNKNOWN "newer-key: 1\n"
#define NO_LIMIT (-1)

struct test {
	char folder[64], path[96];
	int version; /* of the ConfigMap */
	struct td_config options;
	struct td_settings_text in_use;
	struct td_loop *loop;
	struct td_settings_file *file;
	/* The limit of the running daemon in seconds, or NO_LIMIT. */
	int64_t limit;
	int changes, refusals, unknown_keys;
	char refusal[sizeof(((struct td_error *)0)->text)];
};

static const char *in_folder(const struct test *test, const char *name)
{
	static char paths[2][200];
	static int turn;

	turn = !turn;
	(void)snprintf(paths[turn], sizeof(paths[turn]), "%s/%s", test->folder, name);
	return paths[turn];
}

/* settings.yaml -> ..data/settings.yaml, ..data -> ..1: then ..2 is made, and the second link replaced. text NULL: the ConfigMap is gone. */
static void mount_text(struct test *test, const char *text)
{
	char data[16], name[48];

	(void)snprintf(data, sizeof(data), "..%d", ++test->version);
	assert_return_code(mkdir(in_folder(test, data), 0700), errno);
	(void)snprintf(name, sizeof(name), "%s/settings.yaml", data);
	if (text) {
		FILE *file = fopen(in_folder(test, name), "w");

		assert_non_null(file);
		assert_true(fputs(text, file) >= 0);
		assert_int_equal(fclose(file), 0);
	}
	assert_return_code(symlink(data, in_folder(test, "..tmp")), errno);
	assert_return_code(rename(in_folder(test, "..tmp"), in_folder(test, "..data")), errno);
	if (!text)
		assert_return_code(unlink(test->path), errno);
	else if (symlink("..data/settings.yaml", test->path) < 0)
		assert_int_equal(errno, EEXIST);
}

static void on_changed(void *userdata)
{
	((struct test *)userdata)->changes++;
}

static void on_refused(const struct td_error *err, void *userdata)
{
	struct test *test = userdata;

	test->refusals++;
	(void)snprintf(test->refusal, sizeof(test->refusal), "%s", err->text);
}

static void on_partly_applied(const struct td_error *err, void *userdata)
{
	struct test *test = userdata;

	test->unknown_keys++;
	(void)snprintf(test->refusal, sizeof(test->refusal), "%s", err->text);
}

/* Ends the previous daemon with its loop, and returns the loop of the next. */
static struct td_loop *new_loop(struct test *test)
{
	KEEP_UNTIL_EXIT(test->file);
	td_loop_free(test->loop);
	test->loop = td_loop_new();
	return test->loop;
}

/* A daemon starts; returns its log level. */
static const char *start(struct test *test)
{
	static char level[16];
	const struct td_settings_file_options options = {.loop = new_loop(test),
							 .config = &test->options,
							 .in_use = &test->in_use,
							 .changed = on_changed,
							 .refused = on_refused,
							 .partly_applied = on_partly_applied,
							 .userdata = test};
	struct td_config config;

	td_settings_load(&config, &test->options, &test->in_use);
	(void)snprintf(level, sizeof(level), "%s", config.log_level);
	test->limit = config.max_drain_seconds.is_set ? config.max_drain_seconds.value : NO_LIMIT;
	td_config_done(&config);
	test->file = td_settings_file_new(&options);
	assert_non_null(test->file);
	test->changes = test->refusals = test->unknown_keys = 0;
	return level;
}

static void on_pause(void *userdata)
{
	td_loop_stop(userdata);
}

static void run_for(struct test *test, int64_t ms)
{
	struct td_timer *pause = td_timer_new(test->loop, on_pause, test->loop);

	td_timer_arm(pause, ms);
	td_loop_run(test->loop);
	td_timer_free(pause);
}

static void says(const struct test *test, int changes, int refusals, bool is_right)
{
	assert_int_equal(test->changes, changes);
	assert_int_equal(test->refusals, refusals);
	assert_int_equal(td_settings_file_is_valid(test->file), is_right);
}

static void warns_of_a_key(const struct test *test, const char *message)
{
	says(test, 0, 0, false);
	assert_int_equal(test->unknown_keys, 1);
	assert_non_null(strstr(test->refusal, test->path));
	assert_non_null(strstr(test->refusal, message));
}

static void run(void (*body)(struct test *test))
{
	struct test test = {.folder = "/tmp/td-settings-XXXXXX"};
	char path[128] = "--settings=", command[96];
	char *argv[] = {"sidecar", "--pod-name=p", "--pod-uid=u", "--log-level=warn", path};
	struct td_error err;
	bool help, version;

	assert_non_null(mkdtemp(test.folder));
	(void)snprintf(test.path, sizeof(test.path), "%s/settings.yaml", test.folder);
	(void)snprintf(path + strlen(path), sizeof(path) - strlen(path), "%s", test.path);
	assert_int_equal(td_config_load(&test.options, COUNT(argv), argv, &help, &version, &err), TD_OK);
	test.loop = td_loop_new();
	assert_non_null(test.loop);
	body(&test);
	KEEP_UNTIL_EXIT(test.file);
	td_loop_free(test.loop);
	td_config_done(&test.options);
	(void)snprintf(command, sizeof(command), "rm -rf %s", test.folder);
	assert_int_equal(system(command), 0);
}

static void change(struct test *test)
{
	assert_string_equal(start(test), "warn"); /* there is no file yet */
	run_for(test, 60000);
	says(test, 0, 0, true);
	mount_text(test, GOOD);
	run_for(test, 2000);
	says(test, 1, 0, true);
	assert_string_equal(start(test), "debug");
	run_for(test, 60000);
	says(test, 0, 0, true);
	mount_text(test, GOOD "# the same\n");
	run_for(test, 2000);
	says(test, 1, 0, true);
	start(test);
	mount_text(test, NULL);
	run_for(test, 2000);
	says(test, 1, 0, true);
	assert_string_equal(start(test), "warn");
}

static void every_change_is_taken_up_once(void **state)
{
	(void)state;
	run(change);
}

static void refuse(struct test *test)
{
	mount_text(test, GOOD);
	start(test);
	mount_text(test, WRONG);
	run_for(test, 60000);
	says(test, 0, 1, false);
	assert_non_null(strstr(test->refusal, test->path));
	assert_non_null(strstr(test->refusal, ", line 1: log-level must be debug, info, warn or error, not \"loud\""));
	mount_text(test, WRONG);
	run_for(test, 60000);
	says(test, 0, 1, false);
	mount_text(test, "\n" WRONG);
	run_for(test, 60000);
	says(test, 0, 2, false);
	assert_string_equal(start(test), "debug"); /* it has died meanwhile */
	run_for(test, 60000);
	says(test, 0, 1, false);
	mount_text(test, GOOD);
	run_for(test, 60000);
	says(test, 0, 1, true);
}

static void wrong_file_is_told_once_and_the_old_settings_stay(void **state)
{
	(void)state;
	run(refuse);
}

static void refuse_from_the_start(struct test *test)
{
	char large[TD_FILE_MAX + 2];

	mount_text(test, WRONG);
	assert_string_equal(start(test), "warn");
	run_for(test, 1000);
	says(test, 0, 1, false);
	memset(large, '\n', sizeof(large));
	large[sizeof(large) - 1] = '\0';
	mount_text(test, large);
	run_for(test, 60000);
	says(test, 0, 2, false);
	assert_non_null(strstr(test->refusal, "larger than 16384 bytes"));
	large[sizeof(large) - 2] = '\0'; /* no more is too much */
	mount_text(test, large);
	run_for(test, 60000);
	says(test, 1, 2, true);
}

static void wrong_file_at_the_start_leaves_the_options(void **state)
{
	(void)state;
	run(refuse_from_the_start);
}

static void look_without_watch(struct test *test)
{
	struct rlimit files, none;
	char moved[80];

	assert_return_code(getrlimit(RLIMIT_NOFILE, &files), errno);
	none = (struct rlimit){.rlim_cur = 0, .rlim_max = files.rlim_max};
	start(test);
	assert_return_code(setrlimit(RLIMIT_NOFILE, &none), errno); /* no watch, and no file either */
	run_for(test, 5000);
	assert_return_code(setrlimit(RLIMIT_NOFILE, &files), errno);
	says(test, 0, 1, false);
	mount_text(test, GOOD);
	run_for(test, 10000);
	says(test, 1, 1, true);
	assert_string_equal(start(test), "debug");
	run_for(test, 1000);
	(void)snprintf(moved, sizeof(moved), "%s-moved", test->folder);
	assert_return_code(rename(test->folder, moved), errno);
	run_for(test, 10000);
	assert_return_code(rename(moved, test->folder), errno);
	says(test, 1, 0, true);
}

static void file_that_cannot_be_watched_is_looked_at(void **state)
{
	(void)state;
	run(look_without_watch);
}

/* Mounts the text, expects a restart, and returns the log level of the next daemon. */
static const char *restart_with(struct test *test, const char *text)
{
	const char *level;

	mount_text(test, text);
	run_for(test, 2000);
	assert_int_equal(test->changes, 1);
	level = start(test);
	run_for(test, 60000);
	assert_int_equal(test->changes, 0);
	return level;
}

static void start_beside_unknown_keys(struct test *test)
{
	static const char *const unknown[][2] = {
		{UNKNOWN, "line 1: there is no setting \"newer-key\""},
		{"newer-key:\n", "line 1: there is no setting \"newer-key\""},
		{"newer-key:\n  log-level: loud\n", "line 1: there is no setting \"newer-key\""},
		{"newer-key: &a [*a, \"\\0\"]\n", "line 1: there is no setting \"newer-key\""},
		{UNKNOWN UNKNOWN "other-key: 1\n", "line 1: there is no setting \"newer-key\""},
		{"? [a]\n: b\n", "line 1: there is no setting \"\""},
		{"logLevel: error\n", "line 1: misspelled setting: write log-level"},
		{"gate-port: none\n", "line 1: gate-port is not allowed in this file"},
	};

	for (size_t i = 0; i < COUNT(unknown); i++) {
		char text[200];

		(void)snprintf(text, sizeof(text), "%smax-drain-seconds: 0\n", unknown[i][0]);
		test->in_use = (struct td_settings_text){0};
		mount_text(test, text);
		assert_string_equal(start(test), "warn");
		assert_int_equal(test->limit, 0);
		run_for(test, 60000);
		warns_of_a_key(test, unknown[i][1]);
	}
}

static void unknown_key_at_the_start_blocks_no_known_key(void **state)
{
	(void)state;
	run(start_beside_unknown_keys);
}

static void keep_absent_keys(struct test *test)
{
	mount_text(test, GOOD "max-drain-seconds: 90\n");
	start(test);
	assert_string_equal(restart_with(test, "max-drain-second: 5\n"), "debug");
	assert_int_equal(test->limit, 90);
	warns_of_a_key(test, "line 1: there is no setting \"max-drain-second\"");

	/* A value is also kept if it came from a file with an unknown key. */
	assert_string_equal(restart_with(test, UNKNOWN "max-drain-seconds: 0\n"), "debug");
	assert_string_equal(restart_with(test, UNKNOWN "log-level: error\n"), "error");
	assert_string_equal(start(test), "error");
	assert_int_equal(test->limit, 0);

	/* A key with null is not absent, so it returns to its argument. */
	assert_string_equal(restart_with(test, UNKNOWN "log-level: null\n"), "warn");
	assert_int_equal(test->limit, 0);

	assert_string_equal(restart_with(test, GOOD), "debug");
	assert_int_equal(test->limit, NO_LIMIT);
	says(test, 0, 0, true);
	assert_int_equal(test->unknown_keys, 0);
}

static void absent_key_keeps_its_value_until_the_file_is_corrected(void **state)
{
	(void)state;
	run(keep_absent_keys);
}

static void refuse_beside_an_unknown_key(struct test *test)
{
	static const char *const wrong[][2] = {
		{UNKNOWN WRONG "max-drain-seconds: 0\n", "line 2: log-level must be"},
		{"max-drain-seconds: 0\n" WRONG UNKNOWN, "line 2: log-level must be"},
		{UNKNOWN "log-level: [info]\n", "line 2: log-level must be a string"},
		{UNKNOWN GOOD GOOD, "line 3: log-level is already in line 2"},
		{UNKNOWN "---\n" GOOD, "line 3: a second YAML document"},
	};

	mount_text(test, UNKNOWN GOOD "max-drain-seconds: 90\n");
	start(test);
	for (size_t i = 0; i < COUNT(wrong); i++) {
		mount_text(test, wrong[i][0]);
		assert_string_equal(start(test), "debug");
		assert_int_equal(test->limit, 90);
		run_for(test, 60000);
		says(test, 0, 1, false);
		assert_int_equal(test->unknown_keys, 0);
		assert_non_null(strstr(test->refusal, wrong[i][1]));
	}
}

static void wrong_value_beside_an_unknown_key_refuses_the_whole_file(void **state)
{
	(void)state;
	run(refuse_beside_an_unknown_key);
}

static void keep_too_much(struct test *test)
{
	char text[TD_FILE_MAX];

	(void)snprintf(text, sizeof(text), GOOD "pod-selector: a=%016000d\n", 0);
	mount_text(test, text);
	start(test);
	(void)snprintf(text, sizeof(text), UNKNOWN "max-drain-seconds: \"%01000d\"\n", 0);
	mount_text(test, text);
	run_for(test, 60000);
	says(test, 0, 1, false);
	assert_non_null(strstr(test->refusal, "there is no setting \"newer-key\""));
	assert_string_equal(start(test), "debug");
}

static void file_is_refused_if_the_kept_keys_do_not_fit_beside_it(void **state)
{
	(void)state;
	run(keep_too_much);
}

/* Replaces the mounted file with text in an encoding, behind its byte order mark. */
static void mount_encoded(struct test *test, const char *encoding, const char *text)
{
	char command[256];

	mount_text(test, text);
	(void)snprintf(command, sizeof(command),
		       "cd %s/..data && printf '\\357\\273\\277' | cat - settings.yaml | iconv -f UTF-8 -t %s >new && "
		       "mv new settings.yaml",
		       test->folder, encoding);
	assert_int_equal(system(command), 0);
}

static void read_encodings(struct test *test)
{
	static const char *const encodings[] = {"UTF-8", "UTF-16LE", "UTF-16BE"};

	for (size_t i = 0; i < COUNT(encodings); i++) {
		mount_encoded(test, encodings[i], "log-level: debug\r\nmax-drain-seconds: 90\r\n");
		assert_string_equal(start(test), "debug");
		assert_int_equal(test->limit, 90);
		run_for(test, 60000);
		says(test, 0, 0, true);

		/* The keys in use survive a file with an unknown key. */
		mount_encoded(test, encodings[i], UNKNOWN "max-drain-seconds: 0\r\n");
		run_for(test, 2000);
		says(test, 1, 0, false);
		assert_string_equal(start(test), "debug");
		assert_int_equal(test->limit, 0);

		mount_encoded(test, encodings[i], "# a comment\r\n" WRONG);
		run_for(test, 2000);
		says(test, 0, 1, false);
		assert_non_null(strstr(test->refusal, "line 2: log-level"));
	}
	/* A program that takes the mark for text writes a second one. */
	mount_encoded(test, "UTF-8", "\xEF\xBB\xBFlog-level: error\nmax-drain-seconds: 90\n");
	assert_string_equal(start(test), "error");
}

static void file_from_windows_is_read_in_utf8_and_utf16(void **state)
{
	(void)state;
	run(read_encodings);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_change_is_taken_up_once),
		cmocka_unit_test(wrong_file_is_told_once_and_the_old_settings_stay),
		cmocka_unit_test(wrong_file_at_the_start_leaves_the_options),
		cmocka_unit_test(file_that_cannot_be_watched_is_looked_at),
		cmocka_unit_test(unknown_key_at_the_start_blocks_no_known_key),
		cmocka_unit_test(absent_key_keeps_its_value_until_the_file_is_corrected),
		cmocka_unit_test(wrong_value_beside_an_unknown_key_refuses_the_whole_file),
		cmocka_unit_test(file_is_refused_if_the_kept_keys_do_not_fit_beside_it),
		cmocka_unit_test(file_from_windows_is_read_in_utf8_and_utf16),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
