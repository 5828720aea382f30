/* What the controller does to pods, and what it must not leave undone: rules 1, 2 and 6. */
#include "../later_versions.h"
#include "rollout.h"

#include <string.h>

/* 2 s and a tick. On a bad network the read itself takes time, and FRESH_MS applies. */
#define FRESH_LOAD_MS (SECONDS(2) + SLOW_TICK_MS)
#define RESUME_MS SECONDS(70)
#define HEADLESS_MS SECONDS(60)
#define STUCK_RESUME_MS SECONDS(300) /* no stop waits for longer for a pause to end */

/* True if what was last so at last_ms is recent enough for this request to rest on it. */
static bool is_fresh(int64_t last_ms, const struct api_request *request)
{
	return last_ms >= request->sent_ms - FRESH_MS;
}

/* ---- beginning with a pod ---- */

static void judge_scope(const struct pod *pod)
{
	if (pod->owner->opts_out)
		sim_fail("scope: the controller touches %s, which has opted out", pod->name);
	else if (!is_in_scope(pod))
		sim_fail("scope: the controller touches %s, which rolloutOnly does not name", pod->name);
}

static void judge_disruption(const struct pod *target, const char *what, const struct api_request *request)
{
	if (!is_fresh(process_of(sender_of(request))->current_ms, request))
		sim_object("rule 5: %s %s by a controller of another version", target->name, what);
	if (!is_fresh(record_of(target)->available_ms, request))
		return; /* the repair of a broken pod waits for no other pod */
	FOR_EACH_REPLICA (pod)
		if (!has_ended(pod) && !is_fresh(record_of(pod)->available_ms, request))
			sim_object("rule 6: %s %s while %s is not available", target->name, what, pod->name);
	if (!is_fresh(judge.no_pod_missing_ms, request))
		sim_object("rule 6: %s %s while a pod is missing", target->name, what);
}

void judge_image_update(const struct pod *pod, const struct api_request *request)
{
	note_truth();
	sim_count("judge: a sidecar got a new image");
	judge_scope(pod);
	judge_disruption(pod, "gets a new image", request);
}

static void judge_new_replacement(const struct pod *target, const char *what, const struct api_request *request)
{
	bool wants_sidecar = world.release.mode == MODE_ALL_PODS && sim_now_ms() - world.release.changed_ms > SECONDS(30);

	judge_scope(target);
	if (!record_of(target)->was_outdated)
		sim_fail("scope: %s %s, although it matches, and no user wants it restarted", target->name, what);
	judge_disruption(target, what, request);
	if (!is_fresh(judge.replacing_mode_ms, request))
		sim_fail("rule 6: %s %s in the mode %s", target->name, what, mode_names[world.release.mode]);
	if (request->verb == TD_KUBE_CREATE && is_equal(request->plural, "drainrequests") && is_draining(target)) {
		sim_count("judge: the rollout took over a drain that had begun");
		return;
	}
	if (!is_fresh(record_of(target)->admissible_ms, request) || !is_fresh(judge.unpaused_ms, request))
		sim_object("rule 6: %s %s, but could not be replaced", target->name, what);
	if (!is_fresh(record_of(target)->evictable_ms, request))
		sim_object("rule 6: %s %s, but a budget forbids its eviction", target->name, what);
	if (wants_sidecar && !is_fresh(judge.injected_ms, request))
		sim_object("rule 5: %s %s, but its successor would get no sidecar", target->name, what);
}

void judge_new_drain(const struct pod *target, const struct api_request *request)
{
	struct pod_record *record = record_of(target);
	bool is_repeated = record->is_requested;
	bool has_stalled_changefeed = judge.stalled_changefeed.ms > FRESH_MS && has_fault(FAULT_CHANGEFEED_STALLS);

	note_truth();
	if (!is_taken_out(target))
		record->requested_capture = target->capture;
	record->is_requested = true;
	record->requested_ms = sim_now_ms();
	if (is_repeated || is_restart_wanted(target) || is_fresh(record->emergency_ms, request))
		return;
	judge_new_replacement(target, "is drained", request);
	if (is_available(target))
		judge_progress("the next drain begins", request);
	progress_note_action(request, false);
	if (!is_undisturbed() || !is_available(target))
		return;
	FOR_EACH_REPLICA (pod)
		if (pod != target && is_taken_out(pod))
			sim_object("rule 2: %s is drained while the drain of %s is not finished", target->name, pod->name);
	if (has_stalled_changefeed && world.release.mode != MODE_REMOVE)
		sim_object("rule 6: %s is drained, but a changefeed has stood still since the last replacement",
			   target->name);
}

/* ---- rule 1 ---- */

/* The oldest time whose facts about TiCDC an eviction may rest on. */
static int64_t oldest_fact_ms(const struct api_request *request)
{
	return request->sent_ms - (is_undisturbed() ? FRESH_LOAD_MS : FRESH_MS);
}

/* True if a drain was requested for the pod, and TiCDC's version or another cause has ruled it out. */
static bool is_evicted_for_version(const struct pod *pod)
{
	const struct pod_record *record = record_of(pod);
	bool is_refused = record->is_requested && record->ruled_out_ms >= record->requested_ms;

	return is_serving(&pod->ticdc) && (is_refused || is_undrained_restart_wanted(pod));
}

/* Unless a drain had begun, the eviction itself is the disruption, and nothing makes it urgent. */
static void judge_eviction_for_version(const struct pod *pod, const struct api_request *request)
{
	if (is_fresh(record_of(pod)->hooked_ms, request))
		sim_count("judge: a pod of an undrainable version was left to its hook");
	else if (is_capture_stopping(pod->capture))
		sim_count("judge: a drained pod was evicted after a later version had joined");
	else if (is_fresh(judge.keeping_up_ms, request))
		sim_count("judge: a pod of an undrainable version got a plain stop");
	else
		sim_fail("rule 1: %s is evicted beside a changefeed that lags, and no hook pauses that", pod->name);
	if (request->verb == TD_KUBE_DELETE || truth_of(pod)->is_grace_cut)
		sim_fail("rule 1: %s is stopped in haste, although only its version keeps it undrained", pod->name);
	if (!is_fresh(judge.resumed_ms, request) && is_recent(judge.resumed_ms, STUCK_RESUME_MS) &&
	    !is_capture_stopping(pod->capture))
		sim_object("rule 6: %s is evicted undrained before the last pause has ended", pod->name);
	if (is_undrained_restart_wanted(pod) || is_draining(pod))
		return;
	judge_new_replacement(pod, "is evicted undrained", request);
	if (is_available(pod))
		judge_progress("the next pod is evicted undrained", request);
}

static void judge_eviction_with_work(const struct pod *pod, const struct api_request *request)
{
	const struct pod_record *record = record_of(pod);

	if (is_listed("unseen-end", record->empty_ms >= oldest_fact_ms(request))) {
		sim_count("judge: a pod got tables between the last check and its eviction");
	} else if (is_listed("stall-stuck-maintainer", may_stop_for_maintainer(pod))) {
		sim_count("judge: a pod was evicted for its stuck maintainer");
	} else if (is_listed("drained-pod-runs", is_fresh(record->last_hope_ms, request))) {
		sim_count("judge: a pod was evicted because TiCDC had no coordinator");
		if (is_undisturbed() && !strstr(text_at(world.release.template, "status.message"), "no coordinator"))
			sim_object("rule 2: %s is evicted with tables, and the status does not say why", pod->name);
	} else if (is_listed("stall-stalled-work", is_fresh(record->emergency_ms, request))) {
		sim_count(world.ticdc.arch == CLASSIC ? "judge: a pod was evicted because its resignation hung"
						      : "judge: a sick pod was evicted for a terminating pod");
	} else if (is_listed("stall-stalled-and-waiting", is_fresh(record->blocked_ms, request))) {
		sim_count("judge: a blocked restart was left to the hook");
	} else {
		sim_fail("rule 1: %s is evicted with %d tables", pod->name, work_of(pod));
	}
}

/* A new coordinator knows of no drain, and may be about to refill the pod. */
static void judge_proof(const struct pod *pod, const struct api_request *request)
{
	bool has_new_coordinator = cluster_has_coordinator() && world.ticdc.coordinator != truth_of(pod)->drained_by;
	bool can_know = world.elected_ms < oldest_fact_ms(request) && !is_fresh(judge.coordinator_silent_ms, request);
	bool has_stayed_empty = !is_recent(later(world.elected_ms, truth_of(pod)->work_ms), READ_MS);

	if (!(is_taken_out(pod) || is_restart_wanted(pod)) || !has_new_coordinator || !can_know)
		return;
	if (is_taken_out(pod) || !has_stayed_empty)
		sim_object("rule 1: %s is evicted on the word of an earlier coordinator", pod->name);
}

void judge_eviction(const struct pod *pod, const struct api_request *request)
{
	const struct pod_record *record = record_of(pod);
	bool is_deletion = request->verb == TD_KUBE_DELETE;
	const json_t *options = is_deletion ? request->body : node_at(request->body, "deleteOptions");
	int tables = work_of(pod);
	bool is_for_stall;
	bool is_for_version;

	note_truth();
	is_for_stall = is_fresh(later(record->emergency_ms, record->blocked_ms), request);
	truth_of(pod)->is_grace_cut = node_at(options, "gracePeriodSeconds") != NULL;
	if (truth_of(pod)->is_grace_cut && !has_closing_maintainer(pod) && may_have_own_stall(pod))
		sim_fail("rows: the controller shortens the grace period of %s, whose tables cannot close", pod->name);
	sim_trace("judge", "%s is evicted with %d tables", pod->name, tables);
	judge.evicted_ms = sim_now_ms();
	is_for_version = !is_for_stall && is_evicted_for_version(pod);
	if (is_for_version)
		judge_eviction_for_version(pod, request);
	progress_note_action(request, true);
	if (is_deletion)
		judge_deletion(pod, request);
	if (!is_for_version && (!is_for_stall || !tables))
		judge_proof(pod, request);
	replica_of(pod)->is_last_pod_evicted = true;
	record_of(pod)->was_evicted_empty = tables == 0;
	if (!is_equal(text_at(options, "preconditions.uid"), pod->uid))
		sim_fail("rule 1: the eviction of %s names no uid, so it could hit the next pod", pod->name);
	if (tables > 0 && !is_for_version)
		judge_eviction_with_work(pod, request);
	else if (tables == 0)
		sim_count("judge: an empty pod was evicted");
	if (!is_fresh(record->admissible_ms, request))
		sim_object("rule 1: %s is evicted, but its successor would be refused", pod->name);
	if (!is_fresh(judge.unpaused_ms, request))
		sim_object("rule 1: %s is evicted while its owner is paused", pod->name);
	if (is_restart_wanted(pod)) {
		judge_restart(pod);
		return;
	}
	if (is_undrained_restart_wanted(pod)) {
		judge_undrained_restart(pod, request);
		return;
	}
	if (is_for_stall && !record->is_requested)
		return;
	if (!record->is_requested)
		judge_new_replacement(pod, "is evicted", request);
	if (request->sent_ms < world.release.changed_ms + FRESH_MS)
		return; /* it may still belong to the previous spec */
	if (++replica_of(pod)->evictions > REPLACEMENTS_MAX)
		sim_object("rule 5: %s is replaced more than %d times in a row for one spec", pod->name, REPLACEMENTS_MAX);
}

/* ---- rule 2 ---- */

bool may_lose_sidecar(void)
{
	return has_fault(FAULT_WEBHOOK_AWAY) || has_fault(FAULT_SIDECAR_REFUSED) || has_fault(FAULT_QUOTA_CUT);
}

bool may_be_blocked(const struct pod *pod)
{
	return is_blocked(pod) || may_lose_sidecar() || !world.release.template;
}

/* True if an open DrainRequest says Drained of the process that runs in the pod. */
static bool is_reported_drained(const struct pod *pod)
{
	const struct record *request;

	for (int i = 0; (request = record_at(i)); i++) {
		bool is_current = request->subject == pod && is_about_last_process(pod, node_at(request->object, "status"));

		if (is_current && has_phase(request->object, "Drained") && !is_closed(request->object))
			return true;
	}
	return false;
}

static void judge_begun_drain(const struct pod *pod)
{
	struct pod_record *record = record_of(pod);
	bool is_due = is_taken_out(pod) && is_drained(pod) && is_reported_drained(pod);
	bool is_reported = judge.claim.is_stalled || !world.release.template;
	bool has_obstacle = is_taken_out(pod) && may_be_blocked(pod);
	bool is_excused = (may_be_blocked(pod) && is_reported) || (!is_taken_out(pod) && is_in_listed_gap(pod));
	int64_t eviction_ms = record->has_met_obstacle ? RESUME_MS : STALL_MS;

	record->has_met_obstacle |= is_taken_out(pod) && (has_obstacle || !is_undisturbed());
	if (outlasts(&record->unreported, is_due && !is_reported, STALL_MS))
		sim_object("rule 2: %s is drained, and is neither evicted nor is the rollout Stalled", pod->name);
	if (record->unreported.ms > POLL_MS)
		sim_object("rule 2: the rollout leaves %s drained in silence", pod->name);
	if (outlasts(&record->unfinished, is_due && !has_obstacle, eviction_ms))
		sim_object("rule 2: %s is drained, and nothing forbids its eviction", pod->name);
	if (outlasts(&record->headless, is_last_hope(pod) && !is_excused, HEADLESS_MS))
		sim_object("rule 2: TiCDC has no coordinator until %s restarts", pod->name);
}

void judge_begun_drains(void)
{
	(void)outlasts(&judge.stalled_changefeed, world.stalled_since_ms == judge.evicted_ms, NEVER);
	FOR_EACH_REPLICA (pod)
		judge_begun_drain(pod);
}
