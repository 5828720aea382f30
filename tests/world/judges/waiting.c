/* For what a terminating pod does not wait. gate.c says for what it must.
 *
 *  - A coordinator does not resign for peers that do not respond, or beside a blocked Kafka sink.
 *  - When all pods are terminating, they give up their drains once a successor is overdue.
 *  - A pod gives up its drain if TiCDC refuses it for TiKV's version, or stands still for its own versions.
 *  - A coordinator whose loop is stuck is let go.
 *  - A sidecar does not hold up its own restart for a hook that the kubelet starts only afterwards. */
#include "truth.h"

#define UNHEARD_MS SECONDS(12) /* a list of captures is up to 5 s old, and requests take their time */
#define LIST_AGE_MS SECONDS(3) /* a pod that is about to resign lists the captures every 2 s */
#define OVERDUE_MS SECONDS(29) /* of the documented 30 s */
#define GIVING_UP_MS SECONDS(55)
#define REFUSED_MS SECONDS(90)
#define RESTART_MS SECONDS(45) /* a proof, the wait for TiCDC's hook, and the last status */

/* While all pods are terminating: since when an owner could have created a successor. Else NEVER. */
static int64_t successor_due_ms = NEVER;

bool waits_in_hook(const struct pod *pod)
{
	return pod->ticdc.state == CONTAINER_IN_HOOK && truth_of(pod)->released_ms < pod->deleted_ms;
}

bool has_watched(const struct pod *pod, int64_t span_ms)
{
	return pod->flaw == FLAW_NONE && has_been_sound(pod, span_ms) && !is_recent(truth_of(pod)->blind_ms, span_ms);
}

static bool holds_stuck_coordinator(const struct pod *pod)
{
	const struct truth *truth = truth_of(pod);

	return !is_recent(later(truth->unstuck_ms, truth->work_left_ms), REFUSED_MS) && has_watched(pod, REFUSED_MS);
}

/* True if the pod has long been drained and deleted, and the kubelet still waits for the sidecar's restart. */
static bool holds_up_restart(const struct pod *pod)
{
	if (!pod->sidecar.is_restarting || pod->sidecar.state != CONTAINER_IN_HOOK || pod->ticdc.is_restarting)
		return false;
	if (is_recent(pod->deleted_ms, RESTART_MS) || is_recent(truth_of(pod)->work_ms, RESTART_MS))
		return false;
	return is_draining(pod) && has_watched(pod, RESTART_MS) && !pod->trouble_until_ms[TROUBLE_KUBELET_LOST];
}

void judge_futile_waits(void)
{
	bool is_ruled_out = world.traits.has_newer_tikv || cluster_has_version_conflict();

	FOR_EACH_REPLICA (pod) {
		bool has_waited_long = waits_in_hook(pod) && !is_recent(pod->deleted_ms, REFUSED_MS);

		if (has_waited_long && is_ruled_out)
			sim_object("%s still waits for a drain that the cluster's versions rule out", pod->name);
		else if (has_waited_long && holds_stuck_coordinator(pod))
			sim_object("%s is still held, although it is a stuck coordinator", pod->name);
		else if (holds_up_restart(pod))
			sim_object("%s is empty, and its sidecar still holds up its own restart", pod->name);
	}
}

/* ---- all pods stop ---- */

/* True if the pod has gone while all pods were terminating, and an owner of any policy would now
 * replace it. An ordered StatefulSet waits for its lower ordinals. */
static bool is_successor_due(const struct pod *gone)
{
	if (!gone->owner || !has_ended(gone))
		return false;
	FOR_EACH_REPLICA (pod) {
		bool is_ahead = pod->owner->kind != OWNER_DEPLOYMENT && pod->ordinal < gone->ordinal;

		if (!pod_is_terminating(pod) || (!has_ended(pod) && is_ahead))
			return false;
		if (gone->is_removed && pod->deleted_ms > gone->removed_ms)
			return false;
	}
	return true;
}

/* True if the pod's sidecar has seen all of the stop. */
static bool has_seen_full_stop(const struct pod *pod)
{
	int64_t span_ms = sim_now_ms() - pod->deleted_ms + CAUSE_MS;

	if (world.owner_count > 1 || world.traits.has_foreign_capture || pod->flaw != FLAW_NONE)
		return false;
	return has_been_sound(pod, span_ms);
}

void judge_full_stop(void)
{
	bool is_due = false;

	FOR_EACH_POD (pod)
		is_due |= is_successor_due(pod);
	if (!is_due || successor_due_ms == NEVER)
		successor_due_ms = is_due ? sim_now_ms() : NEVER;
	FOR_EACH_POD (pod)
		note_if(!is_recent(successor_due_ms, OVERDUE_MS - SECOND), &truth_of(pod)->full_stop_ms);
	FOR_EACH_REPLICA (pod)
		if (waits_in_hook(pod) && !is_recent(successor_due_ms, GIVING_UP_MS) && has_seen_full_stop(pod))
			sim_object("%s still drains, although all pods stop and no successor comes", pod->name);
}

/* ---- peers that hang ---- */

/* True if a sidecar cannot know a listed capture's version: it is dead, or has joined since the last list. */
static bool has_unread_version(void)
{
	for (int c = 0; c < world.ticdc.capture_count; c++) {
		const struct capture *capture = &world.ticdc.captures[c];

		if (capture->listed && (!capture->runs || is_recent(capture->list_ms, LIST_AGE_MS)))
			return true;
	}
	return false;
}

void judge_own_resignation(const struct pod *pod)
{
	bool has_heard_peer = has_responding_peer(pod) || is_recent(truth_of(pod)->peer_ms, UNHEARD_MS);

	/* Such an owner never finishes its resignation, and refuses all requests from then on. */
	if (cluster_has_version_conflict() && !has_unread_version())
		sim_object("%s asks the owner to resign, although the versions conflict", pod->name);
	if (is_kafka_visibly_stalled() && has_watched(pod, READ_MS) && !is_recent(truth_of(pod)->headless_ms, READ_MS))
		sim_object("%s asks the owner to resign, although a Kafka sink is blocked", pod->name);
	if (pod->capture == world.ticdc.coordinator && !has_heard_peer)
		sim_object("%s resigns as the coordinator, although no peer responds", pod->name);
}
