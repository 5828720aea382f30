/* A sidecar that cannot use TiCDC or Kubernetes gets out of the way, and so does one that is switched off.
 *
 *  - It keeps its pod unready for at most 30 s. The time in which its TiCDC does not work is not the sidecar's.
 *  - It holds a stop for at most a minute, unless a drain has begun, or the wait protects rows.
 *  - Its metric says that it is not ready.
 *  - With the drains off, it keeps no pod unready, and no report says TimedOut. */
#include "pauses.h"
#include "truth.h"

#define UNREADY_MS SECONDS(30)
#define HELD_MS SECONDS(60)
#define PROBES_MS SECONDS(3) /* the kubelet probes once a second, and reads the result with the next probe */

/* The last moment at which the sidecar was not to blame for an unready pod, and for a stop that waits. */
static int64_t unready_excused_ms[PODS_MAX], held_excused_ms[PODS_MAX];

static bool has_wrong_values(const struct pod *pod)
{
	return pod->flaw == FLAW_TICDC_PORT || pod->flaw == FLAW_PASSWORD || pod->flaw == FLAW_TOKEN;
}

static bool are_drains_off(void)
{
	return world.traits.has_drain_limit && world.traits.drain_limit_s == 0;
}

static bool are_both_containers_up(const struct pod *pod)
{
	return pod->daemon && !is_frozen(pod->daemon) && is_serving(&pod->ticdc) && pod->node_lost_ms == NEVER &&
	       !has_trouble(pod, TROUBLE_KUBELET_LOST);
}

static bool can_check_password(const struct pod *pod)
{
	if (is_ticdc_silent(pod) || !world.ticdc.captures[pod->capture].listed || !cluster_has_coordinator())
		return false;
	return !is_deadlocked(world.capture_pods[world.ticdc.coordinator]);
}

/* True if nothing else keeps the sidecar from finding its fault. */
static bool can_find_fault(const struct pod *pod)
{
	if (!are_both_containers_up(pod))
		return false;
	if (pod->flaw == FLAW_TOKEN)
		return true;
	if (is_cut_from_api_server(pod))
		return false;
	if (has_trouble(pod, TROUBLE_TICDC_SILENT) || has_trouble(pod, TROUBLE_TICDC_LOSSY))
		return false;
	return pod->flaw == FLAW_TICDC_PORT || can_check_password(pod);
}

static void judge_readiness(const struct pod *pod)
{
	int64_t *excused_ms = &unready_excused_ms[pod - world.pods];
	bool is_to_blame = are_drains_off() ? are_both_containers_up(pod) && pod->daemon->started_ms < sim_now_ms() - SECOND
					    : has_wrong_values(pod) && can_find_fault(pod);

	note_if(pod->is_ready || pod->is_stopping || !is_to_blame, excused_ms);
	if (!is_recent(later(*excused_ms, pod->created_ms), are_drains_off() ? PROBES_MS : UNREADY_MS))
		sim_object("the sidecar of %s cannot work, and keeps its pod unready", pod->name);
}

static void judge_metric(const struct pod *pod)
{
	if (!has_wrong_values(pod) || !pod->is_ready || !can_find_fault(pod) || pod->flaw == FLAW_PASSWORD)
		return;
	if (daemon_reports_ready(pod->daemon) && pod->daemon->started_ms < sim_now_ms() - UNREADY_MS)
		sim_object("the sidecar of %s cannot work, and its metric says that it is ready", pod->name);
}

/* True if the pod's stop could lose rows now: amid a drain, beside a hold, or as an election beside a pause that closes. */
static bool would_risk_rows(const struct pod *pod)
{
	if (is_draining(pod) || has_other_pod(pod, is_draining) || may_wait_for_tikv(pod))
		return true;
	return pod->capture == world.ticdc.coordinator && may_wait_for_pauses(pod);
}

static void judge_hold(const struct pod *pod)
{
	int64_t *excused_ms = &held_excused_ms[pod - world.pods];
	bool is_held = pod_is_terminating(pod) && waits_in_hook(pod) && has_wrong_values(pod) && can_find_fault(pod);

	note_if(!is_held || would_risk_rows(pod), excused_ms);
	if (!is_recent(later(*excused_ms, pod->created_ms), HELD_MS))
		sim_object("the sidecar of %s cannot work, and holds its stop for over a minute", pod->name);
}

static void judge_report(const struct pod *pod)
{
	const struct record *report = report_of(pod);

	if (are_drains_off() && report && is_equal(text_at(report->object, "status.reason"), "TimedOut"))
		sim_object("the drains are off, and the report of %s says TimedOut", pod->name);
}

void judge_faulty_sidecars(void)
{
	FOR_EACH_REPLICA (pod) {
		if (!pod_has_sidecar(pod))
			continue;
		judge_readiness(pod);
		judge_metric(pod);
		judge_hold(pod);
		judge_report(pod);
	}
}
