/* The rate limit, against a reconcile that sends whenever it can; and lists that are streamed. */
#include "base_test.h"
#include "kube_peer.h"

#include "api/pod.h"
#include "controller/queue/queue.h"

struct test {
	struct peer peer;
	struct td_context context;
	struct td_queue queue;
	struct td_queue_call call;
	const char *body;
	bool sends_for_ever;
	unsigned responses;
	unsigned observations;
	unsigned items;
	enum td_error_code code;
};

static void on_request(struct peer *peer, const struct peer_request *request)
{
	peer_reply(request, 200, ((struct test *)peer->test)->body);
}

static void on_item(json_t *item, void *userdata)
{
	assert_true(json_is_object(item));
	((struct test *)userdata)->items++;
}

static void on_response(json_t *object, const struct td_error *err, void *userdata)
{
	struct test *test = userdata;

	assert_null(object);
	test->responses++;
	test->code = err->code;
}

static void reconcile(struct td_clock *clock, void *userdata)
{
	const struct td_kube_request request = {.verb = TD_KUBE_LIST, .resource = &td_pods};
	struct test *test = userdata;

	(void)clock;
	assert_in_range(test->responses, 0, 1000);
	if (!td_queue_is_busy(&test->call) && (test->sends_for_ever || test->responses == 0))
		td_queue_list(&test->queue, &test->call, &request, on_item, on_response, test);
}

static void observe(struct td_clock *clock, void *userdata)
{
	(void)clock;
	((struct test *)userdata)->observations++;
}

static void run(struct test *test, int64_t ms)
{
	peer_start(&test->peer, on_request, test);
	test->context = (struct td_context){.loop = test->peer.loop, .kube = test->peer.client};
	td_queue_init(&test->queue, &test->context, reconcile, test);
	test->queue.observe = observe;
	td_queue_add(&test->queue);
	peer_run_for(&test->peer, ms);
	td_queue_cancel(&test->call);
	KEEP_UNTIL_EXIT(test->queue);
	peer_stop(&test->peer);
}

static void a_loop_sends_a_burst_and_then_two_requests_a_second(void **state)
{
	struct test test = {.body = "{\"items\":[]}", .sends_for_ever = true};

	(void)state;
	run(&test, 61000);
	assert_in_range(test.responses, 60 + 100, 60 + 122);
}

static void an_event_is_observed_while_its_reconcile_is_postponed(void **state)
{
	struct test test = {.body = "{\"items\":[]}", .sends_for_ever = true};

	(void)state;
	run(&test, 5000);
	assert_int_equal(test.responses, 60);
	assert_int_equal(test.observations, 1);
}

static void only_a_complete_list_succeeds(void **state)
{
	static const struct {
		const char *body;
		unsigned items;
		bool succeeds;
	} cases[] = {
		{"{\"items\":[{},{\"a\":1}],\"metadata\":{}}", 2, true},
		{"{\"items\":null}", 0, true},
		{"{\"items\":[{},{\"a\"", 1, false},
		{"{\"kind\":\"Status\"}", 0, false},
		{"<html>", 0, false},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct test test = {.body = cases[i].body};

		run(&test, 1000);
		assert_int_equal(test.responses, 1);
		assert_int_equal(test.items, cases[i].items);
		assert_int_equal(test.code == TD_OK, cases[i].succeeds);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_loop_sends_a_burst_and_then_two_requests_a_second),
		cmocka_unit_test(an_event_is_observed_while_its_reconcile_is_postponed),
		cmocka_unit_test(only_a_complete_list_succeeds),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
