/* What the cached pods and reports say about a resume: whether a pod stops, and whether all clusters have been heard. */
#include "base_test.h"
#include "informers.h"
#include "kube_peer.h"

#include "autopause/overview.h"
#include "view/relay.h"
#include "autopause/removals.h"
#include "base/date.h"

struct test {
	struct peer peer;
	struct informers informers;
	struct td_config config;
	struct td_context context;
	bool has_report;
};

static json_t *new_metadata(const char *name)
{
	return json_pack("{s:s, s:s, s:s, s:s}", "name", name, "namespace", "ns", "uid", name, "resourceVersion", "1");
}

static json_t *new_pod(const char *name)
{
	return json_pack("{s:o, s:{s:i}, s:{s:s, s:s}}", "metadata", new_metadata(name), "spec",
			 "terminationGracePeriodSeconds", 600, "status", "phase", "Running", "podIP", "127.0.0.1");
}

static json_t *new_report(const char *pod, int64_t wall_ms)
{
	char name[TD_NAME_MAX], began[TD_TIME_TEXT_MAX];

	td_drainrequest_report_name(pod, pod, name);
	td_time_format(wall_ms, began);
	return json_pack("{s:o, s:{s:s, s:s}, s:{s:s, s:s}}", "metadata", new_metadata(name), "spec", "podName", pod,
			 "podUID", pod, "status", "phase", "Draining", "startTime", began);
}

static void on_request(struct peer *peer, const struct peer_request *request)
{
	const struct test *test = peer->test;
	json_t *items;

	if (strstr(request->uri, "watch=1")) {
		peer_stream_begin(peer, request);
		return;
	}
	if (strstr(request->uri, "/pods"))
		items = json_pack("[o, o]", new_pod("ours-0"), new_pod("theirs-0"));
	else if (test->has_report)
		items = json_pack("[o]", new_report("ours-0", td_loop_wall_ms(peer->loop)));
	else
		items = json_array();
	peer_reply_json(request, 200, json_pack("{s:{s:s}, s:o}", "metadata", "resourceVersion", "1", "items", items));
}

static void start(struct test *test)
{
	peer_start(&test->peer, on_request, test);
	test->context = (struct td_context){
		.config = &test->config, .loop = test->peer.loop, .kube = test->peer.client, .namespace_ = "ns"};
	informers_start(&test->informers, &test->context, (struct td_informer_options){0});
	peer_run_for(&test->peer, 1000);
	assert_int_equal(td_pod_overview_take(&test->context).count, 2);
}

static void stop(struct test *test)
{
	informers_stop(&test->informers);
	peer_stop(&test->peer);
}

static void a_report_shows_a_pod_that_stops_without_a_deletion(void **state)
{
	(void)state;
	for (int reports = 0; reports < 2; reports++) {
		struct test test = {.has_report = reports};

		start(&test);
		assert_int_equal(td_pod_overview_take(&test.context).has_terminating, test.has_report);
		stop(&test);
	}
}

static void each_workload_must_deny_a_changefeed(void **state)
{
	struct test test = {0};
	struct td_removals removals = {.context = &test.context};
	const char *unheard;

	(void)state;
	start(&test);
	td_removals_add_denial(&removals, "theirs-0");
	unheard = td_removals_find_unheard_pod(&removals, "ours-x7k2p");
	assert_non_null(unheard);
	assert_string_equal(unheard, "ours-0");
	td_removals_add_denial(&removals, "ours-0");
	assert_null(td_removals_find_unheard_pod(&removals, "ours-x7k2p"));
	td_removals_end_visit(&removals);
	stop(&test);
}

static void a_relay_does_not_ask_its_own_pod_twice_in_a_row(void **state)
{
	static const char *const pods[] = {"ours-0", "theirs-0", "ours-0", "theirs-0"};
	struct test test = {0};
	struct td_relay relay = {0};

	(void)state;
	start(&test);
	test.config = (struct td_config){.pod_ip = "", .ticdc_address = "", .ticdc_ca = "", .ticdc_server_name = ""};
	test.context.pod_name = "ours-0";
	for (size_t i = 0; i < COUNT(pods); i++) {
		(void)td_relay_pick(&relay, &test.context);
		assert_string_equal(relay.pod, pods[i]);
		td_relay_advance(&relay);
	}
	stop(&test);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_report_shows_a_pod_that_stops_without_a_deletion),
		cmocka_unit_test(each_workload_must_deny_a_changefeed),
		cmocka_unit_test(a_relay_does_not_ask_its_own_pod_twice_in_a_row),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
