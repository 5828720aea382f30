/* When the controller reports that protection is lost. */
#include "base_test.h"
#include "controller_caches.h"

#include "controller/objects/cure.h"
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
	struct td_alarm alarm = {.queue = &queue, .template_name = "drain"};
	struct td_clock clock;

	caches_start(&caches);
	td_queue_init(&queue, &caches.context, reconcile, NULL);
	alarm.templates = caches.templates;
	clock = td_loop_clock(caches.peer.loop);
	td_alarm_assess(&alarm, &template, &snapshot, &clock);
	KEEP_UNTIL_EXIT(queue);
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

/* Returns the metric after the dry run has had this result for a time. */
static bool alerts_after(struct td_alarm *alarm, struct td_clock *clock, enum td_condition_status status, const char *reason,
			 int64_t span_ms)
{
	struct td_sidecartemplate spec = {.generation = 1};
	const struct td_kube_object template = {.name = "drain", .uid = "t", .value = &spec};
	struct td_snapshot snapshot = {.mode = TD_ROLLOUT_NEW_PODS, .count = 1, .checks.strays_are_known = true};
	struct td_condition admitted;

	td_condition_set(&admitted, status, reason, "a message");
	snapshot.checks.conditions[TD_CONDITION_POD_ADMITTED] = &admitted;
	td_alarm_assess(alarm, &template, &snapshot, clock);
	clock->now_ms += span_ms;
	td_alarm_assess(alarm, &template, &snapshot, clock);
	return alarm->is_lost || alarm->is_blind;
}

static void dry_runs_that_keep_failing_raise_the_alert(void **state)
{
	struct td_alarm alarm = {0};
	struct td_clock clock = {.wake_ms = INT64_MAX};

	(void)state;
	assert_false(alerts_after(&alarm, &clock, TD_STATUS_FALSE, "RequestFails", 119000));
	assert_true(alerts_after(&alarm, &clock, TD_STATUS_FALSE, "RequestFails", 1000));
	assert_false(alerts_after(&alarm, &clock, TD_STATUS_UNKNOWN, "QuotaFull", 3600000));
}

static void a_failed_dry_run_does_not_end_the_alert(void **state)
{
	struct td_alarm alarm = {.is_lost = true};
	struct td_clock clock = {.wake_ms = INT64_MAX};

	(void)state;
	assert_true(alerts_after(&alarm, &clock, TD_STATUS_FALSE, "WebhookFails", 0));
	assert_false(alerts_after(&alarm, &clock, TD_STATUS_TRUE, "Admitted", 0));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_terminating_pod_has_no_protection_to_lose),
		cmocka_unit_test(dry_runs_that_keep_failing_raise_the_alert),
		cmocka_unit_test(a_failed_dry_run_does_not_end_the_alert),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
