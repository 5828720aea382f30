/* The table of the causes for which the controller stops a pod, after the tests of its rows.
 *
 * To add a cause, write one test function and one row in this file, and no other code. stops.h
 * explains the columns. Then add a case to tests/unit/test_controller_stops.c.
 *
 * Only the first row that applies decides, so a row hides the terms of the rows below it. A pod
 * with a cause counts as being replaced: it is stopped in any mode, and does not wait for other
 * pods. So a test must set its own limits, as is_in_drain() and has_turn_to_restart() do.
 *
 * A test reads the facts of snapshot.h, which observe.c gathers. Whether another pod is being
 * replaced is such a fact, although it follows from that pod's row. */
#include "controller/plan/stops.h"

#include "controller/plan/rules.h"

/* ---- emergencies ---- */

/* True if the pod's tables cannot close, and a terminating pod waits for that. */
static bool is_awaited_in_vain(const struct td_pod_snapshot *pod)
{
	return pod->is_awaited && pod->has_stalled_tables && !pod->terminating;
}

/* True if the pod is caught in a drain that need not be the controller's. */
static bool is_in_external_drain(const struct td_pod_snapshot *pod)
{
	return pod->is_taken_out || pod->restart.is_blocked || is_awaited_in_vain(pod);
}

/* True if any drain has a part in the pod's trouble, whether or not it asks for a restart. The
 * controller does not repair other faults of TiCDC. */
static bool is_in_drain(const struct td_pod_snapshot *pod)
{
	return td_own_drain_has_begun(pod) || is_in_external_drain(pod);
}

static bool has_hung_resignation(const struct td_snapshot *snapshot,
				 const struct td_pod_snapshot *pod)
{
	(void)snapshot;
	return pod->stays_in_office && is_in_drain(pod);
}

/* True if its drain bars the capture from elections, and no other capture gets elected. */
static bool is_last_candidate(const struct td_snapshot *snapshot, const struct td_pod_snapshot *pod)
{
	return snapshot->ticdc.is_leaderless && pod->process == TD_PROCESS_DRAINED &&
	       is_in_drain(pod);
}

static bool has_stuck_maintainer(const struct td_snapshot *snapshot,
				 const struct td_pod_snapshot *pod)
{
	(void)snapshot;
	return pod->maintainers == TD_MAINTAINER_STUCK && is_in_drain(pod);
}

static bool blocks_terminating_pod_in_silence(const struct td_snapshot *snapshot,
					      const struct td_pod_snapshot *pod)
{
	(void)snapshot;
	return is_awaited_in_vain(pod) && pod->process == TD_PROCESS_UNREACHABLE;
}

static bool blocks_terminating_pod(const struct td_snapshot *snapshot,
				   const struct td_pod_snapshot *pod)
{
	(void)snapshot;
	return is_awaited_in_vain(pod);
}

/* ---- pods that a user's request drains ---- */

/* True if the pod's restart might give TiCDC a coordinator. That is less certain than for the last
 * candidate, because TiCDC has not marked this capture, or is out of reach. */
static bool is_kept_without_coordinator(const struct td_snapshot *snapshot,
					const struct td_pod_snapshot *pod)
{
	return pod->is_taken_out && snapshot->ticdc.is_leaderless;
}

/* True if the restart is blocked although its drain has ended. Only silence has that effect. */
static bool has_restart_blocked_by_silence(const struct td_snapshot *snapshot,
					   const struct td_pod_snapshot *pod)
{
	(void)snapshot;
	return pod->restart.is_blocked && !pod->drain.is_open;
}

/* True if the drain has made no progress for restartAfterSeconds, and for at least a minute, and
 * the pod's hook can take over. In the new architecture, the pod's own tables must be stalled. A
 * hook takes over from a TiCDC that does not respond only in the classic architecture. */
static bool has_blocked_restart(const struct td_snapshot *snapshot,
				const struct td_pod_snapshot *pod)
{
	(void)snapshot;
	return pod->restart.is_blocked;
}

static bool has_closed_request(const struct td_snapshot *snapshot,
			       const struct td_pod_snapshot *pod)
{
	(void)snapshot;
	return pod->restart.is_kept && pod->restart.is_closed;
}

static bool is_kept_beside_terminating_pod(const struct td_snapshot *snapshot,
					   const struct td_pod_snapshot *pod)
{
	return pod->restart.is_kept && td_hinders_terminating_pod(snapshot, pod);
}

/* True if the pod need not be kept any longer, and no other pod is being replaced. Requests for
 * several pods thus make a rolling restart. */
static bool has_turn_to_restart(const struct td_snapshot *snapshot,
				const struct td_pod_snapshot *pod)
{
	bool awaits_replacement = td_pod_is_missing(snapshot) || td_find_pod_in_transit(snapshot);

	return pod->restart.is_keeping_over && !awaits_replacement;
}

/* True if a request waits for the restart of a pod that it cannot drain. */
static bool awaits_restart_undrained(const struct td_pod_snapshot *pod)
{
	bool is_waiting = pod->drain.restarts_pod && pod->drain.is_open && !pod->terminating;

	return is_waiting && pod->drain.is_ruled_out;
}

/* restartAfterSeconds says how long an empty pod is kept, so it delays nothing here. The pod still
 * has its work, so its restart begins a disruption, and the off switch prevents that. */
static bool has_turn_to_restart_undrained(const struct td_snapshot *snapshot,
					  const struct td_pod_snapshot *pod)
{
	if (snapshot->is_switched_off || snapshot->is_switch_unread)
		return false;
	return awaits_restart_undrained(pod) && td_other_pods_can_take_over(snapshot, pod);
}

/* ---- the table ---- */

/* The stop of an empty pod has an Event only if it bypasses a budget, so these rows share their
 * sentence. */
static const char terminating_pod_needs_it[] =
	"it is empty, and the drain of a terminating pod needs its restart";

static const char drain_is_ruled_out[] = "a drain is ruled out";

/* The first row that applies decides, so the emergencies come first. */
static const struct td_stop_cause causes[] = {
	/* Emergency: the pod's resignation as coordinator hangs. */
	{
		.test = has_hung_resignation,
		.urgency = TD_URGENCY_EMERGENCY,
		.evidence = TD_EVIDENCE_FRESH_SURVEY,
		.budget = TD_BUDGET_BYPASSED,
		.grace = TD_GRACE_SHORT_IF_ALONE,
		.situation = TD_SITUATION_EVICTING_FOR_COORDINATOR,
		.sentence = "TiCDC has no coordinator until this pod restarts",
	},
	/* Emergency: TiCDC has had no coordinator for 10 to 20 s, and the pod's drain bars it from
	 * the election. */
	{
		.test = is_last_candidate,
		.urgency = TD_URGENCY_EMERGENCY,
		.evidence = TD_EVIDENCE_FRESH_SURVEY,
		.budget = TD_BUDGET_BYPASSED,
		.grace = TD_GRACE_FULL,
		.situation = TD_SITUATION_EVICTING_FOR_COORDINATOR,
		.sentence = "TiCDC has no coordinator until this pod restarts",
	},
	/* Emergency: a maintainer is stuck in the pod. */
	{
		.test = has_stuck_maintainer,
		.urgency = TD_URGENCY_EMERGENCY,
		.evidence = TD_EVIDENCE_FRESH_SURVEY,
		.budget = TD_BUDGET_BYPASSED,
		.grace = TD_GRACE_SHORT,
		.situation = TD_SITUATION_EVICTING_FOR_MAINTAINER,
		.sentence = "the maintainer of changefeed $changefeed is stuck in it",
	},
	/* Emergency: a terminating pod waits for the pod, whose TiCDC does not respond. */
	{
		.test = blocks_terminating_pod_in_silence,
		.urgency = TD_URGENCY_EMERGENCY,
		.evidence = TD_EVIDENCE_FRESH_WATCH,
		.budget = TD_BUDGET_BYPASSED,
		.grace = TD_GRACE_NEVER_SHORT,
		.situation = TD_SITUATION_EVICTING_FOR_CAUSE,
		.sentence = "its TiCDC does not respond, and a terminating pod waits for it",
	},
	/* Emergency: a terminating pod waits for the pod, which is half drained and stalled. */
	{
		.test = blocks_terminating_pod,
		.urgency = TD_URGENCY_EMERGENCY,
		.evidence = TD_EVIDENCE_FRESH_WATCH,
		.budget = TD_BUDGET_BYPASSED,
		.grace = TD_GRACE_NEVER_SHORT,
		.situation = TD_SITUATION_EVICTING_FOR_CAUSE,
		.sentence = "its tables have stalled in the middle of its drain, and a terminating "
			    "pod waits for it",
	},
	/* A request keeps the pod drained, and TiCDC has no coordinator. */
	{
		.test = is_kept_without_coordinator,
		.urgency = TD_URGENCY_ORDINARY,
		.evidence = TD_EVIDENCE_EMPTY_POD,
		.budget = TD_BUDGET_BYPASSED_FOR_TERMINATING_POD,
		.grace = TD_GRACE_FULL,
		.situation = TD_SITUATION_EVICTING,
		.sentence = terminating_pod_needs_it,
	},
	/* A restart request has failed, because a classic TiCDC does not respond. */
	{
		.test = has_restart_blocked_by_silence,
		.urgency = TD_URGENCY_BLOCKED,
		.evidence = TD_EVIDENCE_FRESH_WATCH,
		.budget = TD_BUDGET_RESPECTED,
		.grace = TD_GRACE_FULL,
		.situation = TD_SITUATION_EVICTING_FOR_CAUSE,
		.sentence = "its restart was requested, and its TiCDC does not respond, so its "
			    "preStop hook takes over",
	},
	/* The drain of a restart request makes no progress. */
	{
		.test = has_blocked_restart,
		.urgency = TD_URGENCY_BLOCKED,
		.evidence = TD_EVIDENCE_FRESH_WATCH,
		.budget = TD_BUDGET_RESPECTED,
		.grace = TD_GRACE_FULL,
		.situation = TD_SITUATION_EVICTING_FOR_CAUSE,
		.sentence =
			"the drain for its restart (DrainRequest $drain) makes no progress, so its "
			"preStop hook takes over",
	},
	/* A restart request was deleted, or has failed, after its drain began. */
	{
		.test = has_closed_request,
		.urgency = TD_URGENCY_ORDINARY,
		.evidence = TD_EVIDENCE_EMPTY_POD,
		.budget = TD_BUDGET_BYPASSED_FOR_TERMINATING_POD,
		.grace = TD_GRACE_FULL,
		.situation = TD_SITUATION_EVICTING,
		.sentence = terminating_pod_needs_it,
	},
	/* A restart request keeps the pod, and a terminating pod waits for it or needs its
	 * replacement. */
	{
		.test = is_kept_beside_terminating_pod,
		.urgency = TD_URGENCY_ORDINARY,
		.evidence = TD_EVIDENCE_EMPTY_POD,
		.budget = TD_BUDGET_BYPASSED_FOR_TERMINATING_POD,
		.grace = TD_GRACE_FULL,
		.situation = TD_SITUATION_EVICTING,
		.sentence = terminating_pod_needs_it,
	},
	/* A restart request has kept the pod for its time, or a rollout needs to go on. */
	{
		.test = has_turn_to_restart,
		.urgency = TD_URGENCY_ORDINARY,
		.evidence = TD_EVIDENCE_EMPTY_POD,
		.budget = TD_BUDGET_RESPECTED,
		.grace = TD_GRACE_FULL,
		.situation = TD_SITUATION_EVICTING,
		.sentence = "it is empty, and its restart is due",
	},
	/* A restart request has found that its pod's drain is ruled out. */
	{
		.test = has_turn_to_restart_undrained,
		.urgency = TD_URGENCY_ORDINARY,
		.evidence = TD_EVIDENCE_ROWS_ARE_SAFE,
		.budget = TD_BUDGET_RESPECTED,
		.grace = TD_GRACE_FULL,
		.situation = TD_SITUATION_EVICTING_UNDRAINED,
		.sentence = drain_is_ruled_out,
	},
};
#define CAUSE_COUNT (sizeof(causes) / sizeof(causes[0]))

/* A rollout replaces the pod. These last two rows have no test, because plan.c chooses that pod. */
static const struct td_stop_cause rollout = {
	.urgency = TD_URGENCY_ORDINARY,
	.evidence = TD_EVIDENCE_EMPTY_POD,
	.budget = TD_BUDGET_BYPASSED_FOR_TERMINATING_POD,
	.grace = TD_GRACE_FULL,
	.situation = TD_SITUATION_EVICTING,
	.sentence = terminating_pod_needs_it,
};

/* The same, but the controller's request has found that a drain is ruled out. */
static const struct td_stop_cause rollout_undrained = {
	.urgency = TD_URGENCY_ORDINARY,
	.evidence = TD_EVIDENCE_ROWS_ARE_SAFE,
	.budget = TD_BUDGET_RESPECTED,
	.grace = TD_GRACE_FULL,
	.situation = TD_SITUATION_EVICTING_UNDRAINED,
	.sentence = drain_is_ruled_out,
};

/* ---- reading the table ---- */

const struct td_stop_cause *td_stop_find_cause(const struct td_snapshot *snapshot,
					       const struct td_pod_snapshot *pod)
{
	for (size_t i = 0; i < CAUSE_COUNT; i++)
		if (causes[i].test(snapshot, pod))
			return &causes[i];
	return NULL;
}

const struct td_stop_cause *td_stop_terms(const struct td_pod_snapshot *pod)
{
	const struct td_stop_cause *terms = pod->stop_cause ? pod->stop_cause : &rollout;
	bool needs_drain = terms->evidence == TD_EVIDENCE_EMPTY_POD;

	return needs_drain && pod->drain.is_ruled_out ? &rollout_undrained : terms;
}

bool td_stop_is_emergency(const struct td_snapshot *snapshot, const struct td_pod_snapshot *pod)
{
	for (size_t i = 0; i < CAUSE_COUNT; i++)
		if (causes[i].urgency == TD_URGENCY_EMERGENCY && causes[i].test(snapshot, pod))
			return true;
	return false;
}

bool td_stop_is_for_blocked_drain(const struct td_pod_snapshot *pod)
{
	bool is_out_of_work = pod->is_taken_out || is_awaited_in_vain(pod);

	if (td_stop_terms(pod)->urgency == TD_URGENCY_BLOCKED)
		return true;
	/* Beside an emergency, the restart still counts as blocked while the pod may get work. */
	return pod->restart.is_blocked && !is_out_of_work;
}

bool td_stop_is_for_external_drain(const struct td_pod_snapshot *pod)
{
	return pod->stop_cause && (is_in_external_drain(pod) || awaits_restart_undrained(pod));
}

bool td_stop_is_undrained(const struct td_pod_snapshot *pod)
{
	return td_stop_terms(pod)->situation == TD_SITUATION_EVICTING_UNDRAINED;
}

bool td_stop_is_for_coordinator(const struct td_pod_snapshot *pod)
{
	return td_stop_terms(pod)->situation == TD_SITUATION_EVICTING_FOR_COORDINATOR;
}

bool td_stop_bypasses_budget(const struct td_snapshot *snapshot, const struct td_pod_snapshot *pod)
{
	const struct td_condition *eviction =
		snapshot->checks.conditions[TD_CONDITION_EVICTION_ALLOWED];
	enum td_stop_budget budget = td_stop_terms(pod)->budget;

	if (!eviction || eviction->cause != TD_CAUSE_BUDGET || !td_replacement_started(pod))
		return false;
	/* A terminating pod without a hook stops at once, so no restart can help it. */
	if (budget == TD_BUDGET_BYPASSED_FOR_TERMINATING_POD)
		return td_hook_keeps_any_pod(snapshot) && td_hinders_terminating_pod(snapshot, pod);
	return budget == TD_BUDGET_BYPASSED;
}

/* True if any row that applies to the pod has this value in the column `grace`. */
static bool has_grace(const struct td_snapshot *snapshot, const struct td_pod_snapshot *pod,
		      enum td_stop_grace grace)
{
	for (size_t i = 0; i < CAUSE_COUNT; i++)
		if (causes[i].grace == grace && causes[i].test(snapshot, pod))
			return true;
	return false;
}

bool td_stop_cuts_grace_period(const struct td_snapshot *snapshot,
			       const struct td_pod_snapshot *pod)
{
	if (td_other_pod_may_stop_first(snapshot, pod))
		return false;
	if (has_grace(snapshot, pod, TD_GRACE_NEVER_SHORT))
		return false;
	if (has_grace(snapshot, pod, TD_GRACE_SHORT))
		return true;
	return has_grace(snapshot, pod, TD_GRACE_SHORT_IF_ALONE) &&
	       !td_any_pod_is_terminating(snapshot);
}
