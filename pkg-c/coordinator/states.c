/* The states of a drain, with one function for each state, in their normal order. A state's
 * function schedules the requests that it needs, and chooses the next state from the responses. It
 * relies only on requests that were sent after the state began. check_exits() has the transitions
 * that the states share, such as the deadline.
 *
 * A function that takes a non-const core may schedule a request or set the next wake-up time. A
 * predicate changes the state only if its comment says so. */
#include "coordinator/states.h"

#include "coordinator/peer_loss.h"
#include "coordinator/polling.h"
#include "coordinator/proof.h"

#include <string.h>

#define SECOND 1000

/* ---- poll intervals ---- */

/* The poll interval of a request that needs to succeed only once, or is not urgent. */
#define RETRY_MS (2 * SECOND)
/* The interval between two TD_REQUEST_MOVE requests. Each of them asks TiCDC to move the capture's
 * remaining tables one by one. */
#define MOVE_POLL_MS (2 * SECOND)
/* The poll interval for a terminating pod, which may stop at any moment. */
#define TERMINATING_POLL_MS (3 * SECOND)
/* How often the sidecar reads TiCDC's status during a drain. The status is quick to read, so it
 * shows that the process is alive even when reading its metrics is slow. */
#define STATUS_POLL_MS (5 * SECOND)
/* The poll interval of the list of captures, while the drain makes no progress. */
#define CAPTURES_POLL_MS (5 * SECOND)
/* The initial backoff between two attempts to make TiCDC's coordinator resign. */
#define RESIGN_MS (5 * SECOND)
/* How often the sidecar polls TiCDC while no change is expected, for example after a finished
 * drain. */
#define REMIND_MS (10 * SECOND)
/* How often a long drain checks again which kind of drain API TiCDC has. */
#define FAMILY_POLL_MS (60 * SECOND)

/* ---- how long TiCDC takes ---- */

/* TiCDC's first batch of moves takes at least this long. */
#define BATCH_MS SECOND
/* Most drains finish within this time. */
#define USUAL_DRAIN_MS (2 * SECOND)
/* TiCDC begins a drain within this time, unless it is draining another capture. */
#define BEGIN_MS 2500
/* The longest pause between two batches of moves. */
#define BATCH_PAUSE_MS (5 * SECOND)
/* TiCDC drains one capture at a time. After a drained capture exits, at least this much time passes
 * before TiCDC begins the next drain. */
#define SLOT_BUSY_MS (5 * SECOND)
/* After a drained capture exits, TiCDC begins the next drain within this time. */
#define SLOT_FREE_MS (10 * SECOND)
/* TiCDC acts on a drain request within this time. */
#define TAKE_EFFECT_MS (10 * SECOND)
/* TiCDC's list of captures shows within this time that a capture has started or exited. */
#define LIST_DELAY_MS (15 * SECOND)

/* ---- timeouts and limits of the sidecar ---- */

/* A pod delays its drain request by this time if another terminating pod has an earlier deadline,
 * so that TiCDC drains the more urgent pod first. */
#define HEAD_START_MS (2 * SECOND)
/* How long the sidecar of a terminating pod waits for TiCDC's preStop hook to call it. */
#define HOOK_WAIT_MS (10 * SECOND)
/* How long a capture that has just become empty may delay the drains of other pods while the
 * sidecar verifies that it is empty. This covers one refresh of TiCDC's event broker metric. */
#define FIRST_PROOF_MS (8 * SECOND)
/* How long an optional request, such as listing the captures, may keep failing before the drain
 * continues without its result. */
#define OPTIONAL_RESPONSE_MS (10 * SECOND)
/* How long to wait for the replacement of a deleted pod to appear. */
#define SUCCESSOR_MS (10 * SECOND)
/* After this long without progress, the sidecar lists TiCDC's captures to find the cause. */
#define SLOW_MS (10 * SECOND)
/* TiCDC drains nothing while a capture of an older build is in the cluster. After this long in that
 * situation, the sidecar moves the tables itself. */
#define OLDER_BUILD_MS (11 * SECOND)
/* How long the sidecar waits before it gives up: for a hung TiCDC process to respond, for a
 * coordinator to resign, or for tables that the sidecar moves itself to leave. */
#define GIVE_UP_MS (15 * SECOND)
/* How long a table move that the sidecar has requested itself may take. */
#define OWN_MOVE_MS (20 * SECOND)
/* How long work must seem unmovable before the drain gives up on it. */
#define UNMOVABLE_MS (30 * SECOND)
/* How long to wait for a capture that is starting or restarting. */
#define NEWCOMER_MS (60 * SECOND)
/* Without progress for this long, TiCDC counts as stuck. */
#define STANDSTILL_MS (60 * SECOND)
/* If TiCDC cannot drain, the sidecar moves the tables itself, for at most this long. */
#define HAND_OFF_MS (60 * SECOND)
/* A terminating pod whose sidecar is down stops within this time, because its preStop hook gives up
 * calling the sidecar after a minute. */
#define HOOK_RETRIES_MS (75 * SECOND)
/* A drain may have to wait for other pods to stop before it begins. It extends that wait only if
 * this much time is then still left to move its own work. */
#define OWN_DRAIN_MS (40 * SECOND)

/* TiCDC moves this many maintainers, or tables of a changefeed, at a time. */
#define BATCH_SIZE 10
/* The backoff between two resignations doubles at most this many times. */
#define BACKOFF_STEPS_MAX 6
/* If TiCDC cannot drain, the sidecar moves the tables itself: each at most this many times. */
#define HAND_OFF_ROUNDS 2

/* True if the last request of this kind has failed. */
static bool is_failing(const struct td_core *core, enum td_request_kind kind)
{
	return core->polls[kind].failing_ms != INT64_MAX;
}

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

static bool wants_drain(const struct td_core *core)
{
	return core->desired.pod_terminating || core->desired.requested;
}

/* True if the local capture's liveness is Draining or Stopping, which means that it is being
 * drained or is shutting down. */
static bool is_marked(const struct td_core *core)
{
	return core->status.liveness > TD_ALIVE;
}

/* True for the first seconds after the capture has become empty, until TiCDC confirms that no work
 * remains. That confirmation is the response to a drain request, so the sidecar must keep sending
 * drain requests even if other pods are waiting for their turn. */
static bool awaits_first_proof(const struct td_core *core)
{
	if (core->state != TD_STATE_PROVING || core->proof_ms != INT64_MIN ||
	    core->peers.has_draining)
		return false;
	return core->now_ms - core->entered_ms < FIRST_PROOF_MS;
}

bool td_core_yields_slot(const struct td_core *core)
{
	bool is_empty = core->state == TD_STATE_DRAINED && !td_work_counts_nonzero(&core->counts);

	if (awaits_first_proof(core))
		return false;
	return core->peers.has_terminating && core->status.liveness == TD_STOPPING &&
	       (!core->desired.pod_terminating || is_empty);
}

/* True if the local capture is TiCDC's coordinator. While the capture's own status cannot be read,
 * this uses the coordinator's ID from TiCDC's list of captures. */
static bool is_coordinator(const struct td_core *core)
{
	if (is_failing(core, TD_REQUEST_STATUS))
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
	if (wants_drain(core) || core->desired.dry_run)
		td_core_become(core, TD_STATE_IDENTIFYING);
	else if (is_marked(core))
		td_core_become(core, TD_STATE_DRAINED);
	else if (core->polls[TD_REQUEST_STATUS].fresh_ms < core->entered_ms + TAKE_EFFECT_MS)
		td_poll_every(core, TD_REQUEST_STATUS,
			      core->status.id[0] ? REMIND_MS : POLL_MEDIUM_MS);
}

/* True if the process has responded during this drain, and its port now refuses connections. */
static bool has_stopped_listening(const struct td_core *core)
{
	return core->refused_ms > core->responded_ms &&
	       core->responded_ms >= core->desired.since_ms;
}

/* Ends the drain of a capture that is missing from TiCDC's list of captures. Either the capture
 * never joined the cluster, or TiCDC has dropped it and reassigned its work. */
static void handle_unregistered(struct td_core *core)
{
	if (is_read_as_empty(core))
		td_core_become(core, TD_STATE_GONE);
	else if (td_observed_for(core, TD_REQUEST_CAPTURES, core->unregistered_ms, LIST_DELAY_MS))
		td_core_become(core, has_stopped_listening(core) ? TD_STATE_DIED : TD_STATE_GONE);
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
	if (!td_core_is_fresh(core, TD_REQUEST_STATUS) && !is_failing(core, TD_REQUEST_STATUS))
		return;
	if (wants_drain(core) &&
	    td_core_failing_for(core, TD_REQUEST_CAPTURES, OPTIONAL_RESPONSE_MS)) {
		/* Listing the captures keeps failing. Request the drain anyway, because that
		 * request may still work. */
		td_core_become(core, TD_STATE_ASKING);
	} else if (!td_core_is_fresh(core, TD_REQUEST_CAPTURES)) {
		return;
	} else if (!core->peers.registered) {
		handle_unregistered(core);
	} else if (!wants_drain(core)) {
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

/* True if this drain must stop waiting for other terminating pods to exit, because its own deadline
 * is near. It waits at all because it could otherwise move work to a pod that is about to stop.
 *
 * The wait lasts half of the time until the deadline. A wait shorter than HOOK_RETRIES_MS is
 * extended to that length, if OWN_DRAIN_MS are then still left for the drain itself. */
static bool is_short_of_time(struct td_core *core)
{
	const struct td_desired *desired = &core->desired;
	int64_t total_ms = desired->deadline_ms - desired->since_ms;
	int64_t wait_ms = total_ms / 2;

	if (wait_ms < HOOK_RETRIES_MS && total_ms >= HOOK_RETRIES_MS + OWN_DRAIN_MS)
		wait_ms = HOOK_RETRIES_MS;
	return desired->deadline_ms && td_elapsed(core, desired->since_ms, wait_ms);
}

/* True if the local capture may now resign as TiCDC's coordinator. While another terminating pod is
 * draining or drained, the capture waits as long as its deadline allows. A new coordinator would
 * not know of that pod's drain, and would move work back to that pod. */
static bool may_resign(struct td_core *core)
{
	return !core->peers.has_terminating ||
	       td_observed_for(core, TD_REQUEST_CAPTURES, core->peer_marked_ms, SLOT_FREE_MS) ||
	       is_short_of_time(core);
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
	else if (check_destination(core) && may_resign(core))
		request_resignation(core, RETRY_MS);
}

/* True if TiCDC's coordinator should not be asked to resign yet, because a change of coordinator
 * would undo the drain of another terminating pod. So that two pods cannot wait for each other
 * forever, the pod with the earliest deadline stops waiting after STANDSTILL_MS. */
static bool spares_terminating_pod(struct td_core *core)
{
	const struct td_peers *peers = &core->peers;

	if (!peers->has_earlier_deadline && td_elapsed(core, core->entered_ms, STANDSTILL_MS))
		return false;
	return peers->has_draining || (peers->has_drained && !is_short_of_time(core));
}

/* Unblocks the drain of this terminating pod if another pod was drained and keeps running. TiCDC
 * begins no new drain until that pod's capture exits, which may be never. A new coordinator does
 * not know of the earlier drain, so this asks the current coordinator to resign. */
static void free_the_slot(struct td_core *core)
{
	if (core->desired.pod_terminating && core->peers.slot_pod_stays &&
	    !spares_terminating_pod(core))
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

/* TiCDC responds "1 remaining" to a drain request while it is busy with another capture's drain. A
 * real drain can also begin with "1 remaining". So this function returns true only after a later
 * status request has had the chance to show the local capture as Draining. */
bool td_core_waits_for_slot(const struct td_core *core)
{
	return !is_failing(core, TD_REQUEST_DRAIN) &&
	       td_observed_for(core, TD_REQUEST_STATUS, core->blocked_ms, POLL_MEDIUM_MS);
}

/* Returns how often to repeat the drain request until TiCDC begins the drain. If another capture
 * was drained first, TiCDC accepts the next drain about 6 s after that capture exits. The interval
 * is shortest around that moment. */
static int64_t drain_interval_ms(struct td_core *core)
{
	if (!td_core_waits_for_slot(core))
		return core->remaining == 1 ? USUAL_DRAIN_MS : POLL_MEDIUM_MS;
	if (!td_elapsed(core, core->peer_gone_ms, SLOT_BUSY_MS))
		return SLOT_BUSY_MS;
	return td_elapsed(core, core->peer_gone_ms, SLOT_FREE_MS - POLL_SLOW_MS) ? POLL_SLOW_MS
										 : POLL_FAST_MS;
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

/* True if the drain request should be postponed, because another terminating pod is already drained
 * and has not exited yet. If TiCDC's coordinator has changed since that pod's drain, the new
 * coordinator would move this capture's tables to that pod. */
static bool would_refill_another_pod(struct td_core *core)
{
	return core->family == TD_FAMILY_NATIVE && core->peers.has_drained &&
	       !is_short_of_time(core);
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

/* True if TiCDC should have begun the drain by now. If the drain is queued behind another pod's
 * drain, TiCDC gets SLOT_FREE_MS more after that pod is gone. */
static bool is_overdue(struct td_core *core, int64_t start_ms)
{
	if (!td_elapsed(core, core->entered_ms, BEGIN_MS) || !td_elapsed(core, start_ms, BEGIN_MS))
		return false;
	return !td_core_waits_for_slot(core) || td_elapsed(core, core->peer_gone_ms, SLOT_FREE_MS);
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
		if (!would_refill_another_pod(core))
			td_poll_every(core, TD_REQUEST_DRAIN, drain_interval_ms(core));
		else
			td_poll_every(core, TD_REQUEST_CAPTURES, RETRY_MS);
		if (is_blocked_by_older_build(core) && !defers_to_remote_drain(core))
			td_core_become(core, TD_STATE_HANDING_OFF);
		else if (is_overdue(core, start_ms))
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
	bool is_urgent = may_finish && !is_failing(core, TD_REQUEST_DRAIN);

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
	return is_failing(core, TD_REQUEST_DRAIN) ||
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
	if (wants_drain(core)) {
		if (is_read_with_work(core))
			td_core_become(core, TD_STATE_MOVING);
	} else if (!is_marked(core)) {
		td_core_become(core, TD_STATE_IDLE);
	}
}

/* True if the capture's table count is rising again after the sidecar's last round of table moves,
 * which means that TiCDC is moving tables back. If that round has moved no table away yet, a rise
 * in the first MOVE_POLL_MS after it is ignored. */
static bool is_refilling(const struct td_core *core)
{
	const struct td_hand_off *hand_off = &core->hand_off;
	int64_t effect_ms =
		hand_off->ended_ms + (core->progress_ms > hand_off->began_ms ? 0 : MOVE_POLL_MS);

	return hand_off->rounds && hand_off->returned_ms > effect_ms &&
	       hand_off->returned_ms > core->progress_ms;
}

/* Moves the tables off a capture that TiCDC cannot drain, in at most HAND_OFF_ROUNDS rounds. The
 * first round moves every table, and the second moves those that TiCDC's balancer has moved back.
 * The balancer never stops doing that, so more rounds would only interrupt the tables again. */
static void move_in_rounds(struct td_core *core)
{
	const struct td_hand_off *hand_off = &core->hand_off;
	bool is_in_round = !hand_off->rounds || hand_off->begun > hand_off->rounds;
	int64_t quiet_ms =
		core->progress_ms > hand_off->ended_ms ? core->progress_ms : hand_off->ended_ms;

	/* Poll quickly after a round of moves. The pod should stop when it holds the fewest tables,
	 * and TiCDC soon moves tables back. */
	if (hand_off->rounds && !td_elapsed(core, hand_off->ended_ms, MOVE_POLL_MS))
		td_poll_every(core, TD_REQUEST_COUNTS, POLL_FAST_MS);
	if (hand_off->rounds >= HAND_OFF_ROUNDS)
		return;
	if (is_in_round)
		td_poll_every(core, TD_REQUEST_MOVE, MOVE_POLL_MS);
	else if (is_refilling(core) ||
		 td_observed_for(core, TD_REQUEST_COUNTS, quiet_ms, BATCH_PAUSE_MS))
		td_poll_every(core, TD_REQUEST_MOVE, 0);
}

static bool is_hand_off_over(struct td_core *core, bool resigns_first)
{
	bool has_no_tables = td_core_is_fresh(core, TD_REQUEST_COUNTS) && !core->counts.dispatchers;
	bool is_spent = core->hand_off.rounds >= HAND_OFF_ROUNDS && is_refilling(core);

	if (!core->desired.hook_waits)
		return true;
	if (!resigns_first && (has_no_tables || is_spent))
		return true;
	return td_observed_for(core, TD_REQUEST_COUNTS, core->progress_ms, GIVE_UP_MS) ||
	       td_elapsed(core, core->entered_ms, HAND_OFF_MS);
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
		move_in_rounds(core);
	if (may_drain && is_marked(core))
		td_core_become(core, TD_STATE_MOVING);
	else if ((may_drain && has_new_family) || defers_to_remote_drain(core))
		td_core_become(core, TD_STATE_IDENTIFYING);
	else if (is_hand_off_over(core, resigns_first))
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

bool td_state_is_terminal(enum td_core_state state)
{
	return !states[state].run;
}

/* True if TiCDC has reported for GIVE_UP_MS that no work remains, and the sidecar's own table moves
 * have had time to finish. False if some tables are known to be unmovable, so that such a drain
 * ends with the more helpful result Undrainable. */
static bool has_nothing_left_to_move(struct td_core *core)
{
	return td_observed_for(core, TD_REQUEST_DRAIN, core->zero_ms, GIVE_UP_MS) &&
	       core->unmovable_ms == INT64_MAX && td_elapsed(core, core->moved_ms, OWN_MOVE_MS);
}

/* True if the drain should give up because the TiCDC process does not respond. The drain goes on as
 * long as work still leaves the capture. If the capture ID is unknown, the timeout is doubled, to
 * give another pod's sidecar time to take over the drain.
 *
 * If the process is in another pod, this also schedules a test of this sidecar's own network. */
static bool is_unresponsive(struct td_core *core)
{
	if (core->desired.is_remote && is_failing(core, TD_REQUEST_STATUS))
		td_poll_every(core, TD_REQUEST_NETWORK, STATUS_POLL_MS);
	if (core->desired.drained_remotely)
		return false;
	if (!core->status.id[0])
		return td_core_failing_for(core, TD_REQUEST_STATUS, 2 * GIVE_UP_MS);
	if (!td_core_failing_for(core, TD_REQUEST_STATUS, GIVE_UP_MS))
		return false;
	if (has_nothing_left_to_move(core))
		return true;
	return td_core_failing_for(core, TD_REQUEST_STATUS, STANDSTILL_MS) &&
	       td_elapsed(core, core->progress_ms, STANDSTILL_MS);
}

/* True if the TiCDC process is certainly down: Kubernetes shows that it has exited, and its port
 * has refused a connection during this drain and has not responded since. */
static bool is_process_down(const struct td_core *core)
{
	return core->desired.is_down && core->refused_ms >= core->desired.since_ms &&
	       core->refused_ms > core->responded_ms;
}

/* Checks whether the drain must end, for example because it is no longer wanted or its deadline has
 * passed, and then changes the state. Returns true if the current state goes on. */
static bool check_exits(struct td_core *core)
{
	bool is_terminal = td_state_is_terminal(core->state);
	bool is_dry_run =
		core->desired.dry_run && (is_terminal || core->state == TD_STATE_IDENTIFYING);
	bool was_running = core->desired.has_ended || has_stopped_listening(core);

	if (!wants_drain(core) && !is_dry_run)
		td_core_become(core, TD_STATE_IDLE);
	else if (is_terminal)
		return false;
	else if (is_process_down(core))
		td_core_become(core, was_running ? TD_STATE_DIED : TD_STATE_GONE);
	else if (core->desired.deadline_ms && td_elapsed(core, core->desired.deadline_ms, 0))
		td_core_become(core, TD_STATE_TIMED_OUT);
	else if (is_unresponsive(core))
		td_core_become(core, TD_STATE_UNRESPONSIVE);
	else if (wants_drain(core) && core->status.id[0] && td_peer_loss_is_confirmed(core))
		td_core_become(core, TD_STATE_NOWHERE_TO_GO);
	else
		return true;
	return false;
}

/* True if this sidecar was draining another pod and has given up, but that pod is still
 * terminating. Its preStop hook can keep it running for another minute. The sidecar keeps reading
 * its metrics, to report how much work it held when it stopped. */
static bool outlives_remote_drain(const struct td_core *core)
{
	bool has_given_up = core->state == TD_STATE_UNDRAINABLE ||
			    core->state == TD_STATE_TIMED_OUT ||
			    core->state == TD_STATE_NOWHERE_TO_GO;

	return has_given_up && core->desired.is_remote && core->desired.pod_terminating &&
	       core->status.id[0];
}

/* This sidecar may be draining another, terminating pod whose capture had not joined the TiCDC
 * cluster. That capture can still join and get work before its pod stops. This watches TiCDC's list
 * of captures, and starts the drain again if the capture appears. */
static void watch_for_registration(struct td_core *core)
{
	if (!core->desired.is_remote || !core->desired.pod_terminating || is_process_down(core))
		return;
	td_poll_every(core, TD_REQUEST_CAPTURES, TERMINATING_POLL_MS);
	if (td_core_is_fresh(core, TD_REQUEST_CAPTURES) && core->peers.registered &&
	    core->peers.coordinator[0])
		td_core_become(core, TD_STATE_IDENTIFYING);
}

void td_core_run_state(struct td_core *core)
{
	if (core->state == TD_STATE_IDLE || core->state == TD_STATE_DRAINED || check_exits(core))
		states[core->state].run(core);
	if (core->state == TD_STATE_GONE)
		watch_for_registration(core);
	if (outlives_remote_drain(core))
		td_poll_every(core, TD_REQUEST_COUNTS, TERMINATING_POLL_MS);
	if (td_core_yields_slot(core))
		td_poll_every(core, TD_REQUEST_CAPTURES, REMIND_MS);
}
