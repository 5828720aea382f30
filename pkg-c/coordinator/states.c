/* The states of a drain, with one function for each state, in their normal order. A state's
 * function schedules the requests that it needs, and chooses the next state from the responses. It
 * relies only on requests that were sent after the state began. exits.c has the transitions
 * that the states share, such as the deadline.
 *
 * A function that takes a non-const core may schedule a request or set the next wake-up time. A
 * predicate changes the state only if its comment says so. */
#include "coordinator/states.h"

#include "coordinator/exits.h"
#include "coordinator/hand_off.h"
#include "coordinator/polling.h"
#include "coordinator/proof.h"
#include "coordinator/timing.h"
#include "coordinator/turn.h"

#include <string.h>

/* True if the capture's metrics were read recently, in the current state, and showed work. */
static bool is_read_with_work(const struct td_core *core)
{
	return td_core_is_fresh(core, TD_REQUEST_COUNTS) && td_work_counts_nonzero(&core->counts);
}

/* True if the capture's metrics were read recently, in the current state, and showed no work. */
static bool is_read_as_empty(const struct td_core *core)
{
	return td_core_is_fresh(core, TD_REQUEST_COUNTS) && !td_work_counts_nonzero(&core->counts);
}

/* True if the local capture's liveness is Draining or Stopping, which means that it is being
 * drained or is shutting down. */
static bool is_marked(const struct td_core *core)
{
	return core->status.liveness > TD_ALIVE;
}

/* True if the local capture is TiCDC's coordinator. While the capture's own status cannot be read,
 * this uses the coordinator's ID from TiCDC's list of captures. */
static bool is_coordinator(const struct td_core *core)
{
	if (td_core_is_failing(core, TD_REQUEST_STATUS))
		return strcmp(core->peers.coordinator, core->status.id) == 0;
	return core->status.is_coordinator;
}

/* True if the local capture is TiCDC's coordinator and must be told to resign before it is drained.
 * A capture that is already draining resigns by itself. If the sidecars schedule the moves
 * (TD_FAMILY_MANAGED), the coordinator resigns later, when it is empty. */
static bool must_resign(const struct td_core *core)
{
	return is_coordinator(core) && !is_marked(core) && core->family != TD_FAMILY_MANAGED;
}

/* True if another capture can take the work. If none can, and the wait for a capture to start or
 * restart has timed out, this also ends the drain in the state NowhereToGo. */
static bool check_destination(struct td_core *core)
{
	const struct td_peers *peers = &core->peers;
	int64_t since_ms = core->no_destination_ms;
	/* How long the drain waits for another capture to become available. Even with 0, it gives
	 * up only after it has listed the captures a second time. */
	int64_t span_ms = 0;

	if (peers->available && !core->desired.namespace_terminating)
		return true;
	if (!peers->coordinator[0]) {
		/* TiCDC has no coordinator. Wait for one election. If that fails, give up the
		 * drain, because TiCDC may recover only when this pod restarts. */
		since_ms = core->no_coordinator_ms;
		span_ms = TD_ELECTION_MS;
	} else if (peers->starting || core->desired.peers_terminating) {
		span_ms = NEWCOMER_MS;
		/* A pod with an earlier deadline is drained first. Start the timeout only when that
		 * pod's drain has ended. */
		if (peers->has_earlier_deadline && !is_marked(core) &&
		    core->peer_draining_ms > since_ms)
			since_ms = core->peer_draining_ms;
	} else if (since_ms < core->peer_gone_ms + SUCCESSOR_MS) {
		since_ms = core->peer_gone_ms + SUCCESSOR_MS;
	}
	if (core->desired.namespace_terminating ||
	    td_observed_for(core, TD_REQUEST_CAPTURES, since_ms, span_ms))
		td_core_become(core, TD_STATE_NOWHERE_TO_GO);
	return false;
}

/* Detects which kind of drain API TiCDC has (its "family"), and does so again after each change of
 * coordinator, because the new coordinator may be a different build. Returns true once the family
 * is known, or once detection has failed for so long that the drain goes on without it. */
static bool ensure_family(struct td_core *core)
{
	if (core->family != TD_FAMILY_UNKNOWN &&
	    strcmp(core->family_of, core->peers.coordinator) == 0)
		return true;
	td_poll_now_and_every(core, TD_REQUEST_FAMILY, RETRY_MS);
	return td_core_failing_for(core, TD_REQUEST_FAMILY, OPTIONAL_RESPONSE_MS);
}

/* The state Idle: no drain is wanted. The sidecar polls TiCDC's status only at first, for two
 * reasons. It needs the capture ID, to be able to drain the capture even if the process hangs
 * later. And a drain that was requested just before the sidecar restarted may still begin. */
static void idle(struct td_core *core)
{
	if (td_core_wants_drain(core) || core->desired.dry_run)
		td_core_become(core, TD_STATE_IDENTIFYING);
	else if (is_marked(core))
		td_core_become(core, TD_STATE_DRAINED);
	else if (core->polls[TD_REQUEST_STATUS].fresh_ms < core->entered_ms + TAKE_EFFECT_MS)
		td_poll_every(core, TD_REQUEST_STATUS,
			      core->status.id[0] ? REMIND_MS : POLL_MEDIUM_MS);
}

/* Ends the drain of a capture that is missing from TiCDC's list of captures. Either the capture
 * never joined the cluster, or TiCDC has dropped it and reassigned its work. */
static void handle_unregistered(struct td_core *core)
{
	if (is_read_as_empty(core))
		td_core_become(core, TD_STATE_GONE);
	else if (td_observed_for(core, TD_REQUEST_CAPTURES, core->unregistered_ms, LIST_DELAY_MS))
		td_core_become(core,
			       td_core_has_stopped_listening(core) ? TD_STATE_DIED : TD_STATE_GONE);
}

static void identifying(struct td_core *core)
{
	td_poll_now_and_every(core, TD_REQUEST_STATUS, POLL_SLOW_MS);
	if (!core->status.id[0])
		return;
	td_poll_now_and_every(core, TD_REQUEST_CAPTURES,
			      core->peers.available ? RETRY_MS : POLL_SLOW_MS);
	td_poll_now_and_every(core, TD_REQUEST_COUNTS, RETRY_MS);
	td_poll_now_and_every(core, TD_REQUEST_SHARING, RETRY_MS);
	if (!td_core_is_fresh(core, TD_REQUEST_STATUS) &&
	    !td_core_is_failing(core, TD_REQUEST_STATUS))
		return;
	if (td_core_wants_drain(core) &&
	    td_core_failing_for(core, TD_REQUEST_CAPTURES, OPTIONAL_RESPONSE_MS)) {
		/* Listing the captures keeps failing. Request the drain anyway, because that
		 * request may still work. */
		td_core_become(core, TD_STATE_ASKING);
	} else if (!td_core_is_fresh(core, TD_REQUEST_CAPTURES)) {
		return;
	} else if (!core->peers.registered) {
		handle_unregistered(core);
	} else if (!td_core_wants_drain(core)) {
		if (ensure_family(core) && td_core_is_fresh(core, TD_REQUEST_COUNTS))
			td_core_become(core, TD_STATE_DRY_RUN);
	} else if ((is_marked(core) || check_destination(core)) && ensure_family(core)) {
		if (core->family == TD_FAMILY_UNDRAINABLE)
			td_core_become(core, TD_STATE_HANDING_OFF);
		else if (must_resign(core))
			td_core_become(core, TD_STATE_MOVING_OWNERSHIP);
		else
			td_core_become(core, TD_STATE_ASKING);
	}
}

/* Asks TiCDC's coordinator to resign, with exponential backoff. Without the backoff, two captures
 * that are both to be drained could pass the coordinator role back and forth forever. */
static void request_resignation(struct td_core *core, int64_t pause_ms)
{
	unsigned steps = core->resigns < BACKOFF_STEPS_MAX ? core->resigns : BACKOFF_STEPS_MAX;

	td_poll_every(core, TD_REQUEST_RESIGN, pause_ms << steps);
}

static void moving_ownership(struct td_core *core)
{
	td_poll_every(core, TD_REQUEST_STATUS, POLL_MEDIUM_MS);
	td_poll_every(core, TD_REQUEST_CAPTURES, RETRY_MS);
	/* Keep reading the capture's metrics: while it waits to resign, it can receive work from
	 * other terminating pods. */
	td_poll_every(core, TD_REQUEST_COUNTS,
		      core->peers.has_terminating ? POLL_SLOW_MS : RETRY_MS);
	if (!must_resign(core))
		/* The capture has resigned. The new coordinator may be a different TiCDC build, so
		 * detect again how it drains. */
		td_core_become(core, TD_STATE_IDENTIFYING);
	else if (check_destination(core) && td_turn_may_resign(core))
		request_resignation(core, RETRY_MS);
}

/* Unblocks the drain of this terminating pod if another pod was drained and keeps running. TiCDC
 * begins no new drain until that pod's capture exits, which may be never. A new coordinator does
 * not know of the earlier drain, so this asks the current coordinator to resign. */
static void free_the_slot(struct td_core *core)
{
	if (core->desired.pod_terminating && core->peers.slot_pod_stays &&
	    !td_turn_spares_terminating_pod(core))
		request_resignation(core, RESIGN_MS);
}

/* Handles a drain that was requested but that TiCDC has not begun in time. If the capture has been
 * empty for a while, the drain goes on to verify that. Otherwise this checks the two usual causes:
 * no capture can take the work, or an earlier drain of another pod blocks this drain. */
static void diagnose_wait(struct td_core *core)
{
	td_poll_now_and_every(core, TD_REQUEST_CAPTURES, CAPTURES_POLL_MS);
	td_poll_every(core, TD_REQUEST_COUNTS, CAPTURES_POLL_MS);
	if (td_proof_by_duration(core))
		td_core_become(core, TD_STATE_PROVING);
	else if (td_core_is_fresh(core, TD_REQUEST_CAPTURES) && check_destination(core))
		free_the_slot(core);
}

/* True if TiCDC's response to the drain request shows that the drain has begun. In the classic
 * architecture any successful response does. In the new architecture the remaining work must be
 * above 1, because TiCDC also responds with 1 while it is busy draining another capture. */
static bool has_begun(const struct td_core *core)
{
	return td_core_is_fresh(core, TD_REQUEST_DRAIN) &&
	       (core->family == TD_FAMILY_CLASSIC ||
		(core->family == TD_FAMILY_NATIVE && core->remaining > 1));
}

/* True if this sidecar should not move tables itself, because another pod's sidecar is draining the
 * capture in its place. This sidecar has failed to detect TiCDC's drain API, but the other sidecar
 * may be able to use it. If no work leaves for STANDSTILL_MS, the other sidecar may have died, and
 * the result is false. */
static bool defers_to_remote_drain(struct td_core *core)
{
	return core->family == TD_FAMILY_UNKNOWN && core->desired.drained_remotely &&
	       !td_elapsed(core, core->progress_ms, STANDSTILL_MS);
}

/* True if TiCDC keeps responding "0 remaining" to the drain request although the capture has not
 * begun to drain and is not known to be empty. TiCDC does that while a capture of an older build is
 * in the cluster (docs/ticdc.md).
 *
 * If the older capture may be about to exit, this waits a little longer: TiCDC's own drain would
 * then work, and is better than moves by the sidecar, which TiCDC soon reverses. */
static bool is_blocked_by_older_build(const struct td_core *core)
{
	bool may_begin = core->peers.has_unresponsive || core->peers.has_terminating ||
			 !core->desired.hook_waits;
	int64_t span_ms = is_read_with_work(core) && !may_begin ? OLDER_BUILD_MS : LIST_DELAY_MS;

	if (is_read_as_empty(core))
		return false;
	return td_observed_for(core, TD_REQUEST_DRAIN, core->zero_ms, span_ms) &&
	       td_observed_for(core, TD_REQUEST_STATUS, core->zero_ms, span_ms - POLL_SLOW_MS);
}

static void asking(struct td_core *core)
{
	int64_t delay_ms = core->peers.has_earlier_deadline ? HEAD_START_MS : 0;
	int64_t start_ms = core->desired.since_ms + delay_ms;

	td_poll_every(core, TD_REQUEST_STATUS,
		      td_core_waits_for_slot(core) ? STATUS_POLL_MS : POLL_SLOW_MS);
	/* Keep reading the capture's metrics: until its drain begins, it can receive work from
	 * other terminating pods. */
	if (core->peers.has_terminating)
		td_poll_every(core, TD_REQUEST_COUNTS, RETRY_MS);
	if (is_marked(core) || has_begun(core)) {
		/* The drain has begun. Forget that the capture looked empty earlier: it may have
		 * had work since then, and its event broker may still be serving that work. */
		td_proof_reset(core);
		td_core_become(core, TD_STATE_MOVING);
	} else if (must_resign(core)) {
		td_core_become(core, TD_STATE_MOVING_OWNERSHIP);
	} else if (ensure_family(core) && core->family == TD_FAMILY_UNDRAINABLE) {
		td_core_become(core, TD_STATE_HANDING_OFF);
	} else if (td_elapsed(core, start_ms, 0)) {
		if (!td_turn_would_refill_another_pod(core))
			td_poll_every(core, TD_REQUEST_DRAIN, td_turn_drain_interval_ms(core));
		else
			td_poll_every(core, TD_REQUEST_CAPTURES, RETRY_MS);
		if (is_blocked_by_older_build(core) && !defers_to_remote_drain(core))
			td_core_become(core, TD_STATE_HANDING_OFF);
		else if (td_turn_is_overdue(core, start_ms))
			diagnose_wait(core);
	}
}

/* True if the capture's metrics have shown maintainers but no tables for UNMOVABLE_MS, while TiCDC
 * reports that no work remains. Waiting longer is useless: the sidecar cannot move these
 * maintainers, and the metric may simply be too high. */
static bool has_only_uncounted_maintainers(const struct td_core *core)
{
	return !core->counts.dispatchers &&
	       td_observed_for(core, TD_REQUEST_COUNTS, core->zero_ms, UNMOVABLE_MS) &&
	       td_observed_for(core, TD_REQUEST_DRAIN, core->zero_ms, UNMOVABLE_MS);
}

/* Moves tables one by one if TiCDC's drain leaves them behind: TiCDC reports that no work remains,
 * or has made no progress for STANDSTILL_MS. Ends the drain as Undrainable if the remaining work
 * cannot be moved, for example tables whose changefeed has no maintainer. */
static void move_leftovers(struct td_core *core)
{
	if (td_observed_for(core, TD_REQUEST_DRAIN, core->zero_ms, BATCH_PAUSE_MS) ||
	    td_observed_for(core, TD_REQUEST_COUNTS, core->progress_ms, STANDSTILL_MS))
		td_poll_every(core, TD_REQUEST_MOVE, MOVE_POLL_MS);
	if (td_observed_for(core, TD_REQUEST_MOVE, core->unmovable_ms, UNMOVABLE_MS) ||
	    has_only_uncounted_maintainers(core))
		td_core_become(core, TD_STATE_UNDRAINABLE);
}

/* True if TiCDC's coordinator is now an older build that cannot drain. This also repeats the
 * detection of TiCDC's drain API from time to time, because the build that was detected at the
 * start may have been the coordinator only briefly. */
static bool has_become_undrainable(struct td_core *core)
{
	if (core->family != TD_FAMILY_NATIVE && core->family != TD_FAMILY_UNKNOWN)
		return core->family == TD_FAMILY_UNDRAINABLE;
	td_poll_every(core, TD_REQUEST_CAPTURES, LIST_DELAY_MS);
	if (td_elapsed(core, core->entered_ms, FAMILY_POLL_MS))
		td_poll_every(core, TD_REQUEST_FAMILY, FAMILY_POLL_MS);
	return td_core_is_fresh(core, TD_REQUEST_CAPTURES) && ensure_family(core) &&
	       core->family == TD_FAMILY_UNDRAINABLE;
}

/* Polls TiCDC while work is moving. TiCDC notices that a drain is complete when it gets a drain
 * request, so that request is repeated faster when the drain may be about to finish. A drain with
 * more than BATCH_SIZE items left cannot finish in its first second, and is not polled then. */
static void poll_progress(struct td_core *core)
{
	bool is_last_batch = core->remaining <= BATCH_SIZE &&
			     !td_elapsed(core, core->progress_ms, BATCH_PAUSE_MS);
	bool may_finish =
		is_last_batch || !td_elapsed(core, core->entered_ms, USUAL_DRAIN_MS + BATCH_MS);
	bool is_urgent = may_finish && !td_core_is_failing(core, TD_REQUEST_DRAIN);

	if (is_last_batch || td_elapsed(core, core->entered_ms, BATCH_MS))
		td_poll_every(core, TD_REQUEST_DRAIN, is_urgent ? POLL_FAST_MS : POLL_MEDIUM_MS);
	if (is_last_batch && core->remaining <= 1)
		td_poll_now_and_every(core, TD_REQUEST_COUNTS, POLL_MEDIUM_MS);
	else if (td_elapsed(core, core->entered_ms, USUAL_DRAIN_MS))
		td_poll_every(core, TD_REQUEST_COUNTS, POLL_SLOW_MS);
	td_poll_every(core, TD_REQUEST_STATUS, STATUS_POLL_MS);
}

/* True if the drain seems stuck: the drain request fails, TiCDC is busy with another capture's
 * drain, or no work has left for SLOW_MS. */
static bool is_stalled(struct td_core *core)
{
	return td_core_is_failing(core, TD_REQUEST_DRAIN) ||
	       td_observed_for(core, TD_REQUEST_DRAIN, core->blocked_ms, USUAL_DRAIN_MS) ||
	       td_elapsed(core, core->progress_ms, SLOW_MS);
}

static void moving(struct td_core *core)
{
	poll_progress(core);
	if (must_resign(core)) {
		td_core_become(core, TD_STATE_MOVING_OWNERSHIP);
	} else if (is_read_as_empty(core)) {
		td_core_become(core, TD_STATE_PROVING);
	} else if (has_become_undrainable(core)) {
		td_core_become(core, TD_STATE_HANDING_OFF);
	} else if (!td_core_yields_slot(core)) {
		if (is_stalled(core))
			td_poll_every(core, TD_REQUEST_CAPTURES, CAPTURES_POLL_MS);
		if (td_observed_for(core, TD_REQUEST_DRAIN, core->blocked_ms, SLOT_FREE_MS))
			free_the_slot(core);
		if (!td_core_is_fresh(core, TD_REQUEST_CAPTURES) || check_destination(core))
			move_leftovers(core);
	}
}

/* If the sidecars schedule the moves (TD_FAMILY_MANAGED), a capture that is TiCDC's coordinator
 * resigns only after it is empty, so that the election does not disturb other pods' drains. This
 * requests that resignation, and returns true while the drain must wait for it. The wait ends if no
 * other capture is available, or after GIVE_UP_MS. */
static bool resign_before_stopping(struct td_core *core)
{
	if (core->family != TD_FAMILY_MANAGED || !is_coordinator(core))
		return false;
	if (!core->peers.available || td_elapsed(core, core->entered_ms, GIVE_UP_MS))
		return false;
	td_poll_every(core, TD_REQUEST_COUNTS, POLL_MEDIUM_MS);
	request_resignation(core, RESIGN_MS);
	return true;
}

static void proving(struct td_core *core)
{
	td_poll_every(core, TD_REQUEST_STATUS, STATUS_POLL_MS);
	if (must_resign(core))
		td_core_become(core, TD_STATE_MOVING_OWNERSHIP);
	else if (!resign_before_stopping(core) && td_proof_is_complete(core))
		td_core_become(core, TD_STATE_EMPTY);
	else if (is_read_with_work(core))
		td_core_become(core, TD_STATE_MOVING);
}

static void empty(struct td_core *core)
{
	if (!core->desired.hook_waits)
		td_core_become(core, TD_STATE_DRAINED);
	else if (td_elapsed(core, core->proof_ms, TD_PROOF_VALID_MS))
		td_core_become(core, TD_STATE_PROVING);
}

/* The state Drained: the capture is empty and its process still runs. The sidecar keeps repeating
 * the drain request, because a newly elected coordinator would otherwise give the capture work. It
 * also keeps reading the metrics, so that the DrainRequest shows any work that comes back. */
static void drained(struct td_core *core)
{
	/* Keep reading the status: a new capture ID in it shows that TiCDC has restarted. */
	td_poll_every(core, TD_REQUEST_STATUS, REMIND_MS);
	td_poll_every(core, TD_REQUEST_COUNTS,
		      core->desired.pod_terminating ? TERMINATING_POLL_MS : REMIND_MS);
	td_poll_every(core, TD_REQUEST_DRAIN, REMIND_MS);
	if (td_core_wants_drain(core)) {
		if (is_read_with_work(core))
			td_core_become(core, TD_STATE_MOVING);
	} else if (!is_marked(core)) {
		td_core_become(core, TD_STATE_IDLE);
	}
}

/* The state HandingOff: TiCDC cannot drain the capture, so the sidecar moves the tables itself.
 * TiCDC moves them back within seconds, so the sidecar starts as late as possible: after the
 * preStop hook has called, and after the capture has resigned as coordinator. If the new
 * coordinator is a build that can drain, a normal drain begins instead. */
static void handing_off(struct td_core *core)
{
	bool has_new_family = ensure_family(core) && td_core_is_fresh(core, TD_REQUEST_FAMILY);
	bool has_lost_peers = core->peer_loss.since_ms != INT64_MAX;
	bool may_drain = core->family != TD_FAMILY_UNDRAINABLE;
	bool resigns_first = is_coordinator(core) && core->peers.available;

	if (core->desired.pod_terminating && !core->desired.hook_waits &&
	    !td_elapsed(core, core->desired.since_ms, HOOK_WAIT_MS))
		return;
	td_poll_every(core, TD_REQUEST_STATUS, STATUS_POLL_MS);
	td_poll_every(core, TD_REQUEST_COUNTS, POLL_SLOW_MS);
	td_poll_every(core, TD_REQUEST_CAPTURES, CAPTURES_POLL_MS);
	if (resigns_first)
		request_resignation(core, RESIGN_MS);
	if (!resigns_first || td_elapsed(core, core->entered_ms, RESIGN_MS))
		td_hand_off_move_tables(core);
	if (may_drain && is_marked(core))
		td_core_become(core, TD_STATE_MOVING);
	else if ((may_drain && has_new_family) || defers_to_remote_drain(core))
		td_core_become(core, TD_STATE_IDENTIFYING);
	else if (td_hand_off_is_over(core, resigns_first))
		td_core_become(core,
			       has_lost_peers ? TD_STATE_NOWHERE_TO_GO : TD_STATE_UNDRAINABLE);
}

static const struct {
	const char *name;
	/* The state's function, or NULL for a terminal state. */
	void (*run)(struct td_core *core);
} states[TD_STATE_COUNT] = {
	[TD_STATE_IDLE] = {"Idle", idle},
	[TD_STATE_IDENTIFYING] = {"Identifying", identifying},
	[TD_STATE_MOVING_OWNERSHIP] = {"MovingOwnership", moving_ownership},
	[TD_STATE_ASKING] = {"Asking", asking},
	[TD_STATE_MOVING] = {"Moving", moving},
	[TD_STATE_PROVING] = {"Proving", proving},
	[TD_STATE_EMPTY] = {"Empty", empty},
	[TD_STATE_DRAINED] = {"Drained", drained},
	[TD_STATE_HANDING_OFF] = {"HandingOff", handing_off},
	[TD_STATE_DRY_RUN] = {"DryRun", NULL},
	[TD_STATE_GONE] = {"Gone", NULL},
	[TD_STATE_DIED] = {"Died", NULL},
	[TD_STATE_NOWHERE_TO_GO] = {"NowhereToGo", NULL},
	[TD_STATE_UNDRAINABLE] = {"Undrainable", NULL},
	[TD_STATE_UNRESPONSIVE] = {"Unresponsive", NULL},
	[TD_STATE_TIMED_OUT] = {"TimedOut", NULL},
};

const char *td_state_name(enum td_core_state state)
{
	return states[state].name;
}

void td_core_run_state(struct td_core *core)
{
	if (core->state == TD_STATE_IDLE || core->state == TD_STATE_DRAINED || td_exits_check(core))
		states[core->state].run(core);
	td_exits_watch_remote_pod(core);
	if (td_core_yields_slot(core))
		td_poll_every(core, TD_REQUEST_CAPTURES, REMIND_MS);
}
