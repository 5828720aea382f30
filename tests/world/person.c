/* The exceptions to rule 5: all that a person does for the rollout after the last fault. Each needs
 * a pod that a broken release has left behind, or a changefeed that has never replicated. */
#include "judges/rollout.h"

#include <string.h>

static void delete_by_hand(struct pod *pod)
{
	if (!pod_is_terminating(pod))
		note_mishap(MISHAP_POD, 0);
	pod_delete(pod);
}

/* The rollout may not replace these pods, so their broken sidecar is for a person to remove. */
static void delete_broken_pods_out_of_reach(void)
{
	FOR_EACH_REPLICA (pod)
		if (pod_is_broken(pod) && (!is_in_scope(pod) || !mode_replaces(world.release.mode)))
			delete_by_hand(pod);
}

/* A broken pod uses up what a budget allows, so no other pod may be evicted. The rollout overrides
 * no budget. If it is Stalled for that reason, a person deletes the pod that the status names. */
static void delete_pod_behind_budget(void)
{
	struct pod *held = judge.claim.is_stalled ? pod_named(text_at(world.release.template, "status.pod")) : NULL;

	if (!held || budget_allows_eviction(held) || !strstr(text_at(world.release.template, "status.message"), "budget"))
		return;
	FOR_EACH_REPLICA (pod)
		if (pod != held && pod_is_broken(pod) && !pod_is_terminating(held)) {
			sim_count("person: deleted a pod that a budget held beside a broken pod");
			delete_by_hand(held);
		}
}

/* An ordered StatefulSet creates no pod behind a broken pod, and the rollout takes no running TiCDC
 * away while a pod is missing. If it is Stalled for that reason, a person follows its advice. */
static void delete_broken_pod_before_missing_pod(void)
{
	const char *advice =
		judge.claim.is_stalled ? strstr(text_at(world.release.template, "status.message"), "delete pod ") : NULL;
	struct pod *broken = advice ? pod_named(advice + strlen("delete pod ")) : NULL;

	if (broken && pod_is_broken(broken) && !pod_is_terminating(broken) && world.owners[0].kind == OWNER_STATEFULSET &&
	    is_pod_missing()) {
		sim_count("person: deleted a broken pod that held back a missing pod");
		delete_by_hand(broken);
	}
}

static bool knows_of_stuck_changefeed;

void person_read_event(const json_t *event)
{
	if (is_equal(text_at(event, "type"), "Warning") && strstr(text_at(event, "message"), changefeed_names[STUCK_FEED]))
		knows_of_stuck_changefeed = true;
}

/* In the new architecture, no drain begins beside that changefeed. A person repairs it once a Warning has named it. */
static void repair_stuck_changefeed(void)
{
	if (world.traits.arch == CLASSIC || !world.traits.has_stuck_changefeed || !knows_of_stuck_changefeed)
		return;
	sim_count("person: repaired a changefeed that a Warning had named");
	sim_trace("person", "repairs %s", changefeed_names[STUCK_FEED]);
	world.traits.has_stuck_changefeed = false;
}

void person_step(void)
{
	repair_stuck_changefeed();
	delete_broken_pods_out_of_reach();
	delete_pod_behind_budget();
	delete_broken_pod_before_missing_pod();
}
