/* When a pod that outlasts its drain gets an Event. */
#include "drain_cluster.h"
#include "drain_objects.h"

#include "peers/still_running.h"

#define FORMER(seconds) TERMINATING "'annotations':{'drain.ticdc.dev/former-grace-period-seconds':'" #seconds "'},"
#define LINGERS POD(1, TERMINATING, RUNS, RUNS, READY)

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
	td_still_running_free(test->watch);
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
		assert_non_null(strstr(td_json_get_string(event, "message"), "Start it with exec"));
		if (daemon == 0)
			(void)snprintf(first_name, sizeof(first_name), "%s", td_json_get_string(event, "metadata.name"));
		assert_string_equal(td_json_get_string(event, "metadata.name"), first_name);
		stop(&test);
	}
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

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_event_comes_when_the_former_grace_period_is_over),
		cmocka_unit_test(every_daemon_records_the_same_event_once),
		cmocka_unit_test(a_stale_cache_causes_no_event),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
