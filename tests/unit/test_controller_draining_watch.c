/* When the controller reads a draining pod's metrics. This file takes the place of TiCDC's client. */
#include "base_test.h"
#include "controller_caches.h"

#include "controller/draining_watch.h"

static const struct td_config config = {
	.ticdc_address = (char *)"127.0.0.1:8301", .ticdc_server_name = (char *)"", .ticdc_ca = (char *)""};

static struct td_capture_load load;
static int reads;

struct td_ticdc_call *td_ticdc_get_load(struct td_ticdc_client *client, const struct td_ticdc_endpoint *endpoint,
					const char *capture, td_ticdc_load_fn done, void *userdata)
{
	(void)client, (void)endpoint, (void)capture;
	reads++;
	done(&load, &(struct td_error){0}, userdata);
	return NULL;
}

struct td_ticdc_call *td_ticdc_cancel(struct td_ticdc_call *call)
{
	(void)call;
	return NULL;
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
	caches_stop(&caches);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_maintainer_that_arrives_later_is_watched_when_the_drain_fails),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
