/* The end of the sidecars' token after a removal, against an API server that counts deletions. */
#include "base_test.h"
#include "kube_peer.h"

#include "controller/token_deleter.h"

struct test {
	struct peer peer;
	/* The API server's response to a deletion of the token. */
	int response;
	int deletions;
	int warnings;

	struct td_stored_status cached;
	struct td_kube_object object;
	struct td_context context;
	struct td_queue queue;
	struct td_token_deleter deleter;
	struct td_snapshot snapshot;
	struct td_plan plan;
};

static void on_request(struct peer *peer, const struct peer_request *request)
{
	struct test *test = peer->test;

	if (strstr(request->uri, "/events")) {
		test->warnings += strstr(request->body, "TokenNotDeleted") != NULL;
		peer_reply_json(request, 201, json_object());
		return;
	}
	assert_string_equal(request->method, "DELETE");
	assert_string_equal(request->uri, "/api/v1/namespaces/ns/secrets/drain-token");
	test->deletions++;
	if (test->response == 200)
		peer_reply_json(request, 200, json_object());
	else
		peer_refuse(request, test->response, "Refused", "refused");
}

static void reconcile(struct td_clock *clock, void *userdata)
{
	struct test *test = userdata;
	const struct td_status_report report = {.snapshot = &test->snapshot, .plan = &test->plan};

	td_token_deleter_run(&test->deleter, &test->object, &report, clock);
}

/* The removal has finished, unless the test changes that before it runs. */
static void start(struct test *test, int response)
{
	static const struct td_config config = {.pod_name = (char *)"controller"};

	test->response = response;
	test->cached.template = (struct td_sidecartemplate){.generation = 2, .token = "drain-token"};
	test->object = (struct td_kube_object){.name = "drain", .uid = "u", .value = &test->cached};
	peer_start(&test->peer, on_request, test);
	test->context = (struct td_context){.config = &config,
					    .loop = test->peer.loop,
					    .kube = test->peer.client,
					    .events = peer_event_sender(&test->peer),
					    .namespace_ = "ns"};
	td_queue_init(&test->queue, &test->context, reconcile, test);
	test->deleter.queue = &test->queue;
	test->snapshot = (struct td_snapshot){.mode = TD_ROLLOUT_REMOVE};
	test->plan.situation = TD_SITUATION_COMPLETE;
}

static void run(struct test *test, int64_t span_ms)
{
	td_queue_add(&test->queue);
	peer_run_for(&test->peer, span_ms);
}

static void stop(struct test *test)
{
	KEEP_UNTIL_EXIT(test->queue);
	peer_stop(&test->peer);
}

static void a_finished_removal_deletes_the_token_once_when_helm_has_seen_its_status(void **)
{
	static const int responses[] = {200, 404};

	for (size_t i = 0; i < sizeof(responses) / sizeof(responses[0]); i++) {
		struct test test = {0};

		start(&test, responses[i]);
		run(&test, 100);
		assert_int_equal(test.deletions, 0);
		peer_run_for(&test.peer, 200);
		assert_int_equal(test.deletions, 1);
		run(&test, 120000);
		assert_int_equal(test.deletions, 1);
		assert_int_equal(test.warnings, 0);

		test.cached.template.generation += 2;
		run(&test, 1000);
		assert_int_equal(test.deletions, 2);
		stop(&test);
	}
}

static void the_token_stays_while_a_sidecar_may_need_it(void **)
{
	static const struct {
		enum td_rollout_mode mode;
		enum td_situation situation;
	} cases[] = {
		{TD_ROLLOUT_ALL_PODS, TD_SITUATION_COMPLETE},
		{TD_ROLLOUT_LOOK, TD_SITUATION_LOOKING},
		{TD_ROLLOUT_REMOVE, TD_SITUATION_POD_TERMINATING},
		{TD_ROLLOUT_REMOVE, TD_SITUATION_NOT_REMOVED},
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct test test = {0};

		start(&test, 200);
		test.snapshot.mode = cases[i].mode;
		test.plan.situation = cases[i].situation;
		run(&test, 1000);
		assert_int_equal(test.deletions, 0);
		stop(&test);
	}
}

static void a_refused_deletion_warns_once_and_is_repeated(void **)
{
	struct test test = {0};

	start(&test, 403);
	run(&test, 10000);
	assert_in_range(test.deletions, 2, 5);
	assert_int_equal(test.warnings, 1);

	test.response = 200;
	run(&test, 60000);
	assert_true(test.deleter.is_deleted);
	stop(&test);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_finished_removal_deletes_the_token_once_when_helm_has_seen_its_status),
		cmocka_unit_test(the_token_stays_while_a_sidecar_may_need_it),
		cmocka_unit_test(a_refused_deletion_warns_once_and_is_repeated),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
