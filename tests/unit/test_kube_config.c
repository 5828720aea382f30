/* What the kubelet gives a pod, whole and not. */
#include "kube/config.h"
#include "text_file.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

static char folder[] = "/tmp/td-kube-config-XXXXXX";

static const char *path_of(const char *name)
{
	static char path[128];

	(void)snprintf(path, sizeof(path), "%s/%s", folder, name);
	return path;
}

static int make_folder(void **state)
{
	(void)state;
	return mkdtemp(folder) ? 0 : -1;
}

static int remove_folder(void **state)
{
	static const char *const names[] = {"namespace", "ca.crt", "token"};

	(void)state;
	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		(void)unlink(path_of(names[i]));
	return rmdir(folder); /* and nothing else is left in it: TMPDIR pointed here */
}

static void config_is_read_off_the_environment(void **state)
{
	static const struct {
		const char *host, *port, *expected;
	} cases[] = {{"10.0.0.1", "443", "https://10.0.0.1:443"},
		     {"fd00::1", "6443", "https://[fd00::1]:6443"},
		     {NULL, "443", NULL},
		     {"10.0.0.1", "", NULL}};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct td_kube_config config = {0};
		char name[TD_NAMESPACE_MAX] = "tidb";
		struct td_error err;

		(void)unsetenv("KUBERNETES_SERVICE_HOST");
		if (cases[i].host)
			assert_int_equal(setenv("KUBERNETES_SERVICE_HOST", cases[i].host, 1), 0);
		assert_int_equal(setenv("KUBERNETES_SERVICE_PORT", cases[i].port, 1), 0);
		if (!cases[i].expected) {
			assert_int_equal(td_kube_config_load(&config, folder, name, &err), TD_ERR_INVALID);
			assert_non_null(strstr(err.text, "KUBERNETES_SERVICE_HOST"));
			assert_null(config.server);
			continue;
		}
		assert_int_equal(td_kube_config_load(&config, folder, name, &err), TD_OK);
		assert_string_equal(config.server, cases[i].expected);
		assert_string_equal(config.namespace_, "tidb");
		assert_string_equal(config.token_file, path_of("token"));
		assert_string_equal(config.ca_file, path_of("ca.crt"));
		KEEP_UNTIL_EXIT(config);
	}
}

/* The Secret may come after the pod has started, and go again. */
static void account_is_found_when_all_its_files_are_there(void **state)
{
	static const struct {
		const char *name, *text;
		bool is_found;
	} steps[] = {{"namespace", "\n", false},
		     {"namespace", "a-name-that-is-longer-than-any-namespace-in-kubernetes-may-ever-be", false},
		     {"namespace", "tidb\n", false},
		     {"ca.crt", "x", false},
		     {"token", "\n", false},
		     {"token", "a b", false},
		     {"token", "ab\n", true}};
	struct td_kube_config config;
	char name[TD_NAMESPACE_MAX] = "";
	struct td_error err;

	(void)state;
	assert_int_equal(setenv("KUBERNETES_SERVICE_HOST", "h", 1), 0);
	assert_int_equal(setenv("KUBERNETES_SERVICE_PORT", "1", 1), 0);
	assert_int_equal(td_kube_config_load(&config, folder, name, &err), TD_OK);
	assert_int_equal(td_kube_config_check_service_account(&config, &err), TD_ERR_SYSTEM);
	assert_non_null(strstr(err.text, path_of("namespace")));
	for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
		write_file(path_of(steps[i].name), steps[i].text);
		assert_int_equal(td_kube_config_check_service_account(&config, &err) == TD_OK, steps[i].is_found);
		assert_true(steps[i].is_found || strstr(err.text, folder));
	}
	(void)unlink(path_of("namespace"));
	assert_int_equal(td_kube_config_check_service_account(&config, &err), TD_OK); /* it is known by now */
	assert_string_equal(config.namespace_, "tidb");
	assert_string_equal(name, "tidb");
	KEEP_UNTIL_EXIT(config);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(config_is_read_off_the_environment),
		cmocka_unit_test(account_is_found_when_all_its_files_are_there),
	};

	return cmocka_run_group_tests(tests, make_folder, remove_folder);
}
