/* Replication can need the restart of a pod that ticdc-drain has taken out of service.
 *
 *  - Such a restart comes soon, whatever its request and a budget say. A terminating pod without a destination waits for it (gate.c).
 *  - In no other case does the controller delete a pod, and never before a budget has refused its eviction.
 *  - A terminating pod with a stuck maintainer is let go, once the other changefeeds have caught up or are paused.
 *  - No maintainer stays unplaced for 90 s beside a draining capture. A new coordinator places none until the drain
 *    is repeated. */
#include "pauses.h"
#include "rollout.h"

#define STUCK_MS SECONDS(10)	  /* a maintainer has been stuck for so long before its pod may stop with work */
#define STOPPED_MS SECONDS(5)	  /* the same, if its table 0 has stopped */
#define TERMINATING_MS SECONDS(2) /* the same, if the pod is terminating */
#define LET_GO_MS SECONDS(25)	  /* of the 30 s by which such a changefeed may resume later than without a hook */
#define RESTART_MS SECONDS(40)	  /* a survey, the checks, and an election that voids the proof */
#define REPORT_MS SECONDS(5)	  /* the controller learns from a report that a pod waits */
#define UNPLACED_MS SECONDS(90)

static struct need {
	/* The last time at which each of these was true. */
	int64_t refused_ms, allowed_ms, awaited_ms;
	/* The last time at which the pod's sidecar could not see a stuck maintainer. */
	int64_t unseen_ms;
	/* The last time at which the pod had to wait for a changefeed whose maintainer is not stuck. */
	int64_t pausing_ms;
	struct span unmet;
} needs[PODS_MAX];

static struct need *need_of(const struct pod *pod)
{
	return &needs[pod - world.pods];
}

static bool is_ours_to_restart(const struct pod *pod)
{
	return !pod_is_terminating(pod) && (is_taken_out(pod) || is_restart_wanted(pod));
}

static bool has_stuck_maintainer(const struct pod *pod)
{
	return maintainer_stuck_since_ms(pod) != NEVER;
}

static bool is_held(const struct pod *pod)
{
	return pod_is_terminating(pod) && is_serving(&pod->ticdc);
}

/* True if a terminating pod holds work, and no capture that stays could take it. A stuck coordinator
 * does not count, because no destination would let it move its work. */
static bool is_stranded(const struct pod *pod)
{
	if (is_recent(truth_of(pod)->stuck_ms, TICK_MS))
		return false;
	return is_held(pod) && holds_work(pod) && is_recent(truth_of(pod)->stranded_ms, TICK_MS);
}

/* True if a terminating pod is not being drained: it waits for TiCDC, or has no destination. */
static bool waits(const struct pod *pod)
{
	bool is_target = world.ticdc.target == pod->capture;
	bool is_moving = world.ticdc.arch == NATIVE ? is_target : is_recent(truth_of(pod)->work_left_ms, SECOND);

	return is_held(pod) && (!is_moving || is_recent(truth_of(pod)->stranded_ms, TICK_MS));
}

/* A hook of the user's own writes no report, so the manual counts its pod as waiting. A pod on a lost node waits,
 * too, as far as Kubernetes shows. */
static bool may_wait(const struct pod *pod)
{
	bool is_unnoticed_loss = pod->node_lost_ms != NEVER && pod->is_shown_ready && pod_is_terminating(pod);

	return waits(pod) || is_unnoticed_loss || (is_held(pod) && !pod_has_sidecar(pod) && world.traits.has_own_hooks);
}

static bool awaits_sick_pod(const struct pod *pod)
{
	return is_held(pod) && pod_has_sidecar(pod) && (may_outlast_peer(pod) || may_be_guarded(pod));
}

static bool has_hanging_resignation(const struct pod *pod)
{
	return has_trouble(pod, TROUBLE_RESIGNING) && is_serving(&pod->ticdc) && truth_of(pod)->is_requested;
}

bool is_emergency(const struct pod *pod)
{
	bool may_be_sick = may_have_own_stall(pod) || has_trouble(pod, TROUBLE_TICDC_HUNG);

	if (is_last_hope(pod) || has_hanging_resignation(pod))
		return true;
	if (!is_left_drained(pod))
		return false;
	return may_stop_for_maintainer(pod) || (may_be_sick && has_other_pod(pod, awaits_sick_pod));
}

/* The cases that the manual names. */
static bool may_pass_budget(const struct pod *pod)
{
	return is_emergency(pod) || (!holds_work(pod) && has_other_pod(pod, waits));
}

/* A pod that is draining itself need not wait for another draining pod. */
static bool risks_rows_in_hook(const struct pod *pod)
{
	return is_held(pod) && waits_in_hook(pod) && !is_draining(pod) && has_watched(pod, 0) && maintains_stuck_move(pod);
}

static bool blocks_terminating_pod(const struct pod *pod)
{
	if (!cluster_has_coordinator() || !has_unfinished_drain(pod))
		return false;
	return has_own_stall(pod, STALLED_MS, STALLED_MS) && has_other_pod(pod, risks_rows_in_hook);
}

/* Those of them in which the world leaves no doubt. */
static bool must_restart(const struct pod *pod)
{
	bool is_stuck = !is_recent(maintainer_stuck_since_ms(pod), STUCK_MS) && cluster_has_coordinator();

	if (!is_left_drained(pod) || admission_refuses_successor(pod) || has_fault(FAULT_PAUSED) || is_coordinator_hung())
		return false;
	if (is_ticdc_silent(pod) ||
	    (!budget_allows_eviction(pod) && (world.traits.forbids_deletions || !may_pass_budget(pod))))
		return false;
	if (is_last_hope(pod) || is_stuck || blocks_terminating_pod(pod))
		return true;
	if (is_listed("late-restart", pod_has_sidecar(pod) && !has_been_sound(pod, 0)))
		return false;
	return is_ours_to_restart(pod) && is_drained(pod) && has_other_pod(pod, is_stranded) && !may_lose_sidecar();
}

/* True if a stop now could lose the rows of another changefeed, which outweighs the cure. A changefeed whose maintainer
 * is stuck cannot catch up, so it excuses no wait. */
static bool may_wait_for_other_changefeed(const struct pod *pod)
{
	for (int feed = 0; feed < FEEDS; feed++) {
		const struct feed *model = &world.ticdc.feeds[feed];
		bool is_stuck = model->is_closing && model->is_stuck;

		if (!is_stuck && may_wait_for_pause_of(pod, feed))
			return true;
	}
	return false;
}

static void judge_terminating_pod(const struct pod *pod)
{
	struct need *need = need_of(pod);
	bool is_in_hook = pod->ticdc.state == CONTAINER_IN_HOOK && is_held(pod) && is_draining(pod);

	if (!has_stuck_maintainer(pod) || !is_in_hook || !has_watched(pod, 0) ||
	    is_recent(truth_of(pod)->headless_ms, SECOND))
		need->unseen_ms = sim_now_ms();
	note_if(is_in_hook && may_wait_for_other_changefeed(pod), &need->pausing_ms);
	if (is_recent(need->unseen_ms, LET_GO_MS))
		return;
	if (is_recent(need->pausing_ms, READ_MS))
		sim_count("gate: a pod with a stuck maintainer waited for another changefeed");
	else
		sim_object("%s is still held, although a maintainer is stuck in it", pod->name);
}

static bool is_lost(const struct pod *pod)
{
	return pod->node_lost_ms != NEVER;
}

/* Notes the pods that lack a destination because of this pod. Its restart must have been possible since their
 * deletion, or for as long as the controller needs to act. */
static void note_stranded_pods(const struct pod *drained)
{
	int64_t possible_ms = need_of(drained)->unmet.ms;
	int64_t span_ms = td_min_ms(RESTART_MS, sim_now_ms() - truth_of(drained)->wanted_ms);
	bool reports_late = possible_ms && pod_has_sidecar(drained) && !has_been_sound(drained, span_ms);
	bool is_repeated = world.elected_ms > truth_of(drained)->wanted_ms && has_other_pod(drained, is_lost);

	if (!possible_ms || is_listed("late-restart", reports_late || is_repeated))
		return;
	FOR_EACH_REPLICA (pod)
		if (is_stranded(pod) && (possible_ms > STALL_MS || is_recent(pod->deleted_ms, possible_ms + SECOND)))
			truth_of(pod)->stranded_by_us_ms = sim_now_ms();
}

static bool may_stop_scheduling(const struct pod *draining)
{
	bool is_followed = is_ours_to_restart(draining) && !is_in_listed_gap(draining);
	bool has_controller = world.release.template && is_undisturbed();
	bool can_be_let_go = pod_is_terminating(draining) && waits_in_hook(draining) && has_watched(draining, CAUSE_MS);
	bool lacks_capture = !has_destination(draining) && !can_be_let_go && !need_of(draining)->unmet.ms;

	if (is_listed("stall-sidecar-hung", pod_is_terminating(draining) && has_trouble(draining, TROUBLE_SIDECAR_HUNG)))
		return true;
	if (is_listed("no-placement", lacks_capture || is_coordinator_hung()))
		return true;
	return is_listed("no-placement", !pod_is_terminating(draining) && !(is_followed && has_controller));
}

static void judge_placement(void)
{
	static int64_t unplaced_ms[FEEDS_MAX];
	const struct pod *draining = NULL;

	FOR_EACH_POD (pod)
		if (world.ticdc.arch == NATIVE && is_draining(pod) && !may_stop_scheduling(pod))
			draining = pod;
	for (int feed = 0; feed < FEEDS; feed++) {
		if (is_paused(feed) || capture_runs(piece_of(feed, 0)->at) || piece_of(feed, 0)->to != NOBODY)
			unplaced_ms[feed] = 0;
		else if (draining)
			unplaced_ms[feed] += SLOW_TICK_MS;
		if (draining && unplaced_ms[feed] >= UNPLACED_MS)
			sim_object("a maintainer has been unplaced for 90 s, while %s is draining", draining->name);
	}
}

void judge_needed_restarts(void)
{
	judge_placement();
	FOR_EACH_REPLICA (pod) {
		struct need *need = need_of(pod);

		note_if(may_pass_budget(pod), &need->allowed_ms);
		note_if(has_other_pod(pod, may_wait), &need->awaited_ms);
		judge_terminating_pod(pod);
		if (outlasts(&need->unmet, must_restart(pod) && world.release.template && !is_in_listed_gap(pod),
			     RESTART_MS))
			sim_object("rule 2: replication needs the restart of %s, and the controller keeps it", pod->name);
		note_stranded_pods(pod);
	}
}

bool may_stop_for_maintainer(const struct pod *pod)
{
	int64_t patience_ms = world.traits.hangs_stop_table_0 ? STOPPED_MS : STUCK_MS;
	bool may_write_sync_point = is_stuck_near_sync_point(pod) && !world.traits.hangs_stop_table_0;

	if (pod_is_terminating(pod) && !may_write_sync_point)
		patience_ms = TERMINATING_MS;
	return !is_recent(maintainer_stuck_since_ms(pod), patience_ms - SECOND);
}

void judge_budget_refusal(const struct pod *pod)
{
	need_of(pod)->refused_ms = sim_now_ms();
}

void judge_deletion(const struct pod *pod, const struct api_request *request)
{
	struct need *need = need_of(pod);
	int64_t awaited_ms = has_other_pod(pod, may_wait) ? sim_now_ms() : need->awaited_ms;
	/* The wait of another pod may have ended just before this pod became empty. */
	int64_t needed_ms = holds_work(pod) ? need->allowed_ms : later(need->allowed_ms, awaited_ms);

	record_of(pod)->was_deleted = true;
	sim_count("judge: a pod was deleted past a budget");
	if (need->refused_ms < request->sent_ms - FRESH_MS)
		sim_fail("budget: %s is deleted, although no budget has refused its eviction", pod->name);
	if (!may_pass_budget(pod) && needed_ms < request->sent_ms - FRESH_MS - REPORT_MS)
		sim_fail("budget: %s is deleted, although replication does not need its restart", pod->name);
}
