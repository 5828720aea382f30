/* A process that has no memory left ends, in the libraries' own code, too; and what others send is refused before that. */
#include "base_test.h"

#include "base/json.h"
#include "base/memory.h"
#include "net/loop.h"
#include "settings/parse.h"

#include <curl/curl.h>
#include <openssl/bn.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#define MEMORY ((size_t)64 * 1024 * 1024)

static void take_own(void)
{
	(void)td_alloc(MEMORY);
}

static void take_json(void)
{
	char *text = malloc(1024);

	memset(text, 'x', 1024);
	for (json_t *array = json_array();;)
		(void)json_array_append_new(array, json_stringn(text, 1024));
}

static void take_openssl(void)
{
	for (;;)
		(void)OPENSSL_zalloc(1024 * 1024);
}

static void take_timers(void)
{
	for (struct td_loop *loop = td_loop_new();;)
		(void)td_timer_new(loop, NULL, NULL);
}

static void take_yaml(void)
{
	char *argv[] = {"sidecar", "--pod-name=p", "--pod-uid=u"}, *text = td_alloc(MEMORY / 4);
	struct td_config options, config;
	struct td_error err;
	bool help, version;

	(void)td_config_load(&options, 3, argv, &help, &version, &err);
	memset(text, 'x', MEMORY / 4);
	(void)td_settings_parse(&config, &options, text, MEMORY / 4, &err);
}

static void process_without_memory_ends(void **state)
{
	static void (*const takers[])(void) = {take_own, take_json, take_openssl, take_timers, take_yaml};

	(void)state;
#ifndef __SANITIZE_ADDRESS__ /* whose shadow is memory, too */
	for (size_t i = 0; i < sizeof(takers) / sizeof(takers[0]); i++) {
		pid_t child = fork();
		int status;

		if (child == 0) {
			(void)setrlimit(RLIMIT_DATA, &(struct rlimit){MEMORY / 2, MEMORY / 2});
			takers[i]();
			_exit(0);
		}
		assert_int_equal(waitpid(child, &status, 0), child);
		assert_true(WIFEXITED(status));
		assert_int_equal(WEXITSTATUS(status), TD_EXIT_OOM);
	}
#else
	(void)takers;
#endif
}

/* Two bytes of text are twenty times as many in a tree. */
static void json_that_needs_too_much_is_refused(void **state)
{
	const size_t len = 3000001;
	char *text = td_alloc(len + 1);
	struct td_error err;
	json_t *root;

	(void)state;
	memset(text, '0', len);
	for (size_t i = 2; i < len; i += 2)
		text[i] = ',';
	text[0] = '[';
	text[len - 1] = ']';
	assert_null(td_json_parse(text, len, 0, &err));
	assert_int_equal(err.code, TD_ERR_TOO_LARGE);
	root = td_json_parse("[1]", 3, 0, &err); /* and the next one is read */
	assert_int_equal(json_array_size(root), 1);
	json_decref(root);
	free(text);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(process_without_memory_ends),
		cmocka_unit_test(json_that_needs_too_much_is_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
