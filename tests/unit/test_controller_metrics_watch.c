/* When the controller knows the keyspaces of a pod that is to stop undrained. This file takes the place of the view. */
#include "base_test.h"
#include "controller_caches.h"

#include "controller/metrics_watch.h"

static bool has_demand;

void td_view_demand(struct td_reader *reader, const struct td_demand *)
{
	has_demand = true;
	reader->awaited = (struct td_shared_read *)&has_demand;
}

void td_reader_cancel(struct td_reader *reader)
{
	reader->awaited = NULL;
}

void td_reader_done(struct td_reader *reader)
{
	td_reader_cancel(reader);
}

struct td_process td_ticdc_probe_process(const struct td_ticdc_probe *, const char *pod_uid)
{
	return (struct td_process){.id = pod_uid};
}

static void reconcile(struct td_clock *, void *)
{
}

/* Expects a read, and ends it with this result. Returns whether the keyspaces are then known. */
static bool read_metrics(struct td_metrics_watch *watch, const struct td_probe_scope *scope, enum td_error_code code)
{
	struct td_clock clock = td_loop_clock(watch->queue->context->loop);
	const struct td_capture_load load = {.resolved_count = 1};
	const struct td_reading reading = {.ended_ms = clock.now_ms, .err.code = code, .load = code == TD_OK ? &load : NULL};

	has_demand = false;
	td_metrics_watch_run(watch, scope, &clock);
	assert_true(has_demand);
	watch->reader.done(&reading, watch->reader.userdata);
	return td_metrics_watch_knows_keyspaces(watch, scope->undrained, clock.now_ms);
}

static void only_a_recent_read_names_the_keyspaces_even_of_a_pod_that_is_not_ready(void **)
{
	static const struct td_config config = {
		.ticdc_address = (char *)"127.0.0.1:8301", .ticdc_server_name = (char *)"", .ticdc_ca = (char *)""};
	struct caches caches = {.pod_items = "{'metadata': {'name': 'a', 'uid': 'a'}, 'status': {'podIP': '127.0.0.2'}}"};
	const struct td_pod_snapshot pod = {.name = "a", .uid = "a", .drain.is_ruled_out = true};
	const struct td_snapshot snapshot = {.pods = &pod, .count = 1};
	const struct td_probe_scope scope = {.snapshot = &snapshot, .undrained = &pod};
	struct td_queue queue;
	struct td_metrics_watch watch;

	caches_start(&caches);
	caches.context.config = &config;
	td_queue_init(&queue, &caches.context, reconcile, NULL);
	td_metrics_watch_init(&watch, &queue, NULL);
	assert_false(read_metrics(&watch, &scope, TD_ERR_TIMEOUT));
	peer_run_for(&caches.peer, 16000);
	assert_true(read_metrics(&watch, &scope, TD_OK));
	peer_run_for(&caches.peer, 16000);
	assert_true(read_metrics(&watch, &scope, TD_ERR_TIMEOUT));
	peer_run_for(&caches.peer, 16000);
	assert_false(read_metrics(&watch, &scope, TD_ERR_TIMEOUT));
	KEEP_UNTIL_EXIT(watch);
	KEEP_UNTIL_EXIT(queue);
	caches_stop(&caches);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_a_recent_read_names_the_keyspaces_even_of_a_pod_that_is_not_ready),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
