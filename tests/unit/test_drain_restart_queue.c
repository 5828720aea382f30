/* The order of the requests with restartAfterSeconds, as ticdc-0 sees it. */
#include "drain_cluster.h"
#include "drain_objects.h"

#include "base/date.h"
#include "core/turn.h"
#include "drain/restart_queue.h"
#include "findings.h"

#include <time.h>

#define HEALTHY(n) POD(n, "", RUNS, RUNS, READY)
#define UNREADY(n) POD(n, "", RUNS, DOWN, NOT_READY)
#define BOTH HEALTHY(0) "," HEALTHY(1)
#define REQUEST_AT(n, second, spec, status)                                                                                 \
	"{'metadata':{'name':'r" #n "','uid':'r" #n "','creationTimestamp':'2026-01-01T10:00:0" #second "Z'},"              \
	"'spec':{" spec "'podName':'ticdc-" #n "'},'status':{" status "}}"
#define RESTART(n, second, status) REQUEST_AT(n, second, "'restartAfterSeconds':0,", status)
#define KEPT_IN(selector) "'phase':'Drained','keptSince':'2026-01-01T10:01:00Z','selector':'" selector "'"
#define STALLED(reason) "'conditions':[{'type':'ChangefeedStalled','status':'True','reason':'" reason "'}]"
#define SICK STALLED("InThisPod")
#define OWN RESTART(0, 5, "") ","

struct test {
	struct cluster cluster;
	struct td_restart_queue queue;
	struct td_core core;
};

static void start(struct test *test, const char *pods, const char *drains)
{
	*test = (struct test){.core.state = TD_STATE_IDENTIFYING};
	cluster_start(&test->cluster, pods, drains, NULL, NULL);
}

static const struct td_restart_turn *reconcile_for(struct test *test, int seconds)
{
	for (int i = 0; i < seconds; i++) {
		struct td_restart_turn turn;

		(void)cluster_run(&test->cluster, 1000);
		td_restart_queue_update(&test->queue, &test->cluster.context, &test->core, &turn);
		test->core.desired.turn = turn;
		td_restart_queue_warn(&test->queue, &test->cluster.context, &test->core, "it waits");
	}
	return &test->core.desired.turn;
}

static void stop(struct test *test)
{
	td_restart_queue_done(&test->queue);
	cluster_stop(&test->cluster);
}

static void each_daemon_finds_the_same_order(void **state)
{
	static const struct {
		const char *name, *pods, *drains, *coordinator;
		bool waits;
	} rows[] = {
		{"an older request", BOTH, OWN RESTART(1, 4, ""), "", true},
		{"a tie goes by name", BOTH, OWN RESTART(1, 5, ""), "", false},
		{"the coordinator's older request", BOTH, OWN RESTART(1, 4, ""), "ticdc-1", false},
		{"the local pod is the coordinator", BOTH, OWN RESTART(1, 6, ""), "ticdc-0", true},
		{"an unready coordinator", HEALTHY(0) "," UNREADY(1), OWN RESTART(1, 6, ""), "ticdc-1", true},
		{"two unready pods", UNREADY(0) "," UNREADY(1), OWN RESTART(1, 4, ""), "", false},
		{"a drain that has begun", UNREADY(0) "," HEALTHY(1), OWN RESTART(1, 6, DRAINING), "", true},
		{"a kept pod", BOTH, OWN RESTART(1, 6, "'phase':'Drained'"), "", true},
		{"a request that takes no turns", BOTH, OWN REQUEST_AT(1, 6, "", ""), "", true},
		{"a sick coordinator", BOTH, OWN RESTART(1, 6, SICK), "ticdc-1", true},
		{"a stall in another pod", BOTH, OWN RESTART(1, 6, STALLED("WaitingForTiCDC")), "", false},
		{"a sick pod beside a drain", BOTH, RESTART(0, 5, SICK) "," RESTART(1, 4, DRAINING), "", false},
		{"a sick pod that is to stay", BOTH, RESTART(0, 5, SICK) "," REQUEST_AT(1, 4, "", SICK), "", false},
		{"a dry run", BOTH, OWN REQUEST_AT(1, 4, "'dryRun':true,", ""), "", false},
		{"a finished request", BOTH, OWN RESTART(1, 4, CLOSED), "", false},
		{"another cluster's kept pod", BOTH, OWN RESTART(7, 4, KEPT_IN("app=other")), "", false},
		{"a missing pod", HEALTHY(0), OWN RESTART(1, 4, KEPT_IN("app=ticdc")), "", true},
		{"the same, long ago", HEALTHY(0),
		 OWN RESTART(1, 4, KEPT_IN("app=ticdc") ",'completionTime':'2001-01-01T00:00:00Z'"), "", false},
		{"a terminating pod", HEALTHY(0) "," POD(1, TERMINATING, RUNS, RUNS, READY), RESTART(0, 5, ""), "", true},
		{"the same on a lost node", HEALTHY(0) "," POD(1, TERMINATING, RUNS, RUNS, NODE_LOST), RESTART(0, 5, ""), "",
		 false},
	};
	struct test test;

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		const char *awaited;

		start(&test, rows[i].pods, rows[i].drains);
		(void)td_strlcpy_utf8(test.core.peers.coordinator_pod, TD_NAME_MAX, rows[i].coordinator);
		(void)reconcile_for(&test, 1);
		awaited = td_core_awaited_pod(&test.core);
		if (strcmp(awaited ? awaited : "", rows[i].waits ? "ticdc-1" : "") != 0)
			fail_msg("%s", rows[i].name);
		stop(&test);
	}
}

static void each_unserved_request_loses_its_turn_after_two_minutes(void **state)
{
	struct test test;

	(void)state;
	start(&test, BOTH "," HEALTHY(2), OWN RESTART(1, 3, "") "," RESTART(2, 4, "'phase':'Pending'"));
	assert_string_equal(reconcile_for(&test, 115)->pod_ahead, "ticdc-1");
	assert_string_equal(reconcile_for(&test, 10)->pod_ahead, "ticdc-2");
	assert_string_equal(reconcile_for(&test, 110)->pod_ahead, "ticdc-2");
	assert_string_equal(reconcile_for(&test, 10)->pod_ahead, "");
	stop(&test);
}

static void a_long_wait_for_a_pod_costs_no_turn_and_gets_a_warning(void **state)
{
	struct test test;

	(void)state;
	start(&test, BOTH, OWN RESTART(1, 4, ""));
	test.core.peers = (struct td_peers){.new_pod = "ticdc-2"};
	(void)reconcile_for(&test, 295);
	assert_int_equal(json_array_size(test.cluster.events), 0);
	assert_string_equal(reconcile_for(&test, 100)->pod_ahead, "ticdc-1");
	assert_int_equal(json_array_size(test.cluster.events), 1);
	assert_true(td_json_string_equals(json_array_get(test.cluster.events, 0), "type", "Warning"));
	stop(&test);
}

static void a_queue_that_advances_gets_no_warning(void **state)
{
	struct test test;

	(void)state;
	start(&test, BOTH, OWN RESTART(1, 4, ""));
	test.core.peers = (struct td_peers){.new_pod = "ticdc-2"};
	(void)reconcile_for(&test, 200);
	test.core.peers = (struct td_peers){.new_pod = "ticdc-3"};
	(void)reconcile_for(&test, 200);
	assert_int_equal(json_array_size(test.cluster.events), 0);
	stop(&test);
}

/* The test adds the status. */
#define REPORT_AT(uid, time)                                                                                                \
	"'metadata':{'name':'z','uid':'z','creationTimestamp':'2026-01-01T" time ":00Z'},"                                  \
	"'spec':{'podName':'ticdc-1','podUID':'" uid "'}"

/* In each row, ticdc-1 was kept for a minute, and has just gone. A report ends 20 s later. */
static void a_pod_that_was_scaled_in_is_not_awaited(void **state)
{
	static const struct {
		const char *name, *pods, *report;
		int hold_s, later_s;
		bool waits;
	} rows[] = {
		{"gone before its restart was due", HEALTHY(0), "", 3600, 12, false},
		{"its owner has a moment to replace it", HEALTHY(0), "", 3600, 5, true},
		{"a higher ordinal stays", HEALTHY(0) "," HEALTHY(2), "", 3600, 200, true},
		{"restarted on time", HEALTHY(0), "", 30, 200, true},
		{"its replacement has gone, too", HEALTHY(0), REPORT_AT("later", "10:05"), 30, 32, false},
		{"but only a moment ago", HEALTHY(0), REPORT_AT("later", "10:05"), 30, 25, true},
		{"the pod's own report", HEALTHY(0), REPORT_AT("u-1", "10:05"), 30, 200, true},
		{"an earlier pod's report", HEALTHY(0), REPORT_AT("earlier", "09:00"), 30, 200, true},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		char kept[TD_TIME_TEXT_MAX], gone[TD_TIME_TEXT_MAX], drains[1024];
		char ended[TD_TIME_TEXT_MAX], report[512] = "";
		struct timespec now;
		struct test test;

		assert_int_equal(clock_gettime(CLOCK_REALTIME, &now), 0);
		td_time_format((now.tv_sec - 60) * 1000, kept);
		td_time_format(now.tv_sec * 1000, gone);
		td_time_format((now.tv_sec + 20) * 1000, ended);
		if (rows[i].report[0])
			td_snprintf_utf8(report, sizeof(report), ",{%s,'status':{'phase':'Drained','completionTime':'%s'}}",
					 rows[i].report, ended);
		td_snprintf_utf8(
			drains, sizeof(drains),
			OWN REQUEST_AT(1, 4, "'restartAfterSeconds':%d,",
				       "'phase':'Drained','selector':'app=ticdc','podUID':'u-1',"
				       "'startTime':'2026-01-01T10:01:00Z','keptSince':'%s','completionTime':'%s'") "%s",
			rows[i].hold_s, kept, gone, report);
		start(&test, rows[i].pods, drains);
		if (strcmp(reconcile_for(&test, rows[i].later_s)->pod_away, rows[i].waits ? "ticdc-1" : "") != 0)
			fail_msg("%s", rows[i].name);
		stop(&test);
	}
}

static void a_sick_pod_waits_for_a_terminating_pod_but_not_for_a_kept_pod(void **state)
{
	struct found_records records = {0};
	struct test test;

	(void)state;
	start(&test, BOTH, RESTART(0, 5, SICK) "," RESTART(1, 4, KEPT_IN("app=ticdc")));
	(void)td_strlcpy_utf8(test.core.peers.slot_pod, TD_NAME_MAX, "ticdc-1");
	assert_string_equal(reconcile_for(&test, 1)->pod_away, "ticdc-1");
	give_findings(&test.core, &records, &(struct found){OWN_STALL("default/orders")});
	(void)reconcile_for(&test, 1);
	assert_null(td_core_awaited_pod(&test.core));
	stop(&test);

	start(&test, HEALTHY(0) "," POD(1, TERMINATING, RUNS, RUNS, READY), RESTART(0, 5, SICK));
	give_findings(&test.core, &records, &(struct found){OWN_STALL("default/orders")});
	assert_string_equal(reconcile_for(&test, 1)->pod_away, "ticdc-1");
	stop(&test);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_daemon_finds_the_same_order),
		cmocka_unit_test(each_unserved_request_loses_its_turn_after_two_minutes),
		cmocka_unit_test(a_long_wait_for_a_pod_costs_no_turn_and_gets_a_warning),
		cmocka_unit_test(a_queue_that_advances_gets_no_warning),
		cmocka_unit_test(a_pod_that_was_scaled_in_is_not_awaited),
		cmocka_unit_test(a_sick_pod_waits_for_a_terminating_pod_but_not_for_a_kept_pod),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
