/* Writes the messages that describe a drain to the person on call. They use the terms of TiCDC's
 * users (changefeed, table, capture). Normal progress never sounds like a fault, and lost work
 * never sounds like progress. */
#include "api/drain_status.h"

#include "api/message.h"
#include "base/text.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

static const struct {
	enum td_phase phase;
	const char *reason;
} states[TD_STATE_COUNT] = {
	[TD_STATE_IDLE] = {TD_PHASE_PENDING, "Idle"},
	[TD_STATE_IDENTIFYING] = {TD_PHASE_PENDING, "Identifying"},
	[TD_STATE_MOVING_OWNERSHIP] = {TD_PHASE_PENDING, "MovingOwnership"},
	[TD_STATE_ASKING] = {TD_PHASE_PENDING, "WaitingForTiCDC"},
	[TD_STATE_MOVING] = {TD_PHASE_DRAINING, "MovingTables"},
	[TD_STATE_PROVING] = {TD_PHASE_DRAINING, "Verifying"},
	[TD_STATE_EMPTY] = {TD_PHASE_DRAINED, "ProvenEmpty"},
	[TD_STATE_DRAINED] = {TD_PHASE_DRAINED, "ProvenEmpty"},
	[TD_STATE_HANDING_OFF] = {TD_PHASE_DRAINING, "HandingOff"},
	[TD_STATE_DRY_RUN] = {TD_PHASE_DRY_RUN, "DryRun"},
	[TD_STATE_GONE] = {TD_PHASE_DRAINED, "NotRegistered"},
	[TD_STATE_DIED] = {TD_PHASE_UNDRAINED, "CaptureGone"},
	[TD_STATE_NOWHERE_TO_GO] = {TD_PHASE_UNDRAINED, "NoOtherCapture"},
	[TD_STATE_UNDRAINABLE] = {TD_PHASE_UNDRAINED, "Undrainable"},
	[TD_STATE_UNRESPONSIVE] = {TD_PHASE_UNDRAINED, "NoAnswer"},
	[TD_STATE_TIMED_OUT] = {TD_PHASE_UNDRAINED, "TimedOut"},
};

const char *td_phase_name(enum td_phase phase)
{
	static const char *const names[TD_PHASE_COUNT] = {
		[TD_PHASE_PENDING] = "Pending", [TD_PHASE_DRAINING] = "Draining",
		[TD_PHASE_DRAINED] = "Drained", [TD_PHASE_UNDRAINED] = "Undrained",
		[TD_PHASE_DRY_RUN] = "DryRun",	[TD_PHASE_FAILED] = "Failed",
	};

	return names[phase];
}

bool td_phase_is_progressing(enum td_phase phase)
{
	return phase == TD_PHASE_PENDING || phase == TD_PHASE_DRAINING;
}

#define set_message(status, ...)                                                                   \
	td_snprintf_utf8((status)->message, sizeof((status)->message), __VA_ARGS__)

/* If no work has left for this long, a message says nothing about the drain's pace. */
#define PACE_PAUSE_MS 30000

#define UPGRADE_TICDC "Upgrade TiCDC to a version that can be drained, such as v8.5.8"

/* Returns the sentence that says what to do about the last error, with a leading ". ". */
static const char *advise_on_last_error(const struct td_core *core)
{
	const char *error = core->last_error;

	if (strstr(error, TD_ERROR_CREDENTIALS))
		return ". TiCDC needs a valid user and password: check the Secret named in the "
		       "Helm value ticdc.basicAuth.secretName";
	if (strstr(error, TD_ERROR_NOT_LISTED))
		return ". The pods may belong to different TiCDC clusters: check that the Helm "
		       "value podSelector selects only one";
	if (strstr(error, TD_ERROR_NOT_RUNNING))
		return ". A changefeed is not running (the error names it). Check it with cdc cli "
		       "changefeed query";
	if (strstr(error, TD_ERROR_NO_CAPTURE_ID))
		return ". TiCDC may still be starting: if this lasts, see its log";
	if (strstr(error, TD_ERROR_ID_CHANGED))
		return ". TiCDC has probably restarted: the log of its previous container shows "
		       "why";
	if (strstr(error, TD_ERROR_NOT_SENT))
		return ". Check that the key ticdc-address in the Helm release's ConfigMap is "
		       "TiCDC's host:port. If it is correct, report a bug with the sidecar's log";
	/* A TiCDC that has never told its capture ID may not be at the configured address. */
	if (!core->status.id[0])
		return ". See TiCDC's log, and check the Helm values ticdc.port and ticdc.tls";
	if (strstr(error, TD_ERROR_UNEXPECTED))
		return ". Check that TiCDC's version is supported (docs/install.md). If it is, see "
		       "TiCDC's log";
	return ". See TiCDC's log for the cause";
}

/* Ends a message about failed requests with what to do, and with the raw error. */
static void append_last_error(const struct td_core *core, struct td_drain_status *ret)
{
	set_message(ret, "%s%s. The last error: %s", ret->message, advise_on_last_error(core),
		    core->last_error);
}

/* Formats an amount of work, as in "2 changefeeds and 40 tables". For TiCDC's classic architecture
 * only tables are named, and so they are if there is no changefeed and the plural verbs of the
 * messages fit. The tasks that replicate schema changes (counts->triggers) are named only if no
 * other work is left. */
static const char *format_work(enum td_family family, const struct td_work_counts *counts,
			       char into[64])
{
	int len = 0;

	if (!counts->maintainers && !counts->dispatchers && counts->triggers) {
		(void)snprintf(into, 64, "the schema change (DDL) tasks of %u changefeed%s",
			       counts->triggers, counts->triggers == 1 ? "" : "s");
		return into;
	}
	if (family != TD_FAMILY_CLASSIC && (counts->maintainers || counts->dispatchers < 2))
		len = snprintf(into, 64, "%u changefeed%s and ", counts->maintainers,
			       counts->maintainers == 1 ? "" : "s");
	(void)snprintf(into + len, 64 - (size_t)len, "%u table%s", counts->dispatchers,
		       counts->dispatchers == 1 ? "" : "s");
	return into;
}

/* True if this drain waits for the restart of the pod in peers.slot_pod, which is marked, and is
 * not being deleted. A classic capture reports Draining even when it is empty, so slot_pod_stays
 * misses it. */
static bool has_mark_that_stays(const struct td_core *core)
{
	const struct td_peers *peers = &core->peers;
	/* A terminating pod of the new architecture frees the slot itself. */
	bool can_go_ahead = core->family != TD_FAMILY_CLASSIC && core->desired.pod_terminating &&
			    core->no_destination_ms == INT64_MAX;

	if (can_go_ahead || core->family == TD_FAMILY_MANAGED)
		return false;
	/* A silent capture may be the predecessor of the process that runs in its pod now. */
	if (peers->has_unresponsive || !peers->slot_pod[0])
		return false;
	return peers->has_marked && !peers->has_draining && !peers->has_drained;
}

/* Writes the message for a drain that waits for a marked pod that is not being deleted. */
static void describe_mark_that_stays(const struct td_core *core, const char *pod,
				     struct td_drain_status *ret)
{
	ret->obstacle = TD_OBSTACLE_SLOT_POD;
	set_message(ret,
		    "the drain of %s waits for %s to restart. Until then TiCDC counts that pod as "
		    "draining, even if it is empty",
		    pod, core->peers.slot_pod);
}

/* Writes the message for a drain that waits until another capture can take the work. */
static void describe_no_destination(const struct td_core *core, const char *pod,
				    struct td_drain_status *ret)
{
	const char *drained = core->peers.slot_pod;

	if (core->peers.slot_pod_stays && !core->peers.has_draining) {
		ret->obstacle = TD_OBSTACLE_SLOT_POD;
		set_message(ret,
			    "the drain of %s waits for %s, which was drained and can take work "
			    "only after it restarts",
			    pod, drained);
	} else if (has_mark_that_stays(core)) {
		describe_mark_that_stays(core, pod, ret);
	} else {
		set_message(ret,
			    "the drain of %s waits for another TiCDC capture that can take its "
			    "work. If this lasts, check that the other TiCDC pods are Ready",
			    pod);
	}
}

/* Writes the message for a drain that waits for a drained pod, which TiCDC counts as draining. */
static void describe_drained_slot_pod(const struct td_core *core, const char *pod,
				      struct td_drain_status *ret)
{
	if (core->desired.pod_terminating)
		set_message(ret,
			    "the drain of %s waits for its turn: %s is already drained, but TiCDC "
			    "still counts it as draining. The sidecar resets that, so no action is "
			    "needed",
			    pod, core->peers.slot_pod);
	else
		set_message(ret,
			    "the drain of %s waits for %s, which was drained but has not "
			    "restarted. TiCDC drains one capture at a time, and counts that pod as "
			    "draining until it restarts",
			    pod, core->peers.slot_pod);
}

/* How long a request to TiCDC must keep failing before the status reports it. Shorter failures are
 * normal during an election or TiCDC's start. */
#define TRANSIENT_MS 5000

static void describe_waiting(const struct td_core *core, const char *pod,
			     struct td_drain_status *ret)
{
	const struct td_peers *peers = &core->peers;

	if (ret->wants_help || td_core_failing_for(core, TD_REQUEST_DRAIN, TRANSIENT_MS)) {
		set_message(ret,
			    "TiCDC has not begun the drain of %s, because the sidecar's calls to "
			    "TiCDC fail. The sidecar keeps trying",
			    pod);
		append_last_error(core, ret);
	} else if (peers->slot_pod[0] && peers->slot_pod_stays) {
		ret->reason = "WaitingForSlot";
		ret->obstacle = TD_OBSTACLE_SLOT_POD;
		describe_drained_slot_pod(core, pod, ret);
	} else if (has_mark_that_stays(core)) {
		ret->reason = "WaitingForSlot";
		describe_mark_that_stays(core, pod, ret);
	} else if (peers->slot_pod[0]) {
		ret->reason = "WaitingForSlot";
		set_message(ret,
			    "the drain of %s waits for %s to finish its own drain: TiCDC drains "
			    "one capture at a time",
			    pod, peers->slot_pod);
	} else if (td_core_waits_for_slot(core)) {
		ret->reason = "WaitingForSlot";
		set_message(ret, "%s waits for its turn: TiCDC drains one capture at a time", pod);
	} else {
		set_message(ret, "waiting for TiCDC to begin the drain of %s", pod);
	}
}

static void describe_moving_ownership(const struct td_core *core, const char *pod,
				      struct td_drain_status *ret)
{
	if (td_core_request_waits(core))
		describe_waiting(core, pod, ret);
	else
		set_message(ret,
			    "%s is TiCDC's coordinator, so the sidecar first hands that role to "
			    "another capture. Then the drain begins. No action is needed",
			    pod);
}

/* Formats the work that was left when the drain ended. */
static const char *format_unmoved(const struct td_core *core, char into[96])
{
	char work[64];

	if (!core->polls[TD_REQUEST_COUNTS].fresh_ms)
		return "How much work it holds is not known";
	(void)snprintf(into, 96, "%s were not moved",
		       format_work(core->family, &core->counts, work));
	into[0] = (char)toupper((unsigned char)into[0]);
	return into;
}

static bool holds_work(const struct td_core *core)
{
	return core->polls[TD_REQUEST_COUNTS].fresh_ms && td_work_counts_nonzero(&core->counts);
}

/* True if this sidecar's requests to TiCDC keep failing, so that another pod should try the
 * drain. */
static bool is_refused(const struct td_core *core)
{
	bool has_coordinator = core->peers.coordinator[0] &&
			       core->polls[TD_REQUEST_CAPTURES].failing_ms == INT64_MAX;
	/* How long requests may fail before another pod is asked to take over. No pod can drain
	 * without a TiCDC coordinator, so allow time for an election. */
	int64_t span_ms = TRANSIENT_MS + (has_coordinator ? 0 : TD_ELECTION_MS);

	/* A failing /status matters only while the capture ID is unknown. With the ID, the drain
	 * can be requested through other captures. */
	return td_core_failing_for(core, TD_REQUEST_FAMILY, span_ms) ||
	       td_core_failing_for(core, TD_REQUEST_DRAIN, span_ms) ||
	       (!core->status.id[0] && td_core_failing_for(core, TD_REQUEST_STATUS, TRANSIENT_MS));
}

static const char *format_last_read(const struct td_core *core, char into[96])
{
	char work[64];

	if (!core->polls[TD_REQUEST_COUNTS].fresh_ms)
		return "How much work it held is not known";
	if (td_core_looks_empty(core))
		return "All its work seemed to have moved, but that was not confirmed";
	(void)snprintf(into, 96, "When it was last asked, it held %s",
		       format_work(core->family, &core->counts, work));
	return into;
}

static const char *undrained_verdict(const struct td_core *core)
{
	return core->desired.pod_terminating ? "stops UNDRAINED" : "was NOT drained";
}

/* The verdict for a pod that looked empty, but was not proven empty. */
static const char *unproven_verdict(const struct td_core *core)
{
	return core->desired.pod_terminating ? "stops, possibly undrained" : "may still hold work";
}

static const char *undrained_effect(const struct td_core *core)
{
	return core->desired.pod_terminating
		       ? TD_UNDRAINED_EFFECT
		       : "The pod keeps running. To try again, create a new DrainRequest";
}

static void describe_unresponsive(const struct td_core *core, const char *pod,
				  struct td_drain_status *ret)
{
	const char *verdict = undrained_verdict(core);
	char work[96];

	if (td_core_looks_empty(core))
		set_message(ret,
			    "%s %s: it looked empty, but its TiCDC stopped responding before the "
			    "sidecar could confirm that",
			    pod, unproven_verdict(core));
	else if (holds_work(core))
		set_message(ret, "%s %s: its TiCDC does not respond any more. %s", pod, verdict,
			    format_last_read(core, work));
	else
		set_message(ret, "%s %s: its TiCDC does not respond", pod, verdict);
	append_last_error(core, ret);
}

/* Appends the setting that makes a slow drain faster, if TiCDC has such a setting. */
static void append_faster_setting(const struct td_core *core, struct td_drain_status *ret)
{
	if (core->family == TD_FAMILY_CLASSIC && !td_core_moves_by_table(core))
		set_message(ret,
			    "%s. TiCDC moves more tables at a time with a higher "
			    "debug.scheduler.max-task-concurrency in its server configuration",
			    ret->message);
}

static void describe_out_of_time(const struct td_core *core, const char *pod, const char *verdict,
				 long long seconds, struct td_drain_status *ret)
{
	bool has_moved_steadily = td_core_is_too_slow(core) || td_core_expected_end_ms(core);
	char work[96];

	ret->obstacle = TD_OBSTACLE_TIME;
	set_message(ret, "%s %s: the drain timed out after %lld s. %s", pod, verdict, seconds,
		    format_unmoved(core, work));
	if (has_moved_steadily && td_core_standstill_ms(core) < PACE_PAUSE_MS)
		append_faster_setting(core, ret);
}

/* Appends the names of the changefeeds that cannot be moved, as many as fit into the first half of
 * the message buffer. The second half is reserved for advice. */
static void append_changefeeds(const char *const *changefeeds, struct td_drain_status *ret)
{
	static const char heading[] = ". These changefeeds are not running, so their tables cannot "
				      "move (check them with cdc cli changefeed query): ";
	size_t used = strlen(ret->message);

	for (size_t i = 0; changefeeds[i] && used < TD_MESSAGE_MAX / 2; i++) {
		size_t room = TD_MESSAGE_MAX / 2 - used;
		size_t len = (size_t)snprintf(ret->message + used, room, "%s%s", i ? ", " : heading,
					      changefeeds[i]);

		if (len >= room) {
			ret->message[used] = '\0';
			return;
		}
		used += len;
	}
}

static void append_returned_tables(const struct td_core *core, struct td_drain_status *ret)
{
	uint32_t returned = core->hand_off.returned;

	if (returned)
		set_message(ret,
			    "%s. The sidecar had moved tables away, but TiCDC has returned at "
			    "least %u table%s to the pod",
			    ret->message, returned, returned == 1 ? "" : "s");
}

/* Appends what is known about why tables have stayed in the pod. */
static void append_causes(const struct td_core *core, const char *const *changefeeds,
			  struct td_drain_status *ret)
{
	if (core->unmovable_ms != INT64_MAX)
		append_changefeeds(changefeeds, ret);
	append_returned_tables(core, ret);
	if (core->hand_off.is_skipped)
		set_message(ret,
			    "%s. The sidecar did not move the tables itself: with TLS, that many "
			    "requests could lock TiCDC's API",
			    ret->message);
	if (td_core_moves_by_table(core) && core->peers.slot_pod[0])
		set_message(ret, "%s. TiCDC also counts %s as draining, which hinders this drain",
			    ret->message, core->peers.slot_pod);
}

/* Writes the message for a classic pod that gives up, so that another marked pod can be drained. */
static void describe_two_marks(const struct td_core *core, const char *pod,
			       struct td_drain_status *ret)
{
	char work[96];

	set_message(ret,
		    "%s %s: TiCDC was draining it and %s at the same time, and a minute brought "
		    "no gain. %s. Two such pods pass tables back and forth, so stop one pod at a "
		    "time, and let only the sidecars request drains",
		    pod, undrained_verdict(core),
		    core->peers.slot_pod[0] ? core->peers.slot_pod : "another pod",
		    format_unmoved(core, work));
}

static void describe_unmovable(const struct td_core *core, const char *pod,
			       const char *const *changefeeds, struct td_drain_status *ret)
{
	char work[96];

	set_message(ret, "%s %s: TiCDC cannot move the remaining work. %s", pod,
		    undrained_verdict(core), format_unmoved(core, work));
	append_causes(core, changefeeds, ret);
	if (core->unmovable_ms == INT64_MAX || !changefeeds[0])
		set_message(ret, "%s. See TiCDC's log for the cause", ret->message);
}

static void describe_failed_until_timeout(const struct td_core *core, const char *pod,
					  long long seconds, struct td_drain_status *ret)
{
	char work[96];

	set_message(ret,
		    "%s %s: requests to TiCDC failed, and the drain timed out after %lld s. "
		    "%s%s%s. The last error: %s",
		    pod, undrained_verdict(core), seconds, format_unmoved(core, work),
		    advise_on_last_error(core),
		    core->desired.pod_terminating ? ""
						  : ". To try again, create a new DrainRequest",
		    core->last_error);
}

/* Writes the message for a drain that has ended before the capture was verified to be empty. */
static void describe_undrained(const struct td_core *core, const char *pod,
			       const char *const *changefeeds, int64_t now_ms,
			       struct td_drain_status *ret)
{
	const char *verdict = undrained_verdict(core);
	long long seconds = (long long)(now_ms - core->desired.since_ms) / 1000;
	bool is_refusal =
		is_refused(core) || td_core_failing_for(core, TD_REQUEST_MOVE, TRANSIENT_MS);
	char work[96];

	if (core->state == TD_STATE_UNRESPONSIVE) {
		describe_unresponsive(core, pod, ret);
	} else if (core->state == TD_STATE_DIED) {
		set_message(ret,
			    "%s %s: its TiCDC has ended in the middle of the drain. %s. See "
			    "TiCDC's log for the cause",
			    pod, verdict, format_last_read(core, work));
	} else if (core->state == TD_STATE_TIMED_OUT && td_core_looks_empty(core)) {
		set_message(ret,
			    "%s %s: it looked empty, but the drain timed out after %lld s, before "
			    "the sidecar could confirm that. %s",
			    pod, unproven_verdict(core), seconds, undrained_effect(core));
	} else if (core->state == TD_STATE_TIMED_OUT && is_refusal) {
		describe_failed_until_timeout(core, pod, seconds, ret);
	} else if (core->state == TD_STATE_TIMED_OUT) {
		describe_out_of_time(core, pod, verdict, seconds, ret);
	} else if (td_core_looks_empty(core) && core->family == TD_FAMILY_UNDRAINABLE) {
		set_message(ret,
			    "%s %s: it looked empty, but this version of TiCDC cannot confirm "
			    "that. %s" UPGRADE_TICDC,
			    pod, unproven_verdict(core),
			    core->desired.pod_terminating ? "" : "The pod keeps running. ");
	} else if (td_core_looks_empty(core)) {
		set_message(ret, "%s %s: it looked empty, but TiCDC could not confirm that. %s",
			    pod, unproven_verdict(core), undrained_effect(core));
	} else if (is_refusal) {
		set_message(ret, "%s %s: the sidecar could not make TiCDC move the work. %s", pod,
			    verdict, format_unmoved(core, work));
		append_last_error(core, ret);
	} else if (core->family == TD_FAMILY_UNDRAINABLE) {
		set_message(ret,
			    "%s %s: this version of TiCDC cannot be drained. %s. " UPGRADE_TICDC,
			    pod, verdict, format_unmoved(core, work));
	} else if (td_core_moves_by_table(core)) {
		describe_two_marks(core, pod, ret);
		return;
	} else {
		describe_unmovable(core, pod, changefeeds, ret);
		return;
	}
	append_causes(core, changefeeds, ret);
}

/* Writes the status of a dry run that got no result. Its phase is Failed. (The phase Undrained is
 * only for a real drain.) */
static void describe_failed_dry_run(const struct td_core *core, const char *pod, int64_t now_ms,
				    struct td_drain_status *ret)
{
	ret->phase = TD_PHASE_FAILED;
	ret->is_fault = true;
	if (core->state == TD_STATE_GONE)
		set_message(ret,
			    "the dry run for %s failed: TiCDC has no capture in this pod. Check "
			    "that its TiCDC runs and has joined its cluster",
			    pod);
	else if (core->state == TD_STATE_TIMED_OUT)
		set_message(ret,
			    "the dry run for %s timed out after %lld s without a usable response "
			    "from TiCDC",
			    pod, (long long)(now_ms - core->desired.since_ms) / 1000);
	else
		set_message(ret, "the dry run for %s failed: its TiCDC does not respond", pod);
	if (core->state != TD_STATE_GONE && core->last_error[0])
		append_last_error(core, ret);
}

static void describe_no_other_capture(const struct td_core *core, const char *pod,
				      struct td_drain_status *ret)
{
	const char *cause = "", *advice = "";

	if (td_core_successor_is_overdue(core)) {
		cause = " (all TiCDC pods are terminating, and no new pod has come)";
	} else if (core->peer_loss.since_ms != INT64_MAX) {
		cause = " (the other captures do not respond)";
		advice = ". Check the other TiCDC pods now";
	}
	set_message(ret, "no other TiCDC capture can take the work of %s%s, so the pod %s%s. %s",
		    pod, cause,
		    core->desired.pod_terminating ? "stops undrained" : "was not drained", advice,
		    core->desired.pod_terminating
			    ? "Replication continues from its checkpoint when a TiCDC pod is back"
			    : "A drain needs a second TiCDC pod that is Ready");
}

static void describe_identifying(const struct td_core *core, const char *pod,
				 struct td_drain_status *ret)
{
	bool is_wanted = core->desired.requested || core->desired.pod_terminating;

	if (core->no_destination_ms != INT64_MAX) {
		describe_no_destination(core, pod, ret);
	} else if (ret->wants_help) {
		set_message(ret,
			    "the drain of %s cannot begin, because its TiCDC gives no usable "
			    "response. The sidecar keeps trying",
			    pod);
		append_last_error(core, ret);
	} else if (core->state == TD_STATE_IDLE && !is_wanted) {
		set_message(ret, "no drain of %s is requested or in progress", pod);
	} else {
		set_message(ret, "preparing the %s %s: reading the state of its TiCDC",
			    core->desired.dry_run ? "dry run for" : "drain of", pod);
	}
}

/* Appends how long a slow drain will take, and whether that meets its deadline. The times count
 * from when tables last left, so that the message does not change in between. */
static void append_pace(const struct td_core *core, struct td_drain_status *ret)
{
	int64_t from_ms = core->pace.last.at_ms;
	int64_t end_ms = td_core_expected_end_ms(core);
	int64_t deadline_ms = core->desired.deadline_ms;
	bool fits = !deadline_ms || end_ms <= deadline_ms;

	if (!end_ms || td_core_standstill_ms(core) >= PACE_PAUSE_MS)
		return;
	set_message(ret, "%s. At its present pace the drain needs about %lld s more", ret->message,
		    (long long)(end_ms - from_ms) / 1000);
	if (deadline_ms)
		set_message(ret, "%s, which %s into the %lld s until its deadline", ret->message,
			    fits ? "fits" : "does NOT fit",
			    (long long)(deadline_ms - from_ms) / 1000);
	if (td_core_wants_batches(core))
		set_message(ret, "%s. The sidecar helps by moving tables in batches", ret->message);
	else if (!fits)
		append_faster_setting(core, ret);
}

static void describe_moving(const struct td_core *core, const char *pod,
			    struct td_drain_status *ret)
{
	char remaining[64], initial[64];

	if (!core->initial_known)
		set_message(ret,
			    "draining %s: its work is moving to other captures, and the amount is "
			    "not known yet",
			    pod);
	else
		set_message(ret, "draining %s: %s left to move (it began with %s)", pod,
			    format_work(core->family, &core->counts, remaining),
			    format_work(core->family, &core->initial, initial));
	append_pace(core, ret);
}

/* Says what becomes of a drained pod that is not terminating. */
static const char *outlook_of_drained_pod(const struct td_core *core)
{
	/* Once the DrainRequest is deleted, the sidecar stops verifying that the pod is empty. */
	if (!core->desired.requested)
		return "was being drained when its DrainRequest was deleted. It may still hold "
		       "some work, and may get no new work until it restarts";
	/* A classic TiCDC does not mark a capture that was empty already. */
	if (core->family == TD_FAMILY_CLASSIC && core->status.liveness == TD_ALIVE)
		return "is empty. TiCDC may still give it work, which the sidecar then moves off";
	return "is empty, and gets no work until it restarts";
}

static void describe_drained(const struct td_core *core, const char *pod,
			     struct td_drain_status *ret)
{
	char initial[64];

	if (core->family == TD_FAMILY_UNDRAINABLE)
		set_message(ret,
			    "%s is empty and may stop. It holds no work because all changefeeds "
			    "are paused (not by ticdc-drain)",
			    pod);
	else if (!core->desired.pod_terminating)
		set_message(ret, "%s %s. To restart it: kubectl delete pod %s", pod,
			    outlook_of_drained_pod(core), td_message_argument(pod, "POD"));
	else if (core->initial.maintainers || core->initial.dispatchers)
		set_message(ret, "%s is empty: %s were moved to other captures", pod,
			    format_work(core->family, &core->initial, initial));
	else
		set_message(ret, "%s is empty: it holds no changefeeds or tables, and may stop",
			    pod);
}

static void describe_dry_run(const struct td_core *core, const char *pod,
			     struct td_drain_status *ret)
{
	char work[64];

	(void)format_work(core->family, &core->counts, work);
	if (!td_work_counts_nonzero(&core->counts))
		set_message(ret, "%s holds no work: a drain would move nothing", pod);
	else if (core->family == TD_FAMILY_UNDRAINABLE)
		set_message(ret,
			    "this version of TiCDC cannot be drained: %s would be left in "
			    "%s. " UPGRADE_TICDC,
			    work, pod);
	else if (!core->peers.available)
		set_message(ret,
			    "a drain of %s would fail: no other TiCDC capture could take its work "
			    "(%s). A drain needs a second TiCDC pod that is Ready",
			    pod, work);
	else
		set_message(ret, "a drain would move %s off %s. This dry run moved nothing", work,
			    pod);
}

static void describe_unregistered(const struct td_core *core, const char *pod,
				  struct td_drain_status *ret)
{
	char unmoved[96];

	if (holds_work(core))
		set_message(ret,
			    "%s %s: the TiCDC cluster treats its capture as lost. %s. See TiCDC's "
			    "log for the cause",
			    pod, undrained_verdict(core), format_unmoved(core, unmoved));
	else
		set_message(ret,
			    "TiCDC has no capture in %s, so there is nothing to move. Its TiCDC is "
			    "not running, or is not a member of the cluster. If that is "
			    "unexpected, see TiCDC's log",
			    pod);
}

static bool is_failed_dry_run(const struct td_core *core)
{
	if (!core->desired.dry_run || core->state == TD_STATE_DRY_RUN)
		return false;
	return td_state_is_terminal(core->state);
}

void td_drain_status_compute(const struct td_core *core, const char *pod,
			     const char *const *changefeeds, int64_t now_ms,
			     struct td_drain_status *ret)
{
	*ret = (struct td_drain_status){.phase = states[core->state].phase,
					.reason = states[core->state].reason};
	if (is_failed_dry_run(core)) {
		describe_failed_dry_run(core, pod, now_ms, ret);
		return;
	}
	if (core->state == TD_STATE_GONE && holds_work(core))
		ret->phase = TD_PHASE_UNDRAINED;
	ret->wants_help = td_phase_is_progressing(ret->phase) && is_refused(core);
	ret->is_fault = ret->phase == TD_PHASE_UNDRAINED && core->state != TD_STATE_NOWHERE_TO_GO;
	switch (core->state) {
	case TD_STATE_IDLE:
	case TD_STATE_IDENTIFYING:
		describe_identifying(core, pod, ret);
		break;
	case TD_STATE_MOVING_OWNERSHIP:
		describe_moving_ownership(core, pod, ret);
		break;
	case TD_STATE_ASKING:
		describe_waiting(core, pod, ret);
		break;
	case TD_STATE_MOVING:
	case TD_STATE_HANDING_OFF:
		describe_moving(core, pod, ret);
		break;
	case TD_STATE_PROVING:
		set_message(ret,
			    "%s looks empty. The sidecar is confirming that with TiCDC, which "
			    "takes a few seconds",
			    pod);
		break;
	case TD_STATE_EMPTY:
	case TD_STATE_DRAINED:
		describe_drained(core, pod, ret);
		break;
	case TD_STATE_DRY_RUN:
		describe_dry_run(core, pod, ret);
		break;
	case TD_STATE_GONE:
		describe_unregistered(core, pod, ret);
		break;
	case TD_STATE_NOWHERE_TO_GO:
		describe_no_other_capture(core, pod, ret);
		break;
	case TD_STATE_DIED:
	case TD_STATE_UNDRAINABLE:
	case TD_STATE_UNRESPONSIVE:
	case TD_STATE_TIMED_OUT:
	case TD_STATE_COUNT:
		describe_undrained(core, pod, changefeeds, now_ms, ret);
		break;
	}
}

void td_drain_status_for_deleted_pod(const struct td_core *core, const char *pod,
				     struct td_drain_status *ret)
{
	char work[96];

	if (!td_phase_is_progressing(ret->phase))
		return;
	*ret = (struct td_drain_status){
		.phase = TD_PHASE_UNDRAINED, .reason = "SidecarLost", .is_fault = true};
	if (!core->polls[TD_REQUEST_COUNTS].fresh_ms)
		set_message(ret,
			    "%s stopped without a last report from its sidecar, and no other "
			    "sidecar could check its TiCDC. It may have stopped "
			    "undrained. " TD_UNDRAINED_EFFECT,
			    pod);
	else if (td_core_looks_empty(core))
		set_message(ret,
			    "%s has stopped, possibly undrained: it looked empty, but its sidecar "
			    "did not report a result. " TD_UNDRAINED_EFFECT,
			    pod);
	else
		set_message(ret,
			    "%s has stopped before its drain was finished, so it is probably "
			    "UNDRAINED. %s. " TD_UNDRAINED_EFFECT,
			    pod, format_last_read(core, work));
}

void td_drain_status_for_refilled_pod(const struct td_core *core, const char *pod,
				      struct td_drain_status *ret)
{
	char work[96];

	*ret = (struct td_drain_status){
		.phase = TD_PHASE_UNDRAINED, .reason = "Refilled", .is_fault = true};
	set_message(ret,
		    "%s stops UNDRAINED: it did not exit after its drain, and got new work. %s. "
		    "Check that any start script runs TiCDC with exec, so that SIGTERM reaches it. "
		    "If that is not the cause, read the kubelet's log on the pod's node",
		    pod, format_last_read(core, work));
}

void td_drain_status_for_restarted_capture(bool is_dry_run, bool was_drained,
					   struct td_drain_status *ret)
{
	*ret = (struct td_drain_status){.reason = "CaptureGone"};
	if (is_dry_run) {
		ret->phase = TD_PHASE_FAILED;
		set_message(ret, "TiCDC restarted in the pod before the dry run had a result. To "
				 "try again, create a new DrainRequest");
	} else if (was_drained) {
		ret->phase = TD_PHASE_DRAINED;
		set_message(ret, "the pod is no longer kept empty: its TiCDC was drained, has "
				 "restarted since, and takes work again. No action is needed");
	} else {
		ret->phase = TD_PHASE_UNDRAINED;
		set_message(ret, "the pod was NOT drained: its TiCDC restarted before the drain "
				 "finished, and takes work again. If you still want it drained, "
				 "create a new DrainRequest");
	}
}

void td_drain_status_describe_restart(const char *pod, enum td_family family,
				      const struct td_work_counts *counts,
				      char into[TD_MESSAGE_MAX])
{
	char work[64];

	td_snprintf_utf8(into, TD_MESSAGE_MAX,
			 "TiCDC's container in %s is restarting UNDRAINED, with %s. A drain "
			 "happens only when the whole pod stops. The pod's Events show the cause, "
			 "such as a failed probe or a new image. To change TiCDC's image with a "
			 "drain, replace the pod instead of editing it",
			 pod,
			 counts ? format_work(family, counts, work) : "an unknown amount of work");
}
