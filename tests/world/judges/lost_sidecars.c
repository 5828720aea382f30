/* Rule 4 for running pods: a pod that was created without the sidecar that the SidecarTemplate asked
 * for is named by a Warning and by the metric. No other pod is, except that a pod without a sidecar
 * may get the Warning beside pods that have a sidecar. */
#include "rollout.h"

#define NOTICE_MS SECONDS(15)
/* If a new pod changes no status, only the next bookmark confirms the SidecarTemplate, and the next reconcile sees that. */
#define CONFIRMATION_MS SECONDS(150)
/* An Event that an outage has dropped is sent again after ten minutes. */
#define EVENT_MS (SECONDS(600) + NOTICE_MS)
/* The API server's times have whole seconds. */
#define TIME_GRAIN_MS SECONDS(1)

static struct sidecar_record {
	bool is_known, was_asked_for, is_warned;
	struct span unnamed, unwarned;
} records[PODS_MAX];

static int64_t asks_since_ms = NEVER;
static bool has_any_pod_had_a_sidecar;

/* True if the pod has no sidecar, although it was created while the SidecarTemplate asked for one. */
static bool has_lost_sidecar(const struct pod *pod)
{
	return !pod_has_sidecar(pod) && !pod->owner->opts_out && records[pod - world.pods].was_asked_for;
}

static void note_new_pods(void)
{
	FOR_EACH_REPLICA (pod) {
		has_any_pod_had_a_sidecar |= pod_has_sidecar(pod);
		if (!records[pod - world.pods].is_known)
			records[pod - world.pods].was_asked_for = pod->created_ms >= asks_since_ms;
		records[pod - world.pods].is_known = true;
	}
}

static void judge_warning(const json_t *event)
{
	const struct pod *pod = pod_with_uid(text_at(event, "involvedObject.uid"));

	note_new_pods();
	records[pod - world.pods].is_warned = true;
	if (pod_has_sidecar(pod) || !(has_lost_sidecar(pod) || has_any_pod_had_a_sidecar))
		sim_object("rule 4: a Warning NoSidecar for %s, which has lost none", pod->name);
}

void judge_lost_sidecars_changed(const char *plural, const json_t *after)
{
	if (after && is_equal(plural, "events") && is_equal(text_at(after, "reason"), "NoSidecar"))
		judge_warning(after);
	if (!is_equal(plural, "sidecartemplates"))
		return;
	note_new_pods();
	if (!after || !mode_injects(world.release.mode))
		asks_since_ms = NEVER;
	else if (asks_since_ms == NEVER)
		asks_since_ms = sim_now_ms();
}

static void judge_pod(const struct pod *pod, bool is_named)
{
	/* After a change of the spec, a controller that was away cannot tell what the former spec asked for. */
	bool is_due = has_lost_sidecar(pod) && !pod_is_terminating(pod) && asks_since_ms != NEVER &&
		      pod->created_ms > world.release.changed_ms + TIME_GRAIN_MS;
	bool is_confirmed = !is_recent(pod->created_ms, CONFIRMATION_MS);
	struct sidecar_record *record = &records[pod - world.pods];

	if (outlasts(&record->unnamed, is_named ? !has_lost_sidecar(pod) : is_due && is_confirmed, NOTICE_MS))
		sim_object("rule 4: the metric is wrong about whether %s has lost its sidecar", pod->name);
	if (outlasts(&record->unwarned, is_due && !record->is_warned, EVENT_MS))
		sim_object("rule 4: %s has lost its sidecar, and no Event says so", pod->name);
}

void judge_lost_sidecars_step(void)
{
	const struct pod *controller = controller_newest();

	note_new_pods();
	FOR_EACH_REPLICA (pod)
		judge_pod(pod, !pod_has_sidecar(pod) && controller && controller->daemon &&
				       daemon_reports_lost_sidecar(controller->daemon, pod->name));
}
