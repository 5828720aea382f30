/* When the controller reads a draining pod's metrics. This file takes the place of the view. */
#include "base_test.h"
#include "controller_caches.h"

#include "controller/draining_watch.h"

static const struct td_config config = {
	.ticdc_address = (char *)"127.0.0.1:8301", .ticdc_server_name = (char *)"", .ticdc_ca = (char *)""};

static struct td_capture_load load;
static int reads;

void td_view_demand(struct td_reader *reader, const struct td_demand *)
{
	struct td_loop *loop = reader->context->loop;
	const struct td_reading reading = {
		.ended_ms = td_loop_now_ms(loop), .ended_wall_ms = td_loop_wall_ms(loop), .load = &load};

	reads++;
	reader->done(&reading, reader->userdata);
}

void td_reader_done(struct td_reader *)
{
}

static void reconcile(struct td_clock *clock, void *userdata)
{
	(void)clock, (void)userdata;
}

/* True if the watch reads the metrics a few seconds later, with the pod's drain in this phase. */
static bool reads_in(struct td_draining_watch *watch, enum td_drain_phase phase)
{
	static struct td_clock clock;
	const struct td_pod_snapshot pod = {.name = "a", .drain.phase = phase};
	int before = reads;

	clock.now_ms += 3000;
	td_draining_watch_run(watch, &pod, "capture", &clock);
	return reads > before;
}

static void a_maintainer_that_arrives_later_is_watched_when_the_drain_fails(void **state)
{
	struct caches caches = {.pod_items = "{'metadata': {'name': 'a', 'uid': 'a'}, 'status': {'podIP': '127.0.0.2'}}"};
	struct td_queue queue;
	struct td_draining_watch watch = {.queue = &queue};

	(void)state;
	caches_start(&caches);
	caches.context.config = &config;
	td_queue_init(&queue, &caches.context, reconcile, NULL);
	assert_true(reads_in(&watch, TD_DRAIN_RUNNING));
	assert_false(reads_in(&watch, TD_DRAIN_RUNNING));
	assert_false(reads_in(&watch, TD_DRAIN_DONE));
	load.counts.maintainers = 1;
	assert_true(reads_in(&watch, TD_DRAIN_FAILED));
	assert_true(reads_in(&watch, TD_DRAIN_RUNNING));
	KEEP_UNTIL_EXIT(queue);
	KEEP_UNTIL_EXIT(watch);
	caches_stop(&caches);
}

/* Watches the pod for this time. True if its tables then count as stalled. */
static bool is_stalled_after(struct caches *caches, struct td_draining_watch *watch, bool is_awaited, int seconds)
{
	struct td_pod_snapshot pod = {.name = "a", .is_awaited = is_awaited};
	struct td_clock clock = {0};

	for (int i = 0; i < seconds; i++) {
		peer_run_for(&caches->peer, 1000);
		clock.now_ms = td_loop_now_ms(caches->peer.loop);
		td_draining_watch_run(watch, &pod, "capture", &clock);
	}
	td_draining_watch_report(watch, "capture", clock.now_ms, &pod);
	return pod.has_stalled_tables;
}

static void the_tables_of_an_awaited_pod_are_watched_for_a_stall(void **state)
{
	static const char *const changefeed = "default/orders";
	static struct td_dispatcher_counts tables = {.all = 1};
	struct caches caches = {.pod_items = "{'metadata': {'name': 'a', 'uid': 'a'}, 'status': {'podIP': '127.0.0.2'}}"};
	struct td_queue queue;
	struct td_draining_watch watch = {.queue = &queue};

	(void)state;
	caches_start(&caches);
	caches.context.config = &config;
	td_queue_init(&queue, &caches.context, reconcile, NULL);
	load = (struct td_capture_load){.counts.dispatchers = 1, .dispatchers = &tables};
	load.changefeeds[TD_WORK_DISPATCHERS] = &changefeed;
	load.changefeed_counts[TD_WORK_DISPATCHERS] = 1;
	tables.checkpoint_wall_ms = td_loop_wall_ms(caches.peer.loop);
	assert_false(is_stalled_after(&caches, &watch, true, 60));
	assert_true(is_stalled_after(&caches, &watch, true, 15));
	/* A gap in the reads voids the finding. */
	assert_false(is_stalled_after(&caches, &watch, false, 20));
	assert_false(is_stalled_after(&caches, &watch, true, 5));
	assert_true(is_stalled_after(&caches, &watch, true, 10));
	load.changefeed_counts[TD_WORK_DISPATCHERS] = 0;
	assert_false(is_stalled_after(&caches, &watch, true, 5));
	td_checkpoints_done(&watch.own);
	KEEP_UNTIL_EXIT(queue);
	KEEP_UNTIL_EXIT(watch);
	caches_stop(&caches);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_maintainer_that_arrives_later_is_watched_when_the_drain_fails),
		cmocka_unit_test(the_tables_of_an_awaited_pod_are_watched_for_a_stall),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
