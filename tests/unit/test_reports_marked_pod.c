/* The Warning about a drained pod that stays. The plugin needs one that is about the running TiCDC, and has not expired. */
#include "base_test.h"
#include "kube_peer.h"

#include "base/json.h"
#include "base/text.h"
#include "core/core_state.h"
#include "reports/marked_pod.h"

struct test {
	struct peer peer;
	struct td_context context;
	struct td_core core;
	int64_t warned_ms;
	int events;
	char last_name[TD_NAME_MAX];
};

static void on_request(struct peer *peer, const struct peer_request *request)
{
	struct test *test = peer->test;
	json_t *event = json_loads(request->body, 0, NULL);

	assert_string_equal(td_json_get_string(event, "reason"), "DrainedPodStillRuns");
	(void)td_strlcpy_utf8(test->last_name, sizeof(test->last_name), td_json_get_string(event, "metadata.name"));
	test->events++;
	peer_reply(request, 201, "{}");
	json_decref(event);
}

static void start(struct test *test)
{
	static const struct td_config config = {.pod_name = (char *)"ticdc-1"};

	peer_start(&test->peer, on_request, test);
	test->context = (struct td_context){.config = &config,
					    .loop = test->peer.loop,
					    .kube = test->peer.client,
					    .events = peer_event_sender(&test->peer),
					    .namespace_ = "ns",
					    .pod_name = "ticdc-1",
					    .pod_uid = "uid"};
	test->core = (struct td_core){.state = TD_STATE_TIMED_OUT,
				      .desired.requested = true,
				      .status = {.id = "first", .liveness = TD_DRAINING},
				      .last.responded_ms = 1};
}

static void reconcile_for(struct test *test, int seconds)
{
	for (int i = 0; i < seconds; i++) {
		td_marked_pod_warn(&test->context, &test->core, &test->warned_ms);
		peer_run_for(&test->peer, 1000);
	}
}

static void the_same_warning_is_sent_every_minute(void **state)
{
	struct test test = {0};
	char first_name[TD_NAME_MAX];

	(void)state;
	start(&test);
	reconcile_for(&test, 50);
	assert_int_equal(test.events, 1);
	memcpy(first_name, test.last_name, sizeof(first_name));
	reconcile_for(&test, 20);
	assert_int_equal(test.events, 2);
	assert_string_equal(test.last_name, first_name);
	peer_stop(&test.peer);
}

static void a_restarted_ticdc_gets_its_own_warning(void **state)
{
	struct test test = {0};
	char first_name[TD_NAME_MAX];

	(void)state;
	start(&test);
	reconcile_for(&test, 1);
	memcpy(first_name, test.last_name, sizeof(first_name));
	(void)td_strlcpy_utf8(test.core.status.id, sizeof(test.core.status.id), "second");
	reconcile_for(&test, 70);
	assert_string_not_equal(test.last_name, first_name);
	peer_stop(&test.peer);
}

/* Returns the number of Warnings in the first seconds after a drain. */
static int early_warnings(bool is_requested, int64_t proven_ms)
{
	struct test test = {0};

	start(&test);
	test.core.state = TD_STATE_DRAINED;
	test.core.desired.requested = is_requested;
	test.core.proof.proven_ms = proven_ms;
	reconcile_for(&test, 2);
	peer_stop(&test.peer);
	return test.events;
}

static void only_a_deleted_request_brings_the_warning_forward(void **state)
{
	(void)state;
	assert_int_equal(early_warnings(true, 1), 0);
	assert_int_equal(early_warnings(false, 0), 0); /* an operator has drained the pod */
	assert_int_equal(early_warnings(false, 1), 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_same_warning_is_sent_every_minute),
		cmocka_unit_test(a_restarted_ticdc_gets_its_own_warning),
		cmocka_unit_test(only_a_deleted_request_brings_the_warning_forward),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
