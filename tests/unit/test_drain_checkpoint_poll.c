/* The sink probe and the standstill probe on one poll, against a scripted TiCDC. The capture's pod is terminating, and
 * holds a table of a Kafka changefeed whose checkpoint is old and stands still. */
#include "ticdc_peer.h"

#include "base/text.h"
#include "drain/sink_probe.h"
#include "drain/standstill_probe.h"

#define LIST_REQUEST "GET /api/v2/changefeeds?"
#define LIST(state) "{'items':[{'id':'orders','state':'" state "','checkpoint_tso':262144000}]}"
#define NO_RESPONSE 0

struct test {
	struct peer *peer;
	struct td_context context;
	struct td_core core;
	struct td_checkpoint_poll poll;
	struct td_standstill_probe standstill;
	struct td_sink_probe *sinks;
	int finished_rounds;
	/* The list of changefeeds, and the details of "orders". */
	struct rule rules[3];
};

static void on_round(const char *changefeed, void *userdata)
{
	struct test *test = userdata;

	(void)td_strlcpy_utf8(test->peer->got, sizeof(test->peer->got), changefeed);
	test->finished_rounds++;
}

static void start_test(struct test *test, struct peer *peer)
{
	*test = (struct test){
		.peer = peer,
		.context = {.loop = peer->loop, .ticdc = peer->client, .process.name = peer->address},
		.core = {.state = TD_STATE_MOVING, .desired.pod_terminating = true},
		.poll.context = &test->context,
		.standstill.poll = &test->poll,
		.rules = {{LIST_REQUEST "*", 200, JSON, LIST("normal")},
			  {"GET /api/v2/changefeeds/orders?*", 200, JSON, "{'sink_uri':'kafka://broker/topic'}"}},
	};
	test->core.entered_ms = td_loop_now_ms(peer->loop) - 5000;
	test->sinks = td_sink_probe_new(&test->poll, on_round, test);
	peer->rules = test->rules;
}

static void stop_test(struct test *test)
{
	td_sink_probe_free(test->sinks);
	td_standstill_probe_done(&test->standstill);
	td_checkpoint_poll_done(&test->poll);
}

static void stop_loop(void *loop)
{
	td_loop_stop(loop);
}

/* Gives the standstill probe a read of the metrics each second. */
static void observe_for(struct test *test, int seconds)
{
	static const char *const names[] = {"default/orders"};
	static const struct td_dispatcher_counts tables = {.all = 1};
	const struct td_capture_load load = {.is_classic = true,
					     .counts.dispatchers = 1,
					     .changefeeds[TD_WORK_DISPATCHERS] = names,
					     .changefeed_counts[TD_WORK_DISPATCHERS] = 1,
					     .dispatchers = &tables};
	struct td_timer *timer = td_timer_new(test->peer->loop, stop_loop, test->peer->loop);

	for (int i = 0; i < seconds; i++) {
		td_standstill_probe_observe(&test->standstill, &test->core, &load);
		td_timer_arm(timer, 1000);
		peer_run(test->peer);
	}
	td_timer_free(timer);
}

/* Also starts a round of the sink probe every two seconds. */
static void run_both_for(struct test *test, int seconds)
{
	for (int i = 0; i < seconds; i += 2) {
		td_sink_probe_start(test->sinks);
		observe_for(test, 2);
	}
}

static int count_lists(const struct test *test)
{
	int count = 0;

	for (const char *at = td_buf_str(&test->peer->log); (at = strstr(at, LIST_REQUEST)); at++)
		count++;
	return count;
}

static void one_list_serves_both_probes(void **state)
{
	struct test test;

	start_test(&test, *state);
	run_both_for(&test, 30);
	/* The watch requests only its first list. */
	assert_int_equal(count_lists(&test), 16);
	assert_int_equal(test.finished_rounds, 15);
	assert_string_equal(test.peer->got, "default/orders");
	assert_true(test.standstill.result.is_all_stalled);

	observe_for(&test, 3);
	assert_int_equal(count_lists(&test), 17);
	assert_int_equal(test.finished_rounds, 15);
	stop_test(&test);
}

static void a_round_relies_on_no_earlier_request(void **state)
{
	static const int earlier_statuses[] = {200, 500, NO_RESPONSE};

	for (size_t i = 0; i < COUNT(earlier_statuses); i++) {
		struct test test;

		start_test(&test, *state);
		test.rules[0].status = earlier_statuses[i];
		test.rules[0].body = "{'items':[]}";
		observe_for(&test, 1);
		test.rules[0].status = 200;
		test.rules[0].body = LIST("normal");
		run_both_for(&test, 2);
		assert_int_equal(test.finished_rounds, 1);
		assert_string_equal(test.peer->got, "default/orders");
		stop_test(&test);
	}
}

static void a_stall_counts_anew_after_an_outage(void **state)
{
	static const int statuses[] = {500, NO_RESPONSE};

	for (size_t i = 0; i < COUNT(statuses); i++) {
		struct test test;

		start_test(&test, *state);
		run_both_for(&test, 10);
		test.rules[0].status = statuses[i];
		run_both_for(&test, 14);
		test.rules[0].status = 200;
		run_both_for(&test, 10);
		assert_false(test.standstill.result.is_all_stalled);
		/* The watch begins anew only when its last hanging list has timed out. */
		run_both_for(&test, 18);
		assert_true(test.standstill.result.is_all_stalled);
		stop_test(&test);
	}
}

static void lists_from_before_the_watch_show_no_stall(void **state)
{
	struct test test;

	start_test(&test, *state);
	test.core.state = TD_STATE_MOVING_OWNERSHIP;
	run_both_for(&test, 30);
	assert_false(test.standstill.result.is_all_stalled);
	test.core.state = TD_STATE_MOVING;
	observe_for(&test, 10);
	assert_false(test.standstill.result.is_all_stalled);
	observe_for(&test, 16);
	assert_true(test.standstill.result.is_all_stalled);
	stop_test(&test);
}

static void a_failed_changefeed_is_stalled_but_has_no_blocked_sink(void **state)
{
	struct test test;

	start_test(&test, *state);
	test.rules[0].body = LIST("failed");
	run_both_for(&test, 30);
	assert_true(test.standstill.result.is_all_stalled);
	assert_int_equal(test.finished_rounds, 15);
	assert_string_equal(test.peer->got, "");
	stop_test(&test);
}

static void a_failed_changefeed_without_a_checkpoint_hides_no_blocked_sink(void **state)
{
	struct test test;

	start_test(&test, *state);
	test.rules[0].body = "{'items':[{'id':'broken','state':'failed','checkpoint_tso':0},"
			     "{'id':'orders','state':'normal','checkpoint_tso':262144000}]}";
	run_both_for(&test, 30);
	assert_string_equal(test.peer->got, "default/orders");
	stop_test(&test);
}

static void a_changefeed_without_a_checkpoint_is_not_stalled(void **state)
{
	struct test test;

	start_test(&test, *state);
	test.rules[0].body = "{'items':[{'id':'orders','state':'failed','checkpoint_tso':0},"
			     "{'id':'search','state':'normal','checkpoint_tso':262144000}]}";
	run_both_for(&test, 90);
	assert_false(test.standstill.result.is_all_stalled);
	stop_test(&test);
}

static void respond(evutil_socket_t fd, short events, void *request)
{
	char *body = with_quotes(LIST("normal"));

	(void)fd;
	(void)events;
	evhttp_add_header(evhttp_request_get_output_headers(request), "Content-Type", JSON);
	evbuffer_add(evhttp_request_get_output_buffer(request), body, strlen(body));
	evhttp_send_reply(request, 200, "Scripted", NULL);
	free(body);
}

static void respond_in_four_seconds(struct evhttp_request *request, void *loop)
{
	event_base_once(td_loop_event_base(loop), -1, EV_TIMEOUT, respond, request, &(struct timeval){.tv_sec = 4});
}

static void lists_that_outlast_a_round_reach_the_watch(void **state)
{
	struct test test;

	start_test(&test, *state);
	evhttp_set_gencb(test.peer->server, respond_in_four_seconds, test.peer->loop);
	run_both_for(&test, 40);
	assert_true(test.standstill.result.is_all_stalled);
	/* The server frees a request only when it responds. */
	test.core.state = TD_STATE_MOVING_OWNERSHIP;
	observe_for(&test, 5);
	stop_test(&test);
}

static void a_new_watch_does_not_make_an_advancing_sink_look_blocked(void **state)
{
	struct test test;

	start_test(&test, *state);
	test.core.state = TD_STATE_MOVING_OWNERSHIP;
	run_both_for(&test, 2);
	test.rules[0].body = "{'items':[{'id':'orders','state':'normal','checkpoint_tso':524288000}]}";
	test.core.state = TD_STATE_MOVING;
	run_both_for(&test, 2);
	assert_string_equal(test.peer->got, "");
	stop_test(&test);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		peer_test(one_list_serves_both_probes),
		peer_test(a_round_relies_on_no_earlier_request),
		peer_test(a_stall_counts_anew_after_an_outage),
		peer_test(lists_from_before_the_watch_show_no_stall),
		peer_test(a_failed_changefeed_is_stalled_but_has_no_blocked_sink),
		peer_test(a_failed_changefeed_without_a_checkpoint_hides_no_blocked_sink),
		peer_test(a_changefeed_without_a_checkpoint_is_not_stalled),
		peer_test(a_new_watch_does_not_make_an_advancing_sink_look_blocked),
		peer_test(lists_that_outlast_a_round_reach_the_watch),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
