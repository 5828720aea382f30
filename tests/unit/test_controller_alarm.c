/* Which pods count as losing their sidecar while the release injects none. */
#include "base_test.h"
#include "controller_caches.h"

#include "controller/status/alarm.h"

#define POD(more)                                                                                                           \
	"{'metadata': {'name': 'ticdc-0', 'uid': 'p', 'annotations': {'drain.ticdc.dev/made-with': 'drain/a.b'}" more "},"  \
	" 'spec': {'containers': [{'name': 'ticdc'}, {'name': 'ticdc-drain'}]}}"

static void reconcile(struct td_clock *clock, void *userdata)
{
	(void)clock;
	(void)userdata;
}

static bool is_protection_lost_in_look(const char *pod)
{
	static const struct td_snapshot snapshot = {.mode = TD_ROLLOUT_LOOK, .count = 1};
	struct td_sidecartemplate spec = {.generation = 1};
	const struct td_kube_object template = {.name = "drain", .uid = "t", .value = &spec};
	struct caches caches = {.pod_items = pod};
	struct td_queue queue;
	struct td_event_recorder events = {.queue = &queue};
	struct td_alarm alarm = {.queue = &queue, .events = &events, .template_name = "drain"};
	struct td_clock clock;

	caches_start(&caches);
	td_queue_init(&queue, &caches.context, reconcile, NULL);
	alarm.templates = caches.templates;
	clock = td_loop_clock(caches.peer.loop);
	td_alarm_assess(&alarm, &template, &snapshot, &clock);
	td_events_done(&events);
	td_queue_done(&queue);
	caches_stop(&caches);
	return alarm.is_lost;
}

/* A pod on a lost node stays terminating for good, also when its successor runs. */
static void a_terminating_pod_has_no_protection_to_lose(void **state)
{
	(void)state;
	assert_true(is_protection_lost_in_look(POD("")));
	assert_false(is_protection_lost_in_look(POD(", 'deletionTimestamp': '2026-01-01T00:00:00Z'")));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_terminating_pod_has_no_protection_to_lose),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
