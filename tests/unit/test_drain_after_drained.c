/* What a status says after it has said Drained. The target is a sidecar's own, and its TiCDC has a
 * native drain, and as many tables as the test says. */
#include "drain_cluster.h"
#include "drain_objects.h"
#include "ports.h"

#include "drain/target.h"

#define ADDRESS_MAX 32
#define OPEN_DRAINED "'phase':'Drained','captureID':'old','podUID':'u-0'"
#define OPEN_DRAINING "'phase':'Draining','captureID':'old','podUID':'u-0','tables':'8/18'"
#define METRICS                                                                                                             \
	"ticdc_ddl_exec_running{namespace=\"default\",changefeed=\"a\"} 0\n"                                                \
	"ticdc_dispatchermanager_checkpoint_ts{namespace=\"default\",changefeed=\"a\"} 0\n"                                 \
	"ticdc_dispatcher_event_collector_registered_dispatcher_count 0\n"                                                  \
	"ticdc_dispatchermanager_table_dispatcher_count{namespace=\"default\",changefeed=\"a\"} %d\n"                       \
	"ticdc_owner_ownership_counter 0\n"
#define MAINTAINER "ticdc_changefeed_maintainer_counter{namespace=\"default\",changefeed=\"a\"} 1\n"
#define REFILLED                                                                                                            \
	"Undrained ticdc-0 stops UNDRAINED: it did not exit after its drain, and got new work. When it was last "           \
	"asked, it had "
#define ADVICE                                                                                                              \
	". Check that any start script runs TiCDC with exec, so that SIGTERM reaches it. If that is not the cause, read "   \
	"the kubelet's log on the pod's node"

struct test {
	struct cluster cluster; /* first, because requests find the test by it */
	struct td_target *target;
	struct td_termination termination;
	bool hook_waits;
	bool is_pod_gone;
	bool is_later; /* its version gets a hand-off, and it keeps a maintainer */
	enum td_finality finality;
	int tables;
	const char *capture;
	/* Further ports of the API server. */
	char ticdc_address[ADDRESS_MAX], coordinator_address[ADDRESS_MAX];
	struct evhttp_bound_socket *ticdc_port;
};

static json_t *listed(const char *capture, bool is_owner, const char *address)
{
	return json_pack("{s:s, s:b, s:s}", "id", capture, "is_owner", is_owner, "address", address);
}

static json_t *ticdc_response(const struct test *test, const struct peer_request *request)
{
	const char *version = test->is_later ? "v8.5.9" : "v8.5.8";

	if (strcmp(peer_header(request, "Host"), test->coordinator_address) == 0)
		return json_pack("{s:s, s:b, s:i, s:s}", "id", "coordinator", "is_owner", true, "liveness", TD_ALIVE,
				 "version", version);
	if (strstr(request->uri, "/status"))
		return json_pack("{s:s, s:b, s:i, s:s}", "id", test->capture, "is_owner", false, "liveness",
				 test->is_later ? TD_ALIVE : TD_STOPPING, "version", version);
	if (strstr(request->uri, "/captures/drain"))
		return json_pack("{s:i}", "current_table_count", test->tables);
	return json_pack("[o, o]", listed(test->capture, false, test->cluster.config.ticdc_address),
			 listed("coordinator", true, test->coordinator_address));
}

static void on_request(struct peer *peer, const struct peer_request *request)
{
	struct test *test = peer->test;
	char metrics[1000];

	/* A connection that stayed open would outlive its port. */
	peer_set_header(request, "Connection", "close");
	if (strstr(request->uri, "/namespaces/")) {
		cluster_on_request(peer, request);
	} else if (strcmp(request->uri, "/metrics") == 0) {
		(void)snprintf(metrics, sizeof(metrics), METRICS "%s", test->tables, test->is_later ? MAINTAINER : "");
		peer_set_header(request, "Content-Type", "text/plain");
		peer_reply(request, 200, metrics);
	} else if (strstr(request->body, "ticdc-drain-probe")) {
		peer_set_header(request, "Content-Type", "application/json");
		peer_reply(request, 400, "{\"error_code\":\"CDC:ErrCaptureNotExist\",\"error_msg\":\"no such capture\"}");
	} else {
		peer_set_header(request, "Content-Type", "application/json");
		peer_reply_json(request, strstr(request->uri, "/drain") ? 202 : 200, ticdc_response(test, request));
	}
}

static void reconcile(void *userdata)
{
	struct test *test = userdata;

	if (test->is_pod_gone) {
		td_target_close(test->target, &(struct td_pod){0});
		return;
	}
	td_target_reconcile(test->target, &test->termination, test->hook_waits);
	td_target_sync_status(test->target, test->finality);
}

static struct evhttp_bound_socket *open_port(struct test *test, char ret_address[ADDRESS_MAX])
{
	uint16_t port = reserve_port();
	struct evhttp_bound_socket *socket = evhttp_bind_socket_with_handle(test->cluster.peer.evhttp, "127.0.0.1", port);

	assert_non_null(socket);
	(void)snprintf(ret_address, ADDRESS_MAX, "127.0.0.1:%d", port);
	return socket;
}

/* The capture "old" is empty, unless the caller has set other values. */
static void start(struct test *test, const char *drains)
{
	int64_t now_ms;

	cluster_start(&test->cluster, POD(0, "", RUNS, RUNS, READY), drains, reconcile, test);
	test->cluster.peer.handler = on_request;
	(void)open_port(test, test->coordinator_address);
	test->ticdc_port = open_port(test, test->ticdc_address);
	test->cluster.config.ticdc_address = test->ticdc_address;
	test->cluster.context.process.name = test->ticdc_address;
	test->cluster.context.process.connect_to = test->ticdc_address;
	test->capture = test->capture ? test->capture : "old";
	now_ms = td_loop_now_ms(test->cluster.peer.loop);
	test->termination.since_ms = now_ms;
	test->termination.until_ms = test->termination.deadline_ms = now_ms + 100000;
	test->target = td_target_new(&test->cluster.context, NULL, reconcile, test);
}

static const char *run(struct test *test, int64_t ms)
{
	reconcile(test);
	return cluster_run(&test->cluster, ms);
}

static const char *report_field(const struct test *test, const char *path)
{
	return cluster_field(&test->cluster, REPORT_NAME(0), path);
}

/* Drains a terminating pod, and ends as the release of its hook does. */
static void start_released(struct test *test)
{
	*test = (struct test){.termination.is_terminating = true};
	start(test, "");
	(void)run(test, 10000);
	test->finality = TD_FINAL;
	assert_string_equal(run(test, 10000),
			    "Drained ticdc-0 is empty: it has no changefeeds or tables, and may stop, over; mark Drained; ");
}

static void stop(struct test *test)
{
	td_target_free(test->target);
	cluster_stop(&test->cluster);
}

static void assert_only_drained(const char *writes)
{
	if (strstr(writes, "Pending") || strstr(writes, "Draining") || strstr(writes, "Undrained"))
		fail_msg("%s", writes);
}

static void the_report_of_a_released_pod_follows_its_work_and_stays_closed(void **state)
{
	struct test test;

	(void)state;
	start_released(&test);
	test.tables = 3;
	assert_string_equal(run(&test, 5000), REFILLED "3 tables" ADVICE ", over; mark Undrained; ");
	assert_string_equal(report_field(&test, "status.reason"), "Refilled");
	assert_string_equal(td_json_get_string(json_array_get(test.cluster.events, 2), "type"), "Warning");
	test.tables = 0;
	assert_non_null(strstr(run(&test, 20000), "Drained ticdc-0 is empty: 3 tables were moved to other captures, over"));
	assert_string_equal(report_field(&test, "status.phase"), "Drained");
	stop(&test);
}

static void work_that_returns_after_the_deadline_is_reported(void **state)
{
	struct test test;

	(void)state;
	start_released(&test);
	assert_string_equal(run(&test, 100000), "");
	test.tables = 1;
	assert_string_equal(run(&test, 5000), REFILLED "0 changefeeds and 1 table" ADVICE ", over; mark Undrained; ");
	stop(&test);
}

static void work_that_returns_before_the_report_is_written_is_reported(void **state)
{
	struct test test = {.termination.is_terminating = true};

	(void)state;
	start(&test, "");
	(void)run(&test, 10000);
	test.cluster.api_status = 503;
	test.finality = TD_FINAL;
	(void)run(&test, 1000);
	test.tables = 1;
	(void)run(&test, 5000);
	test.cluster.api_status = 0;
	assert_string_equal(run(&test, 15000), REFILLED "0 changefeeds and 1 table" ADVICE ", over; mark Undrained; ");
	stop(&test);
}

static void a_restarted_sidecar_corrects_its_closed_report_only_for_work(void **state)
{
	struct test test = {.termination.is_terminating = true};

	(void)state;
	start(&test, REPORT(0, CLOSED));
	assert_string_equal(run(&test, 20000), "");
	test.tables = 1;
	assert_string_equal(run(&test, 5000), REFILLED "0 changefeeds and 1 table" ADVICE ", over; mark Undrained; ");
	stop(&test);
}

static void a_new_process_in_a_refilled_pod_has_an_ordinary_drain(void **state)
{
	struct test test;

	(void)state;
	start_released(&test);
	test.tables = 3;
	(void)run(&test, 5000);
	test.capture = "new";
	test.finality = TD_IN_PROGRESS;
	(void)run(&test, 10000);
	assert_string_equal(report_field(&test, "status.reason"), "MovingTables");
	stop(&test);
}

/* An operator has emptied the pod before it deletes it, so the drain is faster than the kubelet. */
static void a_late_hook_does_not_take_drained_back(void **state)
{
	static const int64_t delays_ms[] = {10000, 200000}; /* before and after the deadline */

	(void)state;
	for (size_t i = 0; i < COUNT(delays_ms); i++) {
		struct test test = {.termination.is_terminating = true};

		start(&test, "");
		(void)run(&test, delays_ms[i]);
		assert_string_equal(report_field(&test, "status.phase"), "Drained");
		test.hook_waits = true;
		assert_only_drained(run(&test, 20000));
		stop(&test);
	}
}

static void a_restarted_sidecar_takes_drained_back_only_for_work_or_a_new_process(void **state)
{
	struct test test = {.termination.is_terminating = true};

	(void)state;
	start(&test, REPORT(0, OPEN_DRAINED));
	assert_only_drained(run(&test, 20000));
	test.tables = 3;
	(void)run(&test, 5000);
	assert_string_equal(report_field(&test, "status.phase"), "Draining");
	stop(&test);

	test = (struct test){.termination.is_terminating = true, .capture = "new"};
	start(&test, REPORT(0, OPEN_DRAINED));
	assert_non_null(strstr(run(&test, 20000), "Draining"));
	stop(&test);

	test = (struct test){0};
	start(&test, REQUEST(0, "", OPEN_DRAINED));
	assert_only_drained(run(&test, 20000));
	stop(&test);
}

/* The daemon cannot read TiCDC, and learns of a newer report only by the conflict of its last write. */
static void a_last_status_follows_the_proof_of_a_newer_report(void **state)
{
	static const struct {
		const char *cached, *newer, *phase;
	} cases[] = {
		{REPORT(0, OPEN_DRAINED), REPORT(0, OPEN_DRAINING), "Undrained"},
		{REPORT(0, OPEN_DRAINING), REPORT(0, OPEN_DRAINED), "Drained"},
	};

	(void)state;
	for (size_t i = 0; i < COUNT(cases); i++) {
		struct test test = {.termination.is_terminating = true};

		start(&test, cases[i].cached);
		evhttp_del_accept_socket(test.cluster.peer.evhttp, test.ticdc_port);
		(void)run(&test, 200000);
		cluster_put(&test.cluster, test.cluster.drains, cases[i].newer);
		test.finality = TD_FINAL;
		assert_non_null(strstr(run(&test, 10000), ", over"));
		assert_string_equal(report_field(&test, "status.phase"), cases[i].phase);
		stop(&test);
	}
}

/* A drained capture's status is polled less often than its metrics, so the metrics usually meet the
 * closed port first. */
static void a_drained_pod_that_closes_its_port_was_checked_until_its_end(void **state)
{
	(void)state;
	for (int64_t open_ms = 10000; open_ms < 20000; open_ms += 1000) {
		struct test test = {.termination.is_terminating = true};

		start(&test, "");
		(void)run(&test, open_ms);
		evhttp_del_accept_socket(test.cluster.peer.evhttp, test.ticdc_port);
		(void)run(&test, 9000);
		test.is_pod_gone = true;
		assert_non_null(strstr(run(&test, 1000), "and may stop, over"));
		stop(&test);
	}
}

static void a_hand_off_is_no_alarm_until_a_table_returns(void **state)
{
	struct test test = {.termination.is_terminating = true, .hook_waits = true, .is_later = true};

	(void)state;
	start(&test, "");
	while (strcmp(report_field(&test, "status.phase"), "HandedOff") != 0 &&
	       td_loop_now_ms(test.cluster.peer.loop) < test.termination.deadline_ms)
		(void)run(&test, 100);
	test.hook_waits = false;
	test.finality = TD_FINAL;
	assert_non_null(strstr(run(&test, 20000), "over; mark HandedOff; "));
	assert_string_equal(td_json_get_string(json_array_get(test.cluster.events, 1), "type"), "Normal");
	assert_string_equal(td_json_get_string(json_array_get(test.cluster.events, 1), "reason"), "HandedOff");
	test.tables = 1;
	(void)run(&test, 5000);
	assert_string_equal(report_field(&test, "status.phase"), "Undrained");
	assert_string_equal(report_field(&test, "status.reason"), "Refilled");
	assert_non_null(strstr(report_field(&test, "status.message"), "TiCDC's balancer returned tables"));
	stop(&test);
}

static void a_restarted_sidecar_takes_handed_off_back_only_for_a_table(void **state)
{
	struct test test = {.termination.is_terminating = true, .is_later = true};

	(void)state;
	start(&test, REPORT(0, "'phase':'HandedOff','captureID':'old','podUID':'u-0'"));
	assert_only_drained(run(&test, 20000));
	assert_string_equal(report_field(&test, "status.phase"), "HandedOff");
	test.tables = 1;
	(void)run(&test, 5000);
	assert_string_equal(report_field(&test, "status.phase"), "Undrained");
	stop(&test);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_report_of_a_released_pod_follows_its_work_and_stays_closed),
		cmocka_unit_test(work_that_returns_after_the_deadline_is_reported),
		cmocka_unit_test(work_that_returns_before_the_report_is_written_is_reported),
		cmocka_unit_test(a_restarted_sidecar_corrects_its_closed_report_only_for_work),
		cmocka_unit_test(a_new_process_in_a_refilled_pod_has_an_ordinary_drain),
		cmocka_unit_test(a_late_hook_does_not_take_drained_back),
		cmocka_unit_test(a_restarted_sidecar_takes_drained_back_only_for_work_or_a_new_process),
		cmocka_unit_test(a_last_status_follows_the_proof_of_a_newer_report),
		cmocka_unit_test(a_drained_pod_that_closes_its_port_was_checked_until_its_end),
		cmocka_unit_test(a_hand_off_is_no_alarm_until_a_table_returns),
		cmocka_unit_test(a_restarted_sidecar_takes_handed_off_back_only_for_a_table),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
