/* Words the state of a drain for the person on call. The messages use the terms of TiCDC's users
 * (changefeed, table, capture). Normal progress never sounds like a fault, and lost work never
 * sounds like progress. */
#include "api/drain_status.h"

#include "api/message.h"
#include "base/text.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

static const struct {
	const char *phase, *reason;
} states[TD_STATE_COUNT] = {
	[TD_STATE_IDLE] = {"Pending", "Idle"},
	[TD_STATE_IDENTIFYING] = {"Pending", "Identifying"},
	[TD_STATE_MOVING_OWNERSHIP] = {"Pending", "MovingOwnership"},
	[TD_STATE_ASKING] = {"Pending", "WaitingForTiCDC"},
	[TD_STATE_MOVING] = {"Draining", "MovingTables"},
	[TD_STATE_PROVING] = {"Draining", "Verifying"},
	[TD_STATE_EMPTY] = {"Drained", "ProvenEmpty"},
	[TD_STATE_DRAINED] = {"Drained", "ProvenEmpty"},
	[TD_STATE_HANDING_OFF] = {"Draining", "HandingOff"},
	[TD_STATE_DRY_RUN] = {"DryRun", "DryRun"},
	[TD_STATE_GONE] = {"Drained", "NotRegistered"},
	[TD_STATE_DIED] = {"Undrained", "CaptureGone"},
	[TD_STATE_NOWHERE_TO_GO] = {"Undrained", "NoOtherCapture"},
	[TD_STATE_UNDRAINABLE] = {"Undrained", "Undrainable"},
	[TD_STATE_UNRESPONSIVE] = {"Undrained", "NoAnswer"},
	[TD_STATE_TIMED_OUT] = {"Undrained", "TimedOut"},
};

#define say(summary, ...)                                                                          \
	td_snprintf_utf8((summary)->message, sizeof((summary)->message), __VA_ARGS__)

/* Formats an amount of work, as in "2 changefeeds and 40 tables". The classic family has only
 * tables. The dispatchers of schema changes are named only if nothing else is left. */
static const char *amount(enum td_family family, const struct td_work_counts *counts, char into[64])
{
	int len = 0;

	if (!counts->maintainers && !counts->dispatchers && counts->triggers) {
		(void)snprintf(into, 64, "the schema changes of %u changefeed%s", counts->triggers,
			       counts->triggers == 1 ? "" : "s");
		return into;
	}
	if (family != TD_FAMILY_CLASSIC)
		len = snprintf(into, 64, "%u changefeed%s and ", counts->maintainers,
			       counts->maintainers == 1 ? "" : "s");
	(void)snprintf(into + len, 64 - (size_t)len, "%u table%s", counts->dispatchers,
		       counts->dispatchers == 1 ? "" : "s");
	return into;
}

/* The message while no capture can take the work, but a capture may be able to soon. */
static void say_nowhere(const struct td_core *core, const char *pod, struct td_drain_status *ret)
{
	const char *drained = core->peers.slot_pod;

	if (core->peers.slot_pod_stays && !core->peers.has_draining) {
		ret->obstacle = TD_OBSTACLE_SLOT_POD;
		say(ret, "%s was drained and must restart before it can take the work of %s",
		    drained, pod);
	} else {
		say(ret, "waits for another TiCDC capture that can take the work of %s", pod);
	}
}

/* A transient error, as during an election or TiCDC's start, is over within this time. */
#define LASTS_MS 5000

static void say_asking(const struct td_core *core, const char *pod, struct td_drain_status *ret)
{
	const struct td_peers *others = &core->peers;

	if (ret->wants_help || td_core_failing_for(core, TD_REQUEST_DRAIN, LASTS_MS)) {
		say(ret, "TiCDC does not accept the drain of %s: %s", pod, core->last_error);
	} else if (others->slot_pod[0] && others->slot_pod_stays) {
		ret->reason = "WaitingForSlot";
		ret->obstacle = TD_OBSTACLE_SLOT_POD;
		say(ret, "waits for %s, which was drained and still runs", others->slot_pod);
	} else if (others->slot_pod[0]) {
		ret->reason = "WaitingForSlot";
		say(ret, "waits for %s, which TiCDC drains first", others->slot_pod);
	} else if (td_core_waits_for_slot(core)) {
		ret->reason = "WaitingForSlot";
		say(ret, "%s waits for its turn: TiCDC drains one capture at a time", pod);
	} else {
		say(ret, "TiCDC is asked to drain %s", pod);
	}
}

/* Formats the work that was left when the drain ended. */
static const char *rest(const struct td_core *core, char into[96])
{
	char left[64];

	if (!core->polls[TD_REQUEST_COUNTS].fresh_ms)
		return "How much work it holds is not known";
	(void)snprintf(into, 96, "%s were not moved", amount(core->family, &core->counts, left));
	into[0] = (char)toupper((unsigned char)into[0]);
	return into;
}

static bool holds_work(const struct td_core *core)
{
	return core->polls[TD_REQUEST_COUNTS].fresh_ms && td_work_counts_nonzero(&core->counts);
}

/* True if TiCDC keeps rejecting this daemon's requests. A failing status request counts only while
 * the capture ID is unknown, because other captures can be asked after that. Without a coordinator
 * every daemon gets errors, so an election gets extra time. */
static bool is_refused(const struct td_core *core)
{
	bool is_headed = core->peers.coordinator[0] &&
			 core->polls[TD_REQUEST_CAPTURES].failing_ms == INT64_MAX;
	int64_t span_ms = LASTS_MS + (is_headed ? 0 : TD_ELECTION_MS);

	return td_core_failing_for(core, TD_REQUEST_FAMILY, span_ms) ||
	       td_core_failing_for(core, TD_REQUEST_DRAIN, span_ms) ||
	       (!core->status.id[0] && td_core_failing_for(core, TD_REQUEST_STATUS, LASTS_MS));
}

static const char *last_known(const struct td_core *core, char into[96])
{
	char work[64];

	if (!core->polls[TD_REQUEST_COUNTS].fresh_ms)
		return "How much work it held is not known";
	if (td_core_looks_empty(core))
		return "It looked empty, which was not proven yet";
	(void)snprintf(into, 96, "When it was last asked it held %s",
		       amount(core->family, &core->counts, work));
	return into;
}

static void say_out_of_time(const struct td_core *core, const char *pod, const char *what,
			    long long seconds, struct td_drain_status *ret)
{
	char left[96];

	ret->obstacle = TD_OBSTACLE_TIME;
	say(ret, "%s %s: %lld s were not enough. %s", pod, what, seconds, rest(core, left));
}

/* The message for a drain that has ended without a proof. */
static void say_undrained(const struct td_core *core, const char *pod, int64_t now_ms,
			  struct td_drain_status *ret)
{
	const char *what = core->desired.pod_terminating ? "stops UNDRAINED" : "was NOT drained";
	long long seconds = (long long)(now_ms - core->desired.since_ms) / 1000;
	bool is_refusal = is_refused(core) || td_core_failing_for(core, TD_REQUEST_MOVE, LASTS_MS);
	char left[96];

	if (core->state == TD_STATE_UNRESPONSIVE && td_core_looks_empty(core))
		say(ret,
		    "%s looked empty, but its TiCDC stopped answering before that was proven: %s",
		    pod, core->last_error);
	else if (core->state == TD_STATE_UNRESPONSIVE && holds_work(core))
		say(ret, "%s %s: its TiCDC does not answer any more. %s. Its last error: %s", pod,
		    what, last_known(core, left), core->last_error);
	else if (core->state == TD_STATE_UNRESPONSIVE)
		say(ret, "%s %s: its TiCDC does not answer: %s", pod, what, core->last_error);
	else if (core->state == TD_STATE_DIED)
		say(ret, "%s %s: its TiCDC has ended before it was drained. %s", pod, what,
		    last_known(core, left));
	else if (core->state == TD_STATE_TIMED_OUT && td_core_looks_empty(core))
		say(ret, "%s looked empty, but %lld s were not enough to make sure", pod, seconds);
	else if (core->state == TD_STATE_TIMED_OUT && is_refusal)
		say(ret, "%s %s after %lld s. %s. The last error: %s", pod, what, seconds,
		    rest(core, left), core->last_error);
	else if (core->state == TD_STATE_TIMED_OUT)
		say_out_of_time(core, pod, what, seconds, ret);
	else if (td_core_looks_empty(core))
		say(ret, "%s looked empty, but %s", pod,
		    core->family == TD_FAMILY_UNDRAINABLE
			    ? "this version of TiCDC cannot confirm it. Upgrade it"
			    : "TiCDC could not confirm it");
	else if (is_refusal)
		say(ret, "%s %s: TiCDC refuses to move its work. %s. The last error: %s", pod, what,
		    rest(core, left), core->last_error);
	else if (core->family == TD_FAMILY_UNDRAINABLE)
		say(ret, "%s %s: this version of TiCDC cannot be drained. %s. Upgrade TiCDC", pod,
		    what, rest(core, left));
	else
		say(ret, "%s %s: TiCDC cannot move the remaining work. %s", pod, what,
		    rest(core, left));
}

/* The status of a dry run that got no result. Its phase is Failed, because no drain was wanted. */
static void say_unseen(const struct td_core *core, const char *pod, int64_t now_ms,
		       struct td_drain_status *ret)
{
	ret->phase = "Failed";
	ret->is_fault = true;
	if (core->state == TD_STATE_GONE)
		say(ret, "could not look at %s: TiCDC has no capture in this pod", pod);
	else if (core->state == TD_STATE_TIMED_OUT)
		say(ret, "could not look at %s within %lld s%s%s", pod,
		    (long long)(now_ms - core->desired.since_ms) / 1000,
		    core->last_error[0] ? ": " : "", core->last_error);
	else
		say(ret,
		    "could not look at %s: its TiCDC does not answer (are ticdc.port and ticdc.tls "
		    "right?): %s",
		    pod, core->last_error);
}

/* Appends as many whole names as fit into the first half of the message. The rest is for advice. */
static void name_changefeeds(const char *const *changefeeds, struct td_drain_status *ret)
{
	size_t used = strlen(ret->message);

	for (size_t i = 0; changefeeds[i] && used < TD_MESSAGE_MAX / 2; i++) {
		size_t room = TD_MESSAGE_MAX / 2 - used;
		size_t len = (size_t)snprintf(
			ret->message + used, room, "%s%s",
			i ? ", " : ", because these have no maintainer: ", changefeeds[i]);

		if (len >= room) {
			ret->message[used] = '\0';
			return;
		}
		used += len;
	}
}

static void add_what_came_back(const struct td_core *core, struct td_drain_status *ret)
{
	uint32_t returned = core->hand_off.returned;

	if (returned)
		say(ret,
		    "%s. TiCDC has put at least %u table%s back; each table is moved at most twice",
		    ret->message, returned, returned == 1 ? "" : "s");
}

static void say_no_other_capture(const struct td_core *core, const char *pod,
				 struct td_drain_status *ret)
{
	bool are_lost = core->peer_loss.since_ms != INT64_MAX;

	say(ret, "no other TiCDC capture can take the work of %s%s%s", pod,
	    are_lost ? " (the other captures do not respond)" : "",
	    core->desired.pod_terminating
		    ? ": replication continues from its checkpoint when one is back"
		    : ", so the pod keeps it");
}

void td_drain_status_compute(const struct td_core *core, const char *pod,
			     const char *const *changefeeds, int64_t now_ms,
			     struct td_drain_status *ret)
{
	char left[64], all[64], rested[96];

	*ret = (struct td_drain_status){.phase = states[core->state].phase,
					.reason = states[core->state].reason};
	if (core->desired.dry_run && td_state_is_terminal(core->state) &&
	    core->state != TD_STATE_DRY_RUN) {
		say_unseen(core, pod, now_ms, ret);
		return;
	}
	ret->wants_help = is_refused(core) && strcmp(ret->phase, "Drained") != 0 &&
			  !td_state_is_terminal(core->state);
	if (core->state == TD_STATE_GONE && holds_work(core))
		ret->phase = "Undrained";
	ret->is_fault =
		strcmp(ret->phase, "Undrained") == 0 && core->state != TD_STATE_NOWHERE_TO_GO;
	switch (core->state) {
	case TD_STATE_IDLE:
	case TD_STATE_IDENTIFYING:
		if (core->no_destination_ms != INT64_MAX)
			say_nowhere(core, pod, ret);
		else if (ret->wants_help)
			say(ret, "the TiCDC of %s cannot be asked: %s", pod, core->last_error);
		else
			say(ret, "looking at TiCDC");
		break;
	case TD_STATE_MOVING_OWNERSHIP:
		say(ret, "%s coordinates TiCDC: another capture takes over first", pod);
		break;
	case TD_STATE_ASKING:
		say_asking(core, pod, ret);
		break;
	case TD_STATE_MOVING:
	case TD_STATE_HANDING_OFF:
		if (!core->initial_known)
			say(ret, "TiCDC moves the work of %s; the amount is not known yet", pod);
		else
			say(ret, "left to move: %s, of %s",
			    amount(core->family, &core->counts, left),
			    amount(core->family, &core->initial, all));
		break;
	case TD_STATE_PROVING:
		say(ret, "%s looks empty; TiCDC is asked once more before it may stop", pod);
		break;
	case TD_STATE_EMPTY:
	case TD_STATE_DRAINED:
		if (!core->desired.pod_terminating)
			say(ret,
			    "%s %s. TiCDC makes full use of it again only after a restart: kubectl "
			    "delete pod %s",
			    pod, core->desired.requested ? "is empty" : "has begun to drain",
			    td_message_argument(pod, "POD"));
		else if (core->initial.maintainers || core->initial.dispatchers)
			say(ret, "%s is empty: %s were moved", pod,
			    amount(core->family, &core->initial, all));
		else
			say(ret, "%s is empty", pod);
		break;
	case TD_STATE_DRY_RUN:
		if (!td_work_counts_nonzero(&core->counts))
			say(ret, "%s holds no work: a drain would move nothing", pod);
		else if (core->family == TD_FAMILY_UNDRAINABLE)
			say(ret, "this version of TiCDC cannot be drained: %s would be left in %s",
			    amount(core->family, &core->counts, left), pod);
		else if (!core->peers.available)
			say(ret, "no other TiCDC capture could take the %s of %s",
			    amount(core->family, &core->counts, left), pod);
		else
			say(ret, "a drain would move %s off %s; nothing was moved",
			    amount(core->family, &core->counts, left), pod);
		break;
	case TD_STATE_GONE:
		if (holds_work(core))
			say(ret, "%s stops UNDRAINED: TiCDC treats its capture as lost, %s", pod,
			    rest(core, rested));
		else
			say(ret, "TiCDC has no capture in %s: there is nothing to move", pod);
		break;
	case TD_STATE_NOWHERE_TO_GO:
		say_no_other_capture(core, pod, ret);
		break;
	case TD_STATE_DIED:
	case TD_STATE_UNDRAINABLE:
	case TD_STATE_UNRESPONSIVE:
	case TD_STATE_TIMED_OUT:
	case TD_STATE_COUNT:
		say_undrained(core, pod, now_ms, ret);
		if (core->unmovable_ms != INT64_MAX)
			name_changefeeds(changefeeds, ret);
		add_what_came_back(core, ret);
		break;
	}
}

void td_drain_status_for_deleted_pod(const struct td_core *core, const char *pod,
				     struct td_drain_status *ret)
{
	char left[96];

	if (strcmp(ret->phase, "Pending") != 0 && strcmp(ret->phase, "Draining") != 0)
		return;
	*ret = (struct td_drain_status){
		.phase = "Undrained", .reason = "SidecarLost", .is_fault = true};
	if (!core->polls[TD_REQUEST_COUNTS].fresh_ms)
		say(ret,
		    "%s stopped without a last report, and no other sidecar could read its TiCDC. "
		    "It may have stopped "
		    "undrained",
		    pod);
	else if (td_core_looks_empty(core))
		say(ret,
		    "%s has stopped, and its own sidecar wrote no last report. It looked empty to "
		    "another pod's sidecar, "
		    "which had no time to prove that",
		    pod);
	else
		say(ret,
		    "%s has stopped before another pod's sidecar could finish its drain, so it is "
		    "probably UNDRAINED. %s",
		    pod, last_known(core, left));
}

void td_drain_status_for_restarted_capture(bool is_dry_run, bool was_drained,
					   struct td_drain_status *ret)
{
	*ret = (struct td_drain_status){.reason = "CaptureGone"};
	if (is_dry_run) {
		ret->phase = "Failed";
		say(ret, "TiCDC restarted before the dry run had an answer");
	} else if (was_drained) {
		ret->phase = "Drained";
		say(ret, "TiCDC was drained, and has restarted since. The new process in the pod "
			 "takes work again");
	} else {
		ret->phase = "Undrained";
		say(ret, "TiCDC restarted before it was drained. The new process in the pod takes "
			 "work again");
	}
}

void td_drain_status_describe_restart(const char *pod, enum td_family family,
				      const struct td_work_counts *counts,
				      char into[TD_MESSAGE_MAX])
{
	char work[64];

	td_snprintf_utf8(into, TD_MESSAGE_MAX,
			 "TiCDC restarts in %s and was NOT drained: it held %s. Only a pod that "
			 "stops is drained, and not a "
			 "container that restarts for a new image or a failed probe. To change "
			 "TiCDC's image, replace the pod",
			 pod, counts ? amount(family, counts, work) : "an unknown amount of work");
}
