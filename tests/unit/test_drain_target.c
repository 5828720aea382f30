/* What a sidecar's own target wants and writes. Its TiCDC says at most who it is. */
#include "drain_cluster.h"
#include "drain_objects.h"

#include "base/date.h"
#include "core/facts.h"
#include "drain/target.h"

#include <time.h>

struct test {
	struct cluster cluster;
	struct td_target *target;
	struct td_termination ending;
	enum td_finality finality;
};

static void reconcile(void *userdata)
{
	struct test *test = userdata;

	td_target_reconcile(test->target, &test->ending, test->ending.is_terminating);
	td_target_sync_status(test->target, test->finality);
}

/* The target starts with filled caches, and its pod begins to terminate then. */
static void start(struct test *test, const char *pod, const char *drains, const char *capture, bool is_terminating)
{
	int64_t now_ms;

	*test = (struct test){0};
	cluster_start(&test->cluster, pod, drains, reconcile, test);
	test->cluster.capture = capture;
	test->target = td_target_new(&test->cluster.context, NULL, reconcile, test);
	(void)cluster_run(&test->cluster, 100);
	now_ms = td_loop_now_ms(test->cluster.peer.loop);
	if (is_terminating)
		test->ending = (struct td_termination){.is_terminating = true,
						       .since_ms = now_ms,
						       .deadline_ms = now_ms + 600000,
						       .until_ms = now_ms + 600000};
	reconcile(test);
}

static void stop(struct test *test)
{
	td_target_free(test->target);
	cluster_stop(&test->cluster);
}

static void a_closed_report_counts_only_for_its_process(void **state)
{
	static const struct {
		const char *report, *capture;
		const char *phase, *reported_capture, *tables;
	} cases[] = {
		{REPORT(0, CLOSED), "old", "Drained", "old", "9/9"},
		{REPORT(0, CLOSED), NULL, "Drained", "old", "9/9"},
		{REPORT(0, CLOSED), "new", "Pending", "new", ""},
		{REPORT(0, CLOSED_BEFORE_A_RESTART), NULL, "Pending", "", ""},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct test test;

		start(&test, POD(0, TERMINATING, RUNS, RUNS, READY), cases[i].report, cases[i].capture, true);
		(void)cluster_run(&test.cluster, 3000);
		assert_string_equal(cluster_field(&test.cluster, REPORT_NAME(0), "status.phase"), cases[i].phase);
		assert_string_equal(cluster_field(&test.cluster, REPORT_NAME(0), "status.captureID"),
				    cases[i].reported_capture);
		assert_string_equal(cluster_field(&test.cluster, REPORT_NAME(0), "status.tables"), cases[i].tables);
		stop(&test);
	}
}

static void a_final_status_stays_while_ticdc_shuts_down(void **state)
{
	struct test test;

	(void)state;
	start(&test, "", "", NULL, true);
	test.finality = TD_FINAL;
	reconcile(&test);
	assert_non_null(strstr(cluster_run(&test.cluster, 100), ", over; mark "));
	assert_string_equal(cluster_run(&test.cluster, 60000), "");
	assert_int_equal(td_target_flush_state(test.target), TD_FLUSH_DONE);
	stop(&test);
}

/* Housekeeping can delete a closed report while its pod still stops. The sidecar then creates it anew. */
static void a_report_without_a_status_withdraws_no_proof(void **state)
{
	struct test test;

	(void)state;
	start(&test, POD(0, TERMINATING, RUNS, RUNS, READY), REPORT(0, CLOSED), NULL, true);
	test.finality = TD_FINAL;
	reconcile(&test);
	cluster_put(&test.cluster, test.cluster.drains, NEW_REPORT(0));
	td_informer_relist(test.cluster.context.drains);
	(void)cluster_run(&test.cluster, 3000);
	assert_string_equal(cluster_field(&test.cluster, REPORT_NAME(0), "status.phase"), "Drained");
	stop(&test);
}

/* A TiCDC that does not respond is given up after 30 s, but not while a helper empties it. */
static void a_sidecar_that_gets_help_waits_and_writes_nothing(void **state)
{
	struct test test;

	(void)state;
	start(&test, "", REPORT(0, HELPED_BY("ticdc-2")), NULL, true);
	assert_string_equal(cluster_run(&test.cluster, 60000), "");
	assert_false(td_state_is_terminal(td_target_core(test.target)->state));
	stop(&test);
	start(&test, "", REPORT(0, ""), NULL, true);
	(void)cluster_run(&test.cluster, 40000);
	assert_int_equal(td_target_core(test.target)->state, TD_STATE_UNRESPONSIVE);
	stop(&test);
}

static void a_sidecar_calls_for_help_once(void **state)
{
	static const char *const objects[] = {"", REQUEST(0, "", "")};

	(void)state;
	for (size_t i = 0; i < COUNT(objects); i++) {
		struct test test;

		start(&test, "", objects[i], NULL, i == 0);
		assert_non_null(strstr(cluster_run(&test.cluster, 7000), "its TiCDC gives no usable response"));
		assert_string_equal(cluster_run(&test.cluster, 15000), "");
		(void)cluster_run(&test.cluster, 20000);
		test.finality = i == 0 ? TD_FINAL : TD_IN_PROGRESS;
		reconcile(&test);
		(void)cluster_run(&test.cluster, 100);
		assert_string_equal(cluster_field(&test.cluster, i == 0 ? REPORT_NAME(0) : "r", "status.reason"),
				    "NoAnswer");
		stop(&test);
	}
}

static void the_time_of_a_request_goes_on_after_a_restart_of_the_sidecar(void **state)
{
	static const struct {
		int64_t ago_ms, left_ms;
	} cases[] = {{60000, 40000}, {200000, 10000}};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		char began[TD_TIME_TEXT_MAX], request[400];
		struct timespec now;
		struct test test;

		assert_return_code(clock_gettime(CLOCK_REALTIME, &now), errno);
		td_time_format((int64_t)now.tv_sec * 1000 - cases[i].ago_ms, began);
		(void)snprintf(request, sizeof(request),
			       REQUEST(0, "'timeoutSeconds':100,", DRAINING ",'podUID':'u-0','startTime':'%s'"), began);
		start(&test, "", request, NULL, false);
		assert_in_range(td_target_core(test.target)->desired.deadline_ms - td_loop_now_ms(test.cluster.peer.loop),
				cases[i].left_ms - 2000, cases[i].left_ms);
		stop(&test);
	}
}

#define TICDC(state) POD(0, TERMINATING, "'restartCount':0,'state':{" state "}", RUNS, READY)
#define RESTARTS(at) TICDC("'waiting':{}},'lastState':{'terminated':{'finishedAt':'2026-01-01T" at "Z'}")
#define ENDED(at) TICDC("'terminated':{'finishedAt':'2026-01-01T" at "Z'}")

static void whether_ticdc_runs_is_told_by_the_kubelet_and_by_its_hook(void **state)
{
	static const struct {
		const char *pod;
		bool is_alone, is_down, has_ended; /* the sidecar's hook waits without TiCDC's */
	} cases[] = {
		{TICDC("'running':{}"), false, false, false},
		{TICDC("'running':{}"), true, true, true}, /* the kubelet says nothing new of a pod that stops */
		{TICDC("'waiting':{}"), false, true, false},
		{TICDC("'waiting':{}"), true, true, false},
		{ENDED("09:59:58"), false, true, false}, /* before the pod was deleted */
		{ENDED("10:00:05"), false, true, true},
		{RESTARTS("09:59:58"), false, true, false},
		{RESTARTS("10:00:05"), false, true, true},
		{"", true, true, true}, /* the pod was never seen, so only the hook of a running TiCDC has shown its end */
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		const struct td_desired *goal;
		struct test test;

		start(&test, cases[i].pod, "", NULL, true);
		test.ending.hooks_run_ms = test.ending.since_ms;
		test.ending.sidecar_hook_alone_ms =
			cases[i].is_alone ? td_loop_now_ms(test.cluster.peer.loop) - TD_HOOK_ALONE_MS : 0;
		reconcile(&test);
		goal = &td_target_core(test.target)->desired;
		if (goal->is_down != cases[i].is_down || goal->has_ended != cases[i].has_ended)
			fail_msg("case %zu: is_down %d, has_ended %d", i, goal->is_down, goal->has_ended);
		stop(&test);
	}
}

#define FOR_OLD_CAPTURE(spec, phase)                                                                                        \
	"{'metadata':{'name':'r','uid':'r'},'spec':{" spec "'captureID':'old'},'status':{'phase':'" phase                   \
	"','podUID':'u-0'}}"

static void a_request_ends_with_its_process(void **state)
{
	static const struct {
		const char *request, *phase;
	} cases[] = {
		{FOR_OLD_CAPTURE("", "Draining"), "Undrained"},
		{FOR_OLD_CAPTURE("", "Drained"), "Drained"},
		{FOR_OLD_CAPTURE("'dryRun':true,", "Pending"), "Failed"},
		{REQUEST(0, "", "'phase':'Drained','podUID':'u-0','captureID':'old'"), "Drained"},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct test test;

		start(&test, "", cases[i].request, "new", false);
		(void)cluster_run(&test.cluster, 5000);
		assert_string_equal(cluster_field(&test.cluster, "r", "status.phase"), cases[i].phase);
		assert_string_equal(cluster_field(&test.cluster, "r", "status.reason"), "CaptureGone");
		assert_false(td_target_core(test.target)->desired.requested);
		stop(&test);
	}
}

/* Not for a pod whose port is wrong. */
static void a_pod_whose_ticdc_does_not_run_is_called_so(void **state)
{
	static const struct {
		const char *request, *message;
	} cases[] = {
		{REQUEST(0, "'dryRun':true,", ""),
		 "the dry run for ticdc-0 failed: its TiCDC does not run. To see why: kubectl -n ns describe pod ticdc-0"},
		{REQUEST(0, "", ""),
		 "ticdc-0 was NOT drained: its TiCDC does not run. To see why: kubectl -n ns describe pod ticdc-0"},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct test test;

		start(&test, POD(0, "", "'state':{'waiting':{}}", RUNS, NOT_READY), cases[i].request, NULL, false);
		(void)cluster_run(&test.cluster, 40000);
		assert_string_equal(cluster_field(&test.cluster, "r", "status.message"), cases[i].message);
		assert_string_equal(cluster_field(&test.cluster, "r", "status.reason"), "NotRunning");
		stop(&test);
	}
}

/* The pod may get work again, and a request cannot be reopened. */
static void a_provisional_result_does_not_close_a_request(void **state)
{
	struct test test;

	(void)state;
	start(&test, "", REQUEST(0, "", ""), NULL, true);
	test.finality = TD_PROVISIONAL;
	(void)cluster_run(&test.cluster, 3000);
	assert_string_equal(cluster_field(&test.cluster, "r", "status.completionTime"), "");
	test.finality = TD_FINAL;
	(void)cluster_run(&test.cluster, 3000);
	assert_string_not_equal(cluster_field(&test.cluster, "r", "status.completionTime"), "");
	stop(&test);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_closed_report_counts_only_for_its_process),
		cmocka_unit_test(a_final_status_stays_while_ticdc_shuts_down),
		cmocka_unit_test(a_report_without_a_status_withdraws_no_proof),
		cmocka_unit_test(a_sidecar_that_gets_help_waits_and_writes_nothing),
		cmocka_unit_test(a_sidecar_calls_for_help_once),
		cmocka_unit_test(the_time_of_a_request_goes_on_after_a_restart_of_the_sidecar),
		cmocka_unit_test(whether_ticdc_runs_is_told_by_the_kubelet_and_by_its_hook),
		cmocka_unit_test(a_request_ends_with_its_process),
		cmocka_unit_test(a_pod_whose_ticdc_does_not_run_is_called_so),
		cmocka_unit_test(a_provisional_result_does_not_close_a_request),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
