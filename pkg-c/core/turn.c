/* The rules by which several pods take turns to be drained. The sidecars do not talk to each other:
 * each decides from TiCDC's responses and from the deadlines of the terminating pods. */
#include "core/turn.h"

#include "core/facts.h"
#include "core/needs.h"
#include "core/polling.h"
#include "core/timing.h"

void td_turn_observe_peers(struct td_core *core)
{
	const struct td_peers *peers = &core->peers;

	if (peers->has_draining && peers->has_earlier_deadline)
		core->turn.peer_draining_ms = core->clock.now_ms;
	if (peers->has_draining || peers->has_drained)
		core->turn.peer_marked_ms = core->clock.now_ms;
}

void td_turn_unsettle(struct td_core *core)
{
	core->turn.unsettled_ms = core->clock.now_ms;
}

/* True if the capture has just become empty, and TiCDC has yet to confirm that in a drain
 * response. */
static bool awaits_first_proof(const struct td_core *core)
{
	if (core->state != TD_STATE_PROVING || core->proof.proven_ms || core->peers.has_draining)
		return false;
	return core->clock.now_ms - core->entered_ms < FIRST_PROOF_MS;
}

bool td_core_yields_slot(const struct td_core *core)
{
	bool is_empty = core->state == TD_STATE_DRAINED && !td_work_counts_nonzero(&core->counts);

	/* Keep sending drain requests until TiCDC has confirmed that the capture is empty. */
	if (awaits_first_proof(core))
		return false;
	return core->peers.has_terminating && core->status.liveness == TD_STOPPING &&
	       (!core->desired.pod_terminating || is_empty);
}

/* Returns until when the drain may wait for other terminating pods to exit, or INT64_MAX. */
static int64_t patience_end_ms(const struct td_core *core)
{
	const struct td_desired *desired = &core->desired;
	int64_t total_ms = desired->deadline_ms - desired->since_ms;
	int64_t wait_ms = total_ms / 2;

	/* A terminating pod whose sidecar is down takes up to HOOK_RETRIES_MS to exit, because its
	 * preStop hook keeps retrying. Wait that long, if enough time remains for the local
	 * drain. */
	if (wait_ms < HOOK_RETRIES_MS && total_ms >= HOOK_RETRIES_MS + OWN_DRAIN_MS)
		wait_ms = HOOK_RETRIES_MS;
	return desired->deadline_ms ? desired->since_ms + wait_ms : INT64_MAX;
}

static bool is_short_of_time(const struct td_core *core)
{
	return core->clock.now_ms >= patience_end_ms(core);
}

bool td_turn_is_helper_late(const struct td_core *core)
{
	return core->desired.is_remote && core->desired.pod_terminating &&
	       core->clock.now_ms - core->desired.since_ms >= REMOTE_WAIT_MS;
}

bool td_turn_can_wait(const struct td_core *core)
{
	return !is_short_of_time(core) && !td_turn_is_helper_late(core);
}

bool td_core_request_waits(const struct td_core *core)
{
	/* With TD_FAMILY_MANAGED the Lease decides whose turn it is. */
	if (core->family == TD_FAMILY_MANAGED || core->desired.pod_terminating)
		return false;
	return core->peers.has_marked && core->status.liveness == TD_ALIVE;
}

const char *td_core_pod_away(const struct td_core *core)
{
	const struct td_peers *peers = &core->peers;

	/* A sick pod needs no slot, and the drain that has the slot may be waiting for its cure. */
	if (peers->slot_pod[0] && !td_core_shows(core, TD_RULE_OWN_STALL))
		return peers->slot_pod;
	if (core->desired.turn.pod_away[0])
		return core->desired.turn.pod_away;
	if (peers->new_pod[0])
		return peers->new_pod;
	return peers->absent_pod[0] ? peers->absent_pod : NULL;
}

/* TiCDC cannot cancel a drain, so a restart whose drain has begun waits for no other pod. */
static bool needs_turn(const struct td_core *core)
{
	return core->desired.turn.is_needed && !td_core_is_marked(core) && !core->has_slot;
}

const char *td_core_awaited_pod(const struct td_core *core)
{
	const char *away = td_core_pod_away(core);
	const char *ahead = core->desired.turn.pod_ahead;

	if (!needs_turn(core))
		return NULL;
	if (away)
		return away;
	return ahead[0] ? ahead : NULL;
}

bool td_turn_is_awaited(const struct td_core *core)
{
	if (core->state != TD_STATE_IDENTIFYING || !needs_turn(core))
		return false;
	if (td_core_awaited_pod(core))
		return true;
	return !td_unseen_for(core, TD_REQUEST_CAPTURES, core->turn.unsettled_ms,
			      TURN_SETTLES_MS) &&
	       !td_core_failing_for(core, TD_REQUEST_CAPTURES, OPTIONAL_RESPONSE_MS);
}

/* True if all pods are terminating, the local pod is the most urgent, and no other drain can have
 * begun yet. It then goes first even if it is TiCDC's coordinator: it is normally the lowest
 * ordinal, and a StatefulSet creates no replacement before that pod has gone. */
static bool leads_full_stop(const struct td_core *core)
{
	const struct td_peers *peers = &core->peers;

	if (peers->has_earlier_deadline || peers->has_draining || peers->has_drained)
		return false;
	return core->desired.all_terminating &&
	       core->clock.now_ms - core->desired.since_ms < HEAD_START_MS;
}

int64_t td_turn_start_ms(const struct td_core *core)
{
	const struct td_desired *desired = &core->desired;
	bool has_begun = core->peers.has_draining || core->peers.has_drained;

	if (!core->peers.has_earlier_deadline)
		return desired->since_ms;
	if (desired->all_terminating && !has_begun)
		return desired->since_ms + FULL_STOP_HEAD_START_MS;
	return desired->since_ms + HEAD_START_MS;
}

int64_t td_turn_waited_until_ms(const struct td_core *core)
{
	return td_max_ms(core->last.peer_gone_ms, core->turn.peer_draining_ms);
}

/* True if no other pod has been marked for a while. Another drain can begin and end between two
 * lists, so the last must have just arrived, unless the lists fail. */
static bool is_slot_unused(const struct td_core *core)
{
	int64_t listed_ms = core->polls[TD_REQUEST_CAPTURES].received_ms;

	if (!td_unseen_for(core, TD_REQUEST_CAPTURES, core->turn.peer_marked_ms, SLOT_FREE_MS))
		return false;
	return !td_elapsed(core, listed_ms, POLL_MEDIUM_MS) ||
	       td_core_is_failing(core, TD_REQUEST_CAPTURES);
}

bool td_turn_may_resign(const struct td_core *core)
{
	if (td_core_request_waits(core))
		return false;
	return !core->peers.has_terminating || leads_full_stop(core) || is_slot_unused(core) ||
	       is_short_of_time(core);
}

bool td_turn_spares_terminating_pod(const struct td_core *core)
{
	const struct td_peers *peers = &core->peers;

	if (!peers->has_earlier_deadline && td_elapsed(core, core->entered_ms, SPARE_MS))
		return false;
	return peers->has_draining || (peers->has_drained && !is_short_of_time(core));
}

/* True if TiCDC has queued this drain behind another capture's drain. */
bool td_core_waits_for_slot(const struct td_core *core)
{
	/* TiCDC's response to a drain request looks the same for a queued drain and for a drain
	 * that is just beginning. So the drain counts as queued only if a later read of the
	 * capture's status still does not show it as begun. */
	return !td_core_is_failing(core, TD_REQUEST_DRAIN) &&
	       td_observed_for(core, TD_REQUEST_STATUS, core->since.blocked_ms, POLL_MEDIUM_MS);
}

int64_t td_turn_drain_interval_ms(const struct td_core *core)
{
	if (!td_core_waits_for_slot(core))
		return core->remaining == 1 ? USUAL_DRAIN_MS : POLL_MEDIUM_MS;
	if (!td_elapsed(core, core->last.peer_gone_ms, SLOT_BUSY_MS))
		return SLOT_BUSY_MS;
	return td_elapsed(core, core->last.peer_gone_ms, SLOT_FREE_MS - POLL_SLOW_MS)
		       ? POLL_SLOW_MS
		       : POLL_FAST_MS;
}

bool td_turn_would_refill_another_pod(const struct td_core *core)
{
	return core->family == TD_FAMILY_NATIVE && core->peers.has_drained &&
	       !is_short_of_time(core);
}

bool td_turn_is_overdue(const struct td_core *core, int64_t start_ms)
{
	if (!td_elapsed(core, core->entered_ms, BEGIN_MS) || !td_elapsed(core, start_ms, BEGIN_MS))
		return false;
	return !td_core_waits_for_slot(core) ||
	       td_elapsed(core, core->last.peer_gone_ms, SLOT_FREE_MS);
}
