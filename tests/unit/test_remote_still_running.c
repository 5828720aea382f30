/* When a pod that outlasts its drain gets an Event. */
#include "drain_cluster.h"
#include "drain_objects.h"

#include "remote/still_running.h"

#include <netinet/in.h>
#include <unistd.h>

#define FORMER(seconds) TERMINATING "'annotations':{'drain.ticdc.dev/former-grace-period-seconds':'" #seconds "'},"
#define LINGERS POD(1, TERMINATING, RUNS, RUNS, READY)
#define TIMED(seconds, ticdc)                                                                                               \
	POD_WITH(1, FORMER(seconds),                                                                                        \
		 "'terminationGracePeriodSeconds':600,"                                                                     \
		 "'containers':[{'name':'ticdc','lifecycle':{'preStop':{'exec':{'command':['exit-within=']}}}},"            \
		 "{'name':'ticdc-drain'}]",                                                                                 \
		 STATES(ticdc, RUNS))

struct test {
	struct cluster cluster;
	struct td_still_running *watch;
};

static void enqueue(void *userdata)
{
	td_still_running_enqueue(((struct test *)userdata)->watch);
}

static void start(struct test *test, const char *pods, const char *drains)
{
	cluster_start(&test->cluster, pods, drains, enqueue, test);
	test->watch = td_still_running_new(&test->cluster.context);
	(void)cluster_run(&test->cluster, 100);
}

static void stop(struct test *test)
{
	KEEP_UNTIL_EXIT(test->watch);
	cluster_stop(&test->cluster);
}

/* Returns the second in which the first Event comes, or -1 if none comes within a minute. */
static int event_comes_s(struct test *test)
{
	for (int second = 0; second < 60; second++) {
		if (json_array_size(test->cluster.events))
			return second;
		(void)cluster_run(&test->cluster, 1000);
	}
	return -1;
}

static void the_event_comes_when_the_former_grace_period_is_over(void **state)
{
	static const struct {
		const char *what, *pod, *report;
		int comes_s;
	} cases[] = {
		{"no annotation", LINGERS, REPORT(1, CLOSED), 30},
		{"45 s", POD(1, FORMER(45), RUNS, RUNS, READY), REPORT(1, CLOSED), 45},
		{"0 s", POD(1, FORMER(0), RUNS, RUNS, READY), REPORT(1, CLOSED), 5},
		{"before the exit timer", TIMED(45, RUNS), REPORT(1, CLOSED), 40},
		{"still draining", LINGERS, REPORT(1, DRAINING), -1},
		{"its hook still retries", LINGERS,
		 REPORT(1, "'completionTime':'2026-01-01T10:00:09Z'," HELPED_BY("ticdc-2")), -1},
		{"report of an earlier stop", LINGERS, REPORT(1, CLOSED_BEFORE_A_RESTART), -1},
		{"kept by a finalizer", POD(1, TERMINATING, DOWN, DOWN, "'phase':'Succeeded'"), REPORT(1, CLOSED), -1},
		{"on a lost node", POD(1, TERMINATING, RUNS, RUNS, NODE_LOST), REPORT(1, CLOSED), -1},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct test test;

		start(&test, cases[i].pod, cases[i].report);
		if (event_comes_s(&test) != cases[i].comes_s)
			fail_msg("%s", cases[i].what);
		stop(&test);
	}
}

static void every_daemon_records_the_same_event_once(void **state)
{
	char first_name[TD_NAME_MAX] = "";

	(void)state;
	for (int daemon = 0; daemon < 2; daemon++) {
		struct test test;
		const json_t *event;

		start(&test, LINGERS, REPORT(1, CLOSED));
		(void)cluster_run(&test.cluster, 600000);
		assert_int_equal(json_array_size(test.cluster.events), 1);
		event = json_array_get(test.cluster.events, 0);
		assert_string_equal(td_json_get_string(event, "type"), "Warning");
		assert_string_equal(td_json_get_string(event, "reason"), "TiCDCStillRunning");
		assert_string_equal(td_json_get_string(event, "involvedObject.uid"), "u-1");
		assert_non_null(strstr(td_json_get_string(event, "message"), "start TiCDC with exec"));
		if (daemon == 0)
			(void)snprintf(first_name, sizeof(first_name), "%s", td_json_get_string(event, "metadata.name"));
		assert_string_equal(td_json_get_string(event, "metadata.name"), first_name);
		stop(&test);
	}
}

#define WITH_OTHERS(ticdc)                                                                                                  \
	POD_WITH(1, TERMINATING,                                                                                            \
		 "'containers':[{'name':'ticdc','lifecycle':{'preStop':{'exec':{'command':[':8321/stop']}}}},"              \
		 "{'name':'ticdc-drain'},{'name':'log'}],'initContainers':[{'name':'init'},{'name':'proxy'}]",              \
		 "'containerStatuses':[{'name':'ticdc'," ticdc "},{'name':'ticdc-drain'," RUNS "},{'name':'log'," RUNS      \
		 "}],'initContainerStatuses':[{'name':'init'," DOWN "},{'name':'proxy'," RUNS "}]")

/* Returns a socket that refuses connections until it listens. */
static int bind_loopback(char into[TD_ADDRESS_MAX])
{
	struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	socklen_t len = sizeof(address);
	int fd = socket(AF_INET, SOCK_STREAM, 0);

	assert_int_equal(bind(fd, (struct sockaddr *)&address, len), 0);
	assert_int_equal(getsockname(fd, (struct sockaddr *)&address, &len), 0);
	(void)snprintf(into, TD_ADDRESS_MAX, "127.0.0.1:%u", ntohs(address.sin_port));
	return fd;
}

static void the_event_blames_ticdc_only_if_that_was_checked(void **state)
{
	enum port { RESPONDS, REFUSES, FAILS };
	static const struct {
		const char *pod;
		enum port port;
		const char *says;
		bool advises_exec;
	} cases[] = {
		{WITH_OTHERS(RUNS), RESPONDS, "TiCDC has not ended on SIGTERM", true},
		{WITH_OTHERS(RUNS), REFUSES, "containers ignores SIGTERM: log, proxy. Note", false},
		{WITH_OTHERS(DOWN), FAILS, "containers ignores SIGTERM: log, proxy. Note", false},
		{WITH_OTHERS(RUNS), FAILS, "TiCDC's container or another container (log, proxy)", false},
		{LINGERS, REFUSES, "but its container has not ended", false},
		{LINGERS, FAILS, "TiCDC's container has not ended", true},
	};
	char refusing[TD_ADDRESS_MAX];
	int fd = bind_loopback(refusing);

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct test test;
		const char *message;

		start(&test, cases[i].pod, REPORT(1, CLOSED));
		test.cluster.capture = cases[i].port == RESPONDS ? "old" : NULL;
		if (cases[i].port == REFUSES)
			test.cluster.config.ticdc_address = refusing;
		assert_int_equal(event_comes_s(&test), 30);
		message = td_json_get_string(json_array_get(test.cluster.events, 0), "message");
		if (!strstr(message, cases[i].says) || (strstr(message, "with exec") != NULL) != cases[i].advises_exec)
			fail_msg("row %zu: %s", i, message);
		message = strstr(message, "docs/operations.md#the-safe-order");
		assert_non_null(message);
		assert_non_null(strstr(message, "docs/operations.md#ticdc-does-not-exit-after-sigterm"));
		stop(&test);
	}
	close(fd);
}

static void a_stale_cache_causes_no_event(void **state)
{
	struct test test;

	(void)state;
	start(&test, LINGERS, REPORT(1, CLOSED));
	json_object_clear(test.cluster.pods);
	assert_int_equal(event_comes_s(&test), -1);
	stop(&test);
}

static void a_silent_ticdc_gets_its_event_before_the_exit_timer(void **state)
{
	char silent[TD_ADDRESS_MAX];
	int fd = bind_loopback(silent);
	struct test test;
	const char *message;

	(void)state;
	assert_int_equal(listen(fd, 1), 0);
	start(&test, TIMED(30, RUNS), REPORT(1, CLOSED));
	test.cluster.config.ticdc_address = silent;
	assert_int_equal(event_comes_s(&test), 27);
	(void)cluster_run(&test.cluster, 60000);
	assert_int_equal(json_array_size(test.cluster.events), 1);
	message = td_json_get_string(json_array_get(test.cluster.events, 0), "message");
	assert_non_null(strstr(message, "will abort TiCDC unless it has exited 30 s after SIGTERM"));
	assert_null(strstr(message, "#ticdc-does-not-exit-after-sigterm"));
	stop(&test);
	close(fd);
}

static void the_event_announces_no_abort_that_cannot_come(void **state)
{
	static const struct {
		const char *pod, *report;
		bool advises_abort;
	} cases[] = {
		{TIMED(30, RUNS), REPORT(1, CLOSED ",'conditions':[{'type':'HookMissing','status':'True'}]"), true},
		{TIMED(30, DOWN), REPORT(1, CLOSED), false},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct test test;
		const char *message;

		start(&test, cases[i].pod, cases[i].report);
		assert_int_not_equal(event_comes_s(&test), -1);
		message = td_json_get_string(json_array_get(test.cluster.events, 0), "message");
		assert_null(strstr(message, "exit timer"));
		assert_int_equal(strstr(message, TD_ABORT_TICDC) != NULL, cases[i].advises_abort);
		stop(&test);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_event_comes_when_the_former_grace_period_is_over),
		cmocka_unit_test(every_daemon_records_the_same_event_once),
		cmocka_unit_test(the_event_blames_ticdc_only_if_that_was_checked),
		cmocka_unit_test(a_stale_cache_causes_no_event),
		cmocka_unit_test(a_silent_ticdc_gets_its_event_before_the_exit_timer),
		cmocka_unit_test(the_event_announces_no_abort_that_cannot_come),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
