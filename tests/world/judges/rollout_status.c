/* What the controller says: its status and Events (rule 3), lost protection (rule 4), the refusal
 * mark, and what the first look shows (rule 6). */
#include "rollout.h"

#include <string.h>

#define WATCH_RECOVERY_MS SECONDS(120) /* a restart of the API server, and the backoff of a watch and a list */
#define OUTAGE_MS SECONDS(30)	       /* the longest restart of the API server, and the start of a pod */
#define REPEAT_MS SECONDS(180)	       /* a stall that comes back this soon needs no second Event */
#define AFTERMATH_MS SECONDS(180)      /* a mishap explains a Warning for so long after its end */
#define NOTICE_MS SECONDS(10)	       /* to report what a watch shows */

static bool has_condition(const json_t *template, const char *type, const char *status)
{
	return is_equal(text_at(item_with(node_at(template, "status.conditions"), "type", type), "status"), status);
}

static long long number_at(const json_t *object, const char *path)
{
	return json_integer_value(node_at(object, path));
}

struct claim read_claim(const json_t *template)
{
	if (!template || number_at(template, "status.observedGeneration") != number_at(template, "metadata.generation"))
		return (struct claim){.reason = ""};
	return (struct claim){
		.reason = text_at(template, "status.reason"),
		.is_ready = has_condition(template, "Ready", "True"),
		.is_stalled = has_condition(template, "Stalled", "True"),
		.is_unprotected = has_condition(template, "NewPodsProtected", "False"),
		.is_marked = is_marked_refused(template),
		.has_given_up = item_with(node_at(template, "status.conditions"), "reason", "GaveUp") != NULL,
	};
}

/* ---- Events ---- */

static bool has_warning_since(const char *reason, int64_t since_ms)
{
	const json_t *warned_ms = json_object_get(judge.warned_ms, reason);

	return warned_ms && json_integer_value(warned_ms) >= since_ms;
}

#define OF(mishap) (1U << MISHAP_##mishap)

/* True if a mishap of this set lasts, or its effects may. */
static bool has_recent_mishap(unsigned set)
{
	for (enum mishap mishap = MISHAP_POD; mishap < MISHAP_COUNT; mishap++) {
		int64_t until_ms = world.mishap_until_ms[mishap];

		if ((set >> mishap & 1) && until_ms && is_recent(until_ms, AFTERMATH_MS))
			return true;
	}
	return false;
}

static bool has_started_without_api_server(const struct pod *controller)
{
	int64_t served_ms = later(world.pods_served_ms, world.requests_served_ms);

	return is_recent(served_ms, WATCH_RECOVERY_MS) && controller->created_ms > served_ms - OUTAGE_MS;
}

/* True if the pod with this uid was empty at its eviction, and a stale watch may have hidden that. The controller then
 * evicts it up to a minute late, with the false Warning RestartedForStall. */
static bool may_have_missed_drain_end(const char *uid)
{
	const struct pod *pod = pod_with_uid(uid);

	return pod && record_of(pod)->was_evicted_empty && has_fault(FAULT_STALE_WATCH);
}

/* True if the world has a cause for a Warning with this reason, about the object with this uid. */
static bool has_cause(const char *reason, const char *uid)
{
	static const struct {
		const char *reason;
		unsigned mishaps;
	} causes[] = {
		{"WaitingForPod", OF(POD) | OF(MOVES) | OF(REFUSAL) | OF(INJECTION)},
		{"Draining", OF(POD) | OF(MOVES) | OF(CHANGEFEED)},
		{"NotDrained", OF(POD) | OF(MOVES) | OF(CONTROLLER)},
		{"NoProgress", OF(POD) | OF(CHANGEFEED)},
		{"Refused", OF(POD) | OF(REFUSAL) | OF(INJECTION) | OF(CONTROLLER)},
		{"Paused", OF(REFUSAL)},
		{"EvictionsRefused", OF(REFUSAL)},
		{"InVain", OF(INJECTION)},
		{"RestartedForStall", OF(POD) | OF(MOVES) | OF(CHANGEFEED)},
		{"DrainSlotTaken", OF(POD)},
		{"WaitingForSlot", OF(POD) | OF(MOVES) | OF(REFUSAL)},
		{"NotReady", OF(CONTROLLER)},
		{"RolloutNotPossible", OF(CONTROLLER)},
		/* The controller records these as the helper of a pod. */
		{"Undrained", OF(POD) | OF(MOVES) | OF(CONTROLLER)},
		{"Stalled", OF(MOVES) | OF(CHANGEFEED)},
		{"RowsAtRisk", OF(POD) | OF(MOVES) | OF(CHANGEFEED)},
		{"TiCDCStillRunning", OF(POD)},
	};

	if (is_equal(reason, "Refused") && world.traits.refuses_image_updates)
		return true;
	if (is_listed("stale-watch", is_equal(reason, "RestartedForStall") && may_have_missed_drain_end(uid)))
		return true;
	if (is_equal(reason, "BudgetBypassed"))
		return pod_with_uid(uid) && record_of(pod_with_uid(uid))->was_deleted;
	/* A new pod keeps its lack of a sidecar, however long ago the mishap was. */
	if (is_equal(reason, "InVain") && judge.drifted_new_pods && world.mishap_until_ms[MISHAP_INJECTION])
		return true;
	if (is_equal(reason, "NotReady") && has_started_without_api_server(controller_newest()))
		return true;
	for (size_t i = 0; i < sizeof(causes) / sizeof(causes[0]); i++)
		if (is_equal(causes[i].reason, reason))
			return has_recent_mishap(causes[i].mishaps);
	return false;
}

void judge_event(const json_t *event)
{
	const char *reason = text_at(event, "reason");
	/* These follow from the mode and the traits alone. */
	bool needs_no_fault =
		is_equal(reason, "NoSidecar") || is_equal(reason, "ProtectionLost") || is_equal(reason, "NotRemoved");

	sim_trace("event", "%s %s: %s", text_at(event, "type"), reason, text_at(event, "message"));
	if (!is_equal(text_at(event, "type"), "Warning"))
		return;
	if (is_equal(reason, "EvictionsRefused"))
		sim_count("judge: a Warning said that a budget blocks node drains");
	if (!judge.warned_ms)
		judge.warned_ms = json_object();
	(void)json_object_set_new(judge.warned_ms, reason, json_integer(sim_now_ms()));
	if (!has_cause(reason, text_at(event, "involvedObject.uid")) && !needs_no_fault)
		sim_object("rule 3: a Warning %s, but nothing of that kind is wrong: %s", reason, text_at(event, "message"));
}

/* ---- when the status is written ---- */

static void judge_first_look(const json_t *template)
{
	bool has_pod_template = world.owners[0].kind != OWNER_GROUP;
	bool is_grace_cut = world.traits.cuts_grace_periods && world.traits.grace_s > CUT_GRACE_S;
	bool replaces_pods = false;

	sim_count("judge: a first look ended");
	FOR_EACH_REPLICA (pod) {
		if (pod->created_ms > 0 || !pod->is_shown_ready || !has_drifted(pod))
			continue;
		if (!pod_has_sidecar(pod) && !truth_of(pod)->was_examined && pod->ready_since_ms < world.release.changed_ms)
			sim_object("rule 3: Looking, before TiCDC in %s has been examined", pod->name);
		replaces_pods |= pod->version.text != world.release.version.text;
	}
	if (!replaces_pods || has_recent_mishap(OF(POD) | OF(REFUSAL) | OF(INJECTION) | OF(CONTROLLER)) ||
	    is_injection_hidden())
		return;
	if (is_grace_cut && !has_condition(template, "GracePeriodKept", "False"))
		sim_object("rule 6: the first look does not show that the grace period is cut");
	if (world.traits.has_staged_ticdc && has_pod_template && !has_condition(template, "TiCDCUnchanged", "False"))
		sim_object("rule 6: the first look does not show that TiCDC would change");
}

static void judge_completion(const struct api_request *request)
{
	FOR_EACH_REPLICA (pod)
		if (record_of(pod)->matching_ms < request->sent_ms - FRESH_MS)
			sim_object("rule 3: the status becomes Complete while %s does not match", pod->name);
	if (judge.missing.ms > NOTICE_MS && is_pod_missing())
		sim_object("rule 3: the status becomes Complete while a pod is missing");
	if (has_unended_pause() && judge.resumed_ms < request->sent_ms - FRESH_MS)
		sim_object("rule 3: the status becomes Complete while our pause is open");
}

/* A finished rollout outlasts a pod that is briefly away, but it does not finish beside such a
 * pod. */
static void judge_finish(const struct api_request *request)
{
	judge_progress("the rollout becomes Complete", request);
	FOR_EACH_REPLICA (pod)
		if (!has_ended(pod) && record_of(pod)->ready_ms < request->sent_ms - FRESH_MS)
			sim_object("rule 3: the rollout becomes Complete while %s is not Ready", pod->name);
}

/* A plain stop waits for each changefeed, whenever that has fallen behind. */
static bool may_need_plain_stop(void)
{
	FOR_EACH_REPLICA (pod)
		if (is_cluster_undrainable() && !has_pausing_hook(pod))
			return true;
	return false;
}

static bool names_any_changefeed(const char *message)
{
	for (int feed = 0; feed < FEEDS; feed++)
		if (strstr(message, changefeed_names[feed]))
			return true;
	return false;
}

/* The controller's cache has no names of paused changefeeds, but their report has. */
static bool names_report_of_open_pause(const char *message)
{
	const json_t *report;

	for (size_t i = 0; (report = api_at("drainrequests", i)); i++)
		if (node_at(report, "status.pause") && strstr(message, text_at(report, "metadata.name")))
			return true;
	return false;
}

static void judge_new_reason(const json_t *template, const struct api_request *request)
{
	const char *reason = judge.claim.reason;
	const char *message = text_at(template, "status.message");

	if (is_equal(reason, "Looking"))
		judge_first_look(template);
	if (is_equal(reason, "Complete"))
		judge_completion(request);
	if (is_equal(reason, "NoProgress") && !names_any_changefeed(message) && !names_report_of_open_pause(message))
		sim_object("rule 6: NoProgress names no changefeed");
	if (is_equal(reason, "NoProgress") && world.traits.has_stuck_changefeed && !may_need_plain_stop() &&
	    strstr(message, "default/users"))
		sim_object("rule 6: the rollout waits for a changefeed that has never replicated");
}

void judge_status_write(const json_t *before, const json_t *after, const struct api_request *request)
{
	const struct claim former = judge.claim, claim = read_claim(after);
	bool is_new_reason = !is_equal(claim.reason, former.reason);

	judge.claim = claim;
	note_truth();
	if (sim_is_tracing())
		sim_trace("status", "generation %lld%s%s%s%s, %s: %s", number_at(after, "status.observedGeneration"),
			  claim.is_ready ? ", Ready" : "", claim.is_stalled ? ", STALLED" : "",
			  claim.is_unprotected ? ", UNPROTECTED" : "", claim.is_marked ? ", MARKED" : "",
			  text_at(after, "status.reason"), text_at(after, "status.message"));
	if (number_at(after, "status.observedGeneration") < number_at(before, "status.observedGeneration"))
		sim_object("rule 5: the status of an older spec is written over that of a newer spec");
	if (claim.is_ready && claim.is_stalled)
		sim_object("rule 3: the status is both Ready and Stalled");
	if (!former.is_ready && is_equal(claim.reason, "Complete"))
		judge_finish(request);
	if (claim.is_ready)
		progress_reset();
	if (is_new_reason)
		judge_new_reason(after, request);
	if (claim.is_stalled && (!former.is_stalled || is_new_reason)) {
		sim_count("judge: the rollout stalled");
		judge.stalled_since_ms = sim_now_ms();
	}
	if (claim.is_unprotected && !former.is_unprotected)
		sim_count("judge: lost protection was reported");
	if (claim.is_unprotected && mode_injects(world.release.mode) && !judge.sidecar_may_have_been_lost)
		sim_object("rule 4: protection is reported as lost, but every new pod would have got its sidecar");
	if (claim.is_marked && !former.is_marked)
		sim_count("judge: the refusal mark was set");
	if (claim.is_marked && !judge.sidecar_may_have_been_refused)
		sim_object("mark: it is set, but no pod was ever refused for its sidecar");
}

/* ---- at every tick ---- */

static void judge_complete(void)
{
	bool is_complete = is_equal(judge.claim.reason, "Complete");

	FOR_EACH_REPLICA (pod)
		if (outlasts(&record_of(pod)->drifted, is_complete && prevents_completion(pod), NOTICE_MS))
			sim_object("rule 3: Complete, but %s does not match", pod->name);
	if (outlasts(&judge.missing, is_pod_missing(), POLL_MS) && is_complete)
		sim_object("rule 3: Complete, but a pod has been missing for two minutes");
}

/* True if a pod is to be replaced, nothing else is waited for, and no pod could be replaced. */
static bool is_rollout_blocked(void)
{
	enum mode mode = world.release.mode;
	bool has_work = false;

	if (!world.release.template || mode == MODE_NEW_PODS || is_pod_missing())
		return false;
	FOR_EACH_REPLICA (pod) {
		if (!is_available(pod) || !is_blocked(pod))
			return false;
		has_work |= has_drifted(pod) && (mode == MODE_REMOVE || pod->version.text != world.release.version.text);
	}
	return has_work;
}

static void judge_stall(void)
{
	const struct claim *claim = &judge.claim;
	bool is_event_due = claim->is_stalled && sim_now_ms() - judge.stalled_since_ms > STALL_MS;
	bool was_undisturbed = judge.undisturbed_from_ms <= judge.stalled_since_ms;

	if (outlasts(&judge.unreported_block, !claim->is_stalled && is_rollout_blocked(), POLL_MS))
		sim_object("rule 3: no pod could be replaced, but the status is %s and not Stalled", claim->reason);
	if (is_event_due && was_undisturbed && !has_warning_since(claim->reason, judge.stalled_since_ms - REPEAT_MS))
		sim_object("rule 3: the stall %s has no Warning Event", claim->reason);
}

static bool is_injecting(void)
{
	return world.release.template && mode_injects(world.release.mode);
}

static bool is_protection_expected(void)
{
	if (is_injecting())
		return true;
	FOR_EACH_REPLICA (pod)
		if (pod_has_sidecar(pod) && !pod_is_terminating(pod))
			return judge.template_mode != MODE_REMOVE;
	return false;
}

static void judge_protection(void)
{
	const struct pod *controller = controller_newest();
	bool is_gauge_set = controller && controller->daemon && daemon_reports_protection_lost(controller->daemon);
	bool loses_sidecar = has_fault(FAULT_WEBHOOK_AWAY) || has_fault(FAULT_SIDECAR_REFUSED);
	bool is_lost = is_protection_expected() && (!is_injecting() || (loses_sidecar && !is_injection_hidden()));
	bool may_fail = may_lose_sidecar() || has_fault(FAULT_PODS_REFUSED) || has_fault(FAULT_OTHER_WEBHOOK_FAILS);
	bool is_fine = is_injecting() ? !may_fail : world.release.template && !is_protection_expected();

	note_if(!is_gauge_set && is_undisturbed(), &judge.loss_unreported_ms);
	if (outlasts(&judge.lost, is_lost, POLL_MS)) {
		if (world.release.template && !judge.claim.is_unprotected)
			sim_object("rule 4: a new pod would get no sidecar, and no condition says so");
		if (!is_gauge_set)
			sim_object("rule 4: a new pod would get no sidecar, and the metric does not say so");
		if (!has_warning_since("ProtectionLost", judge.loss_unreported_ms))
			sim_object("rule 4: a new pod would get no sidecar, and no Event says so");
	}
	if (outlasts(&judge.protected, is_fine, POLL_MS) && (judge.claim.is_unprotected || is_gauge_set))
		sim_object("rule 4: protection is reported as lost, but it is not");
}

static void judge_refusal_mark(void)
{
	bool is_refused = has_fault(FAULT_SIDECAR_REFUSED) && !has_fault(FAULT_WEBHOOK_AWAY) && !is_injection_hidden();
	/* No quota of this world has room for a pod but not for its sidecar. */
	bool may_be_refused = has_fault(FAULT_SIDECAR_REFUSED);

	if (outlasts(&judge.refused, is_injecting() && is_refused, POLL_MS) && !judge.claim.is_marked)
		sim_object("mark: pods are refused for their sidecar, and it is not set");
	if (outlasts(&judge.wrong_mark, judge.claim.is_marked && !may_be_refused, POLL_MS))
		sim_object("mark: it is set, but the sidecar is not what is refused");
}

void judge_rollout_status(void)
{
	judge_complete();
	judge_stall();
	judge_protection();
	judge_refusal_mark();
}
