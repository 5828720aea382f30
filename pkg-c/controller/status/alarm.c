/* Warns when new TiCDC pods would get no sidecar. This file counts the pods that would lose their
 * sidecar when they are recreated, and records the Event. protection.c computes the condition
 * NewPodsProtected. */
#include "controller/status/alarm.h"

#include "base/log.h"
#include "controller/status/protection.h"
#include "controller/status/witness.h"
#include "controller/objects/templates.h"

/* A missing SidecarTemplate is reported only after this time, so that a user can delete and
 * recreate the template without a warning. */
#define TEMPLATE_ABSENT_MS 30000
#define SEARCH_PERIOD_MS 60000

/* True if the pod would lose its sidecar when it is recreated, should this Helm release stop
 * injecting. That is not the case if another release's SidecarTemplate covers the pod. */
static bool is_exposed(const struct td_alarm *alarm, const struct td_pod_info *pod)
{
	const struct td_kube_object *own = td_informer_get(alarm->templates, alarm->template_name);
	const struct td_kube_object *source = td_template_of_sidecar(alarm->templates, pod);
	bool is_injected = pod->made_with[0] && pod->pod.sidecar != TD_SIDECAR_NONE;
	bool is_ending = pod->pod.is_terminal || pod->pod.is_meant_to_end ||
			 pod->pod.deletion_deadline_wall_ms;

	if (!is_injected || is_ending || pod->opted_out)
		return false;
	return (!source || source == own) && !td_template_injecting(alarm->templates, pod, own);
}

static void on_pod(json_t *object, void *userdata)
{
	struct td_alarm *alarm = userdata;
	struct td_pod_info pod = {0};

	td_pod_info_from_json(object, &pod);
	if (td_made_with_names(pod.made_with, alarm->template_name) && is_exposed(alarm, &pod))
		alarm->strays_so_far++;
}

static void on_searched(json_t *object, const struct td_error *err, void *userdata)
{
	struct td_alarm *alarm = userdata;

	(void)object;
	if (err->code == TD_OK)
		alarm->stray_sidecars = alarm->strays_so_far;
}

static void search_namespace(struct td_alarm *alarm, struct td_clock *clock)
{
	const struct td_kube_request request = {.verb = TD_KUBE_LIST, .resource = &td_pods};

	if (td_queue_is_busy(&alarm->call) || !td_clock_reached_or_wake(clock, alarm->search_ms))
		return;
	alarm->search_ms = clock->now_ms + SEARCH_PERIOD_MS;
	alarm->strays_so_far = 0;
	td_queue_list(alarm->queue, &alarm->call, &request, on_pod, on_searched, alarm);
}

static size_t count_exposed_pods(struct td_alarm *alarm, struct td_clock *clock)
{
	const struct td_informer *pods = alarm->queue->context->pods;
	const struct td_kube_object *pod;
	size_t count = 0;

	if (!td_informer_at(pods, 0)) {
		search_namespace(alarm, clock);
		return alarm->stray_sidecars;
	}
	alarm->stray_sidecars = 0;
	for (size_t i = 0; (pod = td_informer_at(pods, i)); i++)
		count += is_exposed(alarm, td_pod_info_of(pod));
	return count;
}

static void report_loss(const struct td_alarm *alarm, const struct td_kube_object *template)
{
	const struct td_context *context = alarm->queue->context;
	const struct td_condition *loss = &alarm->protection;
	const struct td_object_reference subject = {"drain.ticdc.dev/v1alpha1", "SidecarTemplate",
						    alarm->template_name,
						    template ? template->uid : ""};

	td_log(TD_LOG_WARN, "protection_lost", "reason", loss->reason, "message", loss->message,
	       NULL);
	if (template)
		td_event_record_for(context, &subject, "Warning", "ProtectionLost", loss->message);
	else
		td_event_record(context, "Warning", "ProtectionLost", loss->message);
}

void td_alarm_assess(struct td_alarm *alarm, const struct td_kube_object *template,
		     const struct td_snapshot *snapshot, struct td_clock *clock)
{
	uint64_t spec_key = template ? td_sidecartemplate_spec_key(template) : 0;
	struct td_protection_input input = {.snapshot = snapshot};
	bool checks_fail = td_protection_checks_fail(snapshot);
	bool has_result;
	bool is_lost;

	if (spec_key != alarm->spec_key)
		alarm->protection = (struct td_condition){.status = TD_STATUS_UNSET};
	alarm->spec_key = spec_key;
	td_streak_update(&alarm->template_absent, !snapshot, clock->now_ms);
	if (snapshot)
		alarm->last_mode = snapshot->mode;
	else if (!td_streak_lasts_or_wake(&alarm->template_absent, TEMPLATE_ABSENT_MS, clock))
		return;

	if (snapshot ? snapshot->mode == TD_ROLLOUT_LOOK : alarm->last_mode != TD_ROLLOUT_REMOVE)
		input.exposed_pods = count_exposed_pods(alarm, clock);
	if (snapshot && snapshot->count > 0)
		input.exposed_pods += (size_t)snapshot->checks.stray_pods;
	has_result = td_protection_assess(&input, &alarm->protection);
	if (has_result || checks_fail)
		td_streak_update(&alarm->checks_fail, checks_fail, clock->now_ms);
	alarm->is_blind = td_streak_lasts_or_wake(&alarm->checks_fail, TD_OUTAGE_MS, clock);
	is_lost = alarm->protection.status == TD_STATUS_FALSE;
	/* A failed check does not show that a loss is over. */
	if (!has_result || (checks_fail && !is_lost))
		return;
	if (is_lost && (!alarm->is_lost || alarm->protection.cause != alarm->lost_cause))
		report_loss(alarm, template);
	alarm->is_lost = is_lost;
	alarm->lost_cause = alarm->protection.cause;
}
