/* What a sidecar learns from the metrics of another capture, against a scripted TiCDC. */
#include "ticdc_peer.h"

#include "base/text.h"
#include "health/peer_watch.h"

#define TSO_PER_MS 262144
#define LABELS "changefeed='orders',namespace='default'"

static struct {
	struct peer *peer;
	struct td_context context;
	struct td_peer_watch watch;
	struct td_known_changefeeds known;
	char metrics[1024];
	struct rule rules[3];
} test;

static int setup(void **state)
{
	(void)peer_setup(state);
	test.peer = *state;
	test.context = (struct td_context){.loop = test.peer->loop, .ticdc = test.peer->client, .view = td_view_new()};
	test.watch = (struct td_peer_watch){.context = &test.context};
	test.rules[0] = (struct rule){"GET /metrics", 200, METRICS, test.metrics};
	test.rules[1] = (struct rule){"GET /status", 200, JSON, "{'id':'" ID "','is_owner':false,'liveness':1}"};
	test.peer->rules = test.rules;
	return 0;
}

static int teardown(void **state)
{
	td_peer_watch_done(&test.watch);
	td_known_done(&test.known);
	free(test.context.view);
	return peer_teardown(state);
}

static void set_metrics(int tables, int64_t lag_ms)
{
	td_snprintf_utf8(test.metrics, sizeof(test.metrics),
			 "ticdc_dispatcher_event_collector_registered_dispatcher_count %d\n"
			 "ticdc_dispatchermanager_checkpoint_ts{" LABELS "} %" PRId64 "\n"
			 "ticdc_dispatchermanager_table_dispatcher_count{" LABELS ",event_type='eventDispatcher'} %d\n"
			 "ticdc_owner_ownership_counter 0\n",
			 tables, (td_loop_wall_ms(test.peer->loop) - lag_ms) * TSO_PER_MS, tables);
}

static void stop_loop(void *loop)
{
	td_loop_stop(loop);
}

static void pass(int64_t span_ms)
{
	struct td_timer *timer = td_timer_new(test.peer->loop, stop_loop, test.peer->loop);

	td_timer_arm(timer, span_ms);
	peer_run(test.peer);
	td_timer_free(timer);
}

static void read_metrics(void)
{
	td_peer_watch_read(&test.watch, ID, test.peer->address);
	pass(1000);
}

static struct td_probed_capture report(void)
{
	struct td_probed_capture probed = {.capture.id = ID};

	td_peer_watch_expire(&test.watch);
	td_peer_watch_report(&test.watch, &test.known, &probed);
	return probed;
}

static void a_capture_may_be_still_until_its_first_read_has_ended(void **state)
{
	(void)state;
	set_metrics(2, 0);
	assert_true(report().may_be_still);
	td_peer_watch_read(&test.watch, ID, test.peer->address);
	assert_true(report().may_be_still);
	read_metrics();
	assert_false(report().may_be_still);
	assert_false(report().is_empty);
	assert_string_equal(td_buf_str(&test.peer->log), "GET /metrics\nGET /status\n");
}

static void an_old_checkpoint_is_still_until_it_advances(void **state)
{
	(void)state;
	set_metrics(2, 60000);
	read_metrics();
	assert_true(report().may_be_still);
	set_metrics(2, 50000);
	read_metrics();
	assert_false(report().may_be_still);
}

static void a_paused_changefeed_makes_no_capture_still(void **state)
{
	const struct td_changefeed paused = {.name = "default/orders", .lacks_sink = true};

	(void)state;
	set_metrics(2, 60000);
	read_metrics();
	assert_true(td_known_add_list(&test.known, "", &paused, 1, &(struct td_error){0}, 1, 1));
	assert_false(report().may_be_still);
}

static void an_unreadable_capture_is_neither_still_nor_empty(void **state)
{
	(void)state;
	test.rules[0].status = 500;
	read_metrics();
	assert_false(report().may_be_still);
	assert_false(report().is_empty);
}

static void a_failed_read_leaves_a_capture_caught_up(void **state)
{
	(void)state;
	set_metrics(2, 0);
	read_metrics();
	test.rules[0].status = 500;
	read_metrics();
	assert_true(report().is_caught_up);
}

static void an_empty_capture_is_forgotten_after_a_gap(void **state)
{
	(void)state;
	set_metrics(0, 60000);
	read_metrics();
	assert_true(report().is_empty);
	assert_false(report().may_be_still);
	pass(TD_GAP_MS);
	assert_false(report().is_empty);
	assert_true(report().may_be_still);
}

static void the_end_of_the_watch_cancels_its_reads(void **state)
{
	(void)state;
	set_metrics(2, 0);
	td_peer_watch_read(&test.watch, ID, test.peer->address);
	td_peer_watch_done(&test.watch);
	pass(1000);
	assert_null(strstr(td_buf_str(&test.peer->log), "GET /status"));
}

static void keep_reading(int64_t span_ms)
{
	for (int64_t passed_ms = 0; passed_ms < span_ms; passed_ms += 1000)
		read_metrics();
}

static void a_hung_capture_may_be_still_until_its_pod_has_had_time_to_stop(void **state)
{
	(void)state;
	set_metrics(2, 0);
	read_metrics();
	test.rules[0].status = 0;
	keep_reading(5000);
	assert_false(report().may_be_still);
	keep_reading(10000);
	assert_true(report().may_be_still);
	assert_false(report().is_caught_up);
	keep_reading(100000);
	assert_true(report().may_be_still);
	keep_reading(10000);
	assert_false(report().may_be_still);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(a_capture_may_be_still_until_its_first_read_has_ended, setup, teardown),
		cmocka_unit_test_setup_teardown(an_old_checkpoint_is_still_until_it_advances, setup, teardown),
		cmocka_unit_test_setup_teardown(a_paused_changefeed_makes_no_capture_still, setup, teardown),
		cmocka_unit_test_setup_teardown(an_unreadable_capture_is_neither_still_nor_empty, setup, teardown),
		cmocka_unit_test_setup_teardown(a_failed_read_leaves_a_capture_caught_up, setup, teardown),
		cmocka_unit_test_setup_teardown(an_empty_capture_is_forgotten_after_a_gap, setup, teardown),
		cmocka_unit_test_setup_teardown(the_end_of_the_watch_cancels_its_reads, setup, teardown),
		cmocka_unit_test_setup_teardown(a_hung_capture_may_be_still_until_its_pod_has_had_time_to_stop, setup,
						teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
