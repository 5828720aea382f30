/* The states of a drain, one function for each, in their normal order. A state says which requests
 * it wants and how often, and leaves only because of responses to requests that were sent since it
 * began. The transitions that apply to all states are in check_exits.
 *
 * Functions that take a non-const core may have side effects: they can want a request, set the
 * wake-up time, or, where their comment says so, change the state. */
#include "coordinator/states.h"

#include "coordinator/peer_loss.h"
#include "coordinator/polling.h"
#include "coordinator/proof.h"

#include <string.h>

#define SECOND 1000

/* ---- poll intervals ---- */

/* The poll interval of a request that needs to succeed only once, or is not urgent. */
#define RETRY_MS (2 * SECOND)
/* The interval between two MOVE requests, each of which moves the remaining tables one by one. */
#define MOVE_POLL_MS (2 * SECOND)
/* The poll interval for a terminating pod, which may stop at any moment. */
#define TERMINATING_POLL_MS (3 * SECOND)
/* The poll interval of the status request. Its response shows that the process is alive even when
 * its metrics are slow. */
#define STATUS_POLL_MS (5 * SECOND)
/* The poll interval of the list of captures, while the drain makes no progress. */
#define CAPTURES_POLL_MS (5 * SECOND)
/* The initial backoff between two requests that TiCDC's coordinator resign. */
#define RESIGN_MS (5 * SECOND)
/* The poll interval of facts that rarely change, and of a drained capture's drain request. */
#define REMIND_MS (10 * SECOND)
/* How often TiCDC's family is detected again during a long drain. */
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
/* TiCDC drains one capture at a time. After the drained capture exits, TiCDC begins no other drain
 * for at least this long: its "drain slot" is still busy. */
#define SLOT_BUSY_MS (5 * SECOND)
/* Within this time after a drained capture exits, TiCDC has begun the next drain. */
#define SLOT_FREE_MS (10 * SECOND)
/* TiCDC acts on a drain request within this time. */
#define TAKE_EFFECT_MS (10 * SECOND)
/* TiCDC's list shows within this time that a capture has started or exited. */
#define LIST_DELAY_MS (15 * SECOND)

/* ---- timeouts of the core ---- */

/* A pod delays its drain request by this time if another terminating pod has an earlier deadline,
 * so that TiCDC drains the more urgent pod first. */
#define HEAD_START_MS (2 * SECOND)
/* How long to wait for the preStop hook of a terminating pod to arrive. */
#define HOOK_WAIT_MS (10 * SECOND)
/* How long a capture that has just become empty keeps TiCDC's drain slot to complete its proof.
 * This includes one refresh of the event broker's gauge. */
#define FIRST_PROOF_MS (8 * SECOND)
/* How long to wait for a response that the drain can do without. */
#define OPTIONAL_RESPONSE_MS (10 * SECOND)
/* How long to wait for the replacement of a deleted pod to appear. */
#define SUCCESSOR_MS (10 * SECOND)
/* After this long without progress, the core polls the list of captures to find the cause. */
#define SLOW_MS (10 * SECOND)
/* How long to wait while a capture of an older TiCDC build blocks the drain, unless that capture is
 * about to exit. */
#define OLDER_BUILD_MS (11 * SECOND)
/* The timeout for an unresponsive process, a resignation, or a hand-off without progress. */
#define GIVE_UP_MS (15 * SECOND)
/* The timeout for a table move that the core has requested itself. */
#define OWN_MOVE_MS (20 * SECOND)
/* How long work must seem unmovable before the core gives up on it. */
#define UNMOVABLE_MS (30 * SECOND)
/* How long to wait for a capture that is starting or restarting. */
#define NEWCOMER_MS (60 * SECOND)
/* Without progress for this long, TiCDC counts as stuck. */
#define STANDSTILL_MS (60 * SECOND)
/* The timeout for a whole hand-off, in which the sidecar itself moves the tables. */
#define HAND_OFF_MS (60 * SECOND)
/* A pod whose sidecar is down stops within this time: its preStop hook gives up after a minute. */
#define HOOK_RETRIES_MS (75 * SECOND)
/* The time before the deadline that is reserved for the local drain, when the core first waits for
 * another drained pod to stop. */
#define OWN_DRAIN_MS (40 * SECOND)

/* TiCDC moves this many maintainers, or tables of a changefeed, at a time. */
#define BATCH_SIZE 10
/* The backoff between two resignations doubles at most this many times. */
#define BACKOFF_STEPS_MAX 6
/* In a hand-off the sidecar itself moves the tables. It moves each at most this many times. */
#define HAND_OFF_ROUNDS 2

/* True if the last request of this kind has failed. */
static bool is_failing(const struct td_core *core, enum td_request_kind kind)
{
	return core->polls[kind].failing_ms != INT64_MAX;
}

/* True if a read in the current state has found work in the local process. */
static bool is_read_with_work(const struct td_core *core)
{
	return td_core_is_fresh(core, TD_REQUEST_COUNTS) && td_work_counts_nonzero(&core->counts);
}

/* True if a read in the current state has found the local process empty. */
static bool is_read_as_empty(const struct td_core *core)
{
	return td_core_is_fresh(core, TD_REQUEST_COUNTS) && !td_work_counts_nonzero(&core->counts);
}

static bool wants_drain(const struct td_core *core)
{
	return core->desired.pod_terminating || core->desired.requested;
}

/* True if the local process reports Draining or Stopping. Only a drain or a shutdown causes
 * that. */
static bool is_marked(const struct td_core *core)
{
	return core->status.liveness > TD_ALIVE;
}

/* True if the capture has just become empty, and still needs TiCDC's confirmation for its first
 * proof. Until then it must not yield TiCDC's drain slot. */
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

/* True if the local capture is TiCDC's coordinator. If its process does not respond, TiCDC's list
 * of captures decides. */
static bool is_coordinator(const struct td_core *core)
{
	if (is_failing(core, TD_REQUEST_STATUS))
		return strcmp(core->peers.coordinator, core->status.id) == 0;
	return core->status.is_coordinator;
}

/* True if the local capture must resign before its drain. A draining capture resigns by itself, and
 * in the managed family the capture resigns only when it is empty. */
static bool must_resign(const struct td_core *core)
{
	return is_coordinator(core) && !is_marked(core) && core->family != TD_FAMILY_MANAGED;
}

/* True if another capture can take the work. Otherwise changes the state to NowhereToGo, once no
 * capture can be expected any more. */
static bool check_destination(struct td_core *core)
{
	const struct td_peers *peers = &core->peers;
	int64_t since_ms = core->no_destination_ms;
	/* How long no peer must have been available before the drain gives up. Even with 0, a
	 * second list of captures must confirm the first. */
	int64_t span_ms = 0;

	if (peers->available && !core->desired.namespace_terminating)
		return true;
	if (!peers->coordinator[0]) {
		/* If no election succeeds in this time, TiCDC needs the restart of the local
		 * pod. */
		since_ms = core->no_coordinator_ms;
		span_ms = TD_ELECTION_MS;
	} else if (peers->starting || core->desired.peers_terminating) {
		span_ms = NEWCOMER_MS;
		/* Time spent waiting for another pod's drain does not count as timeout. */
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

/* True if the family is known, or if its detection has failed for so long that the drain goes on
 * without it. Requests the family again under each new coordinator, which may be another build. */
static bool ensure_family(struct td_core *core)
{
	if (core->family != TD_FAMILY_UNKNOWN &&
	    strcmp(core->family_of, core->peers.coordinator) == 0)
		return true;
	td_poll_now_and_every(core, TD_REQUEST_FAMILY, RETRY_MS);
	return td_core_failing_for(core, TD_REQUEST_FAMILY, OPTIONAL_RESPONSE_MS);
}

/* The state Idle. Reads the capture ID before any drain, because a process that hangs later can be
 * drained only if its ID is known. Also polls the status for a while: a drain request sent before
 * this sidecar restarted may still take effect. */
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

/* Ends the drain of a capture that TiCDC does not list. It has never joined, or TiCDC has given its
 * work to other captures. */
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
		/* The drain request may succeed although listing the captures fails. */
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

/* True if the deadline is too close to wait any longer for other pods to stop. The core waits for
 * half of the time that the drain has. It waits at least HOOK_RETRIES_MS if that leaves
 * OWN_DRAIN_MS for the local drain. Waiting is worthwhile because work that moves to a pod just
 * before that pod stops is interrupted. */
static bool is_short_of_time(struct td_core *core)
{
	const struct td_desired *desired = &core->desired;
	int64_t total_ms = desired->deadline_ms - desired->since_ms;
	int64_t wait_ms = total_ms / 2;

	if (wait_ms < HOOK_RETRIES_MS && total_ms >= HOOK_RETRIES_MS + OWN_DRAIN_MS)
		wait_ms = HOOK_RETRIES_MS;
	return desired->deadline_ms && td_elapsed(core, desired->since_ms, wait_ms);
}

/* True if the local capture may resign as TiCDC's coordinator without harming another pod's drain.
 * A new coordinator does not know of earlier drains: it would abandon a running drain, and would
 * move work back to a drained pod that has not stopped yet. */
static bool may_resign(struct td_core *core)
{
	return !core->peers.has_terminating ||
	       td_observed_for(core, TD_REQUEST_CAPTURES, core->peer_marked_ms, SLOT_FREE_MS) ||
	       is_short_of_time(core);
}

/* Asks TiCDC's coordinator to resign, with exponential backoff: two captures that must both resign
 * would otherwise elect each other without end. */
static void request_resignation(struct td_core *core, int64_t pause_ms)
{
	unsigned steps = core->resigns < BACKOFF_STEPS_MAX ? core->resigns : BACKOFF_STEPS_MAX;

	td_poll_every(core, TD_REQUEST_RESIGN, pause_ms << steps);
}

static void moving_ownership(struct td_core *core)
{
	td_poll_every(core, TD_REQUEST_STATUS, POLL_MEDIUM_MS);
	td_poll_every(core, TD_REQUEST_CAPTURES, RETRY_MS);
	/* While the local capture waits to resign, it gets the work of pods that stop before it. */
	td_poll_every(core, TD_REQUEST_COUNTS,
		      core->peers.has_terminating ? POLL_SLOW_MS : RETRY_MS);
	if (!must_resign(core))
		/* The new coordinator may be another build, so the family is detected again. */
		td_core_become(core, TD_STATE_IDENTIFYING);
	else if (check_destination(core) && may_resign(core))
		request_resignation(core, RETRY_MS);
}

/* True if the resignation should be postponed, because it would disturb the drain of another
 * terminating pod. Two pods could wait for each other forever, so the pod with the earlier deadline
 * stops waiting after STANDSTILL_MS. */
static bool spares_terminating_pod(struct td_core *core)
{
	const struct td_peers *peers = &core->peers;

	if (!peers->has_earlier_deadline && td_elapsed(core, core->entered_ms, STANDSTILL_MS))
		return false;
	return peers->has_draining || (peers->has_drained && !is_short_of_time(core));
}

/* Frees TiCDC's only drain slot if a drained pod that is not terminating holds it. TiCDC would keep
 * the slot for that pod forever. A new coordinator starts with a free slot, so this asks the
 * current coordinator to resign. */
static void free_the_slot(struct td_core *core)
{
	if (core->desired.pod_terminating && core->peers.slot_pod_stays &&
	    !spares_terminating_pod(core))
		request_resignation(core, RESIGN_MS);
}

/* Handles a drain that TiCDC does not begin: checks the destinations and the drain slot, and may
 * change the state. A capture that stays empty need not wait for the slot. */
static void diagnose_wait(struct td_core *core)
{
	td_poll_now_and_every(core, TD_REQUEST_CAPTURES, CAPTURES_POLL_MS);
	td_poll_every(core, TD_REQUEST_COUNTS, CAPTURES_POLL_MS);
	if (td_proof_by_duration(core))
		td_core_become(core, TD_STATE_PROVING);
	else if (td_core_is_fresh(core, TD_REQUEST_CAPTURES) && check_destination(core))
		free_the_slot(core);
}

/* TiCDC reports a remaining work of 1 while it drains another capture, but a real drain can also
 * begin with 1. To tell the two apart, this waits for a later status response: if the local drain
 * has begun, the status is Draining. */
bool td_core_waits_for_slot(const struct td_core *core)
{
	return !is_failing(core, TD_REQUEST_DRAIN) &&
	       td_observed_for(core, TD_REQUEST_STATUS, core->blocked_ms, POLL_MEDIUM_MS);
}

/* Returns the interval of the drain request. TiCDC frees its slot about 6 s after the drained
 * capture exits, so the core polls quickly only around that time. */
static int64_t drain_interval_ms(struct td_core *core)
{
	if (!td_core_waits_for_slot(core))
		return core->remaining == 1 ? USUAL_DRAIN_MS : POLL_MEDIUM_MS;
	if (!td_elapsed(core, core->peer_gone_ms, SLOT_BUSY_MS))
		return SLOT_BUSY_MS;
	return td_elapsed(core, core->peer_gone_ms, SLOT_FREE_MS - POLL_SLOW_MS) ? POLL_SLOW_MS
										 : POLL_FAST_MS;
}

/* True if the drain response shows that the drain has begun, before the status does. A native TiCDC
 * returns 1 while it drains another capture, so only a higher count shows it. A classic TiCDC does
 * not queue drains, so any response shows it. */
static bool has_begun(const struct td_core *core)
{
	return td_core_is_fresh(core, TD_REQUEST_DRAIN) &&
	       (core->family == TD_FAMILY_CLASSIC ||
		(core->family == TD_FAMILY_NATIVE && core->remaining > 1));
}

/* True if another pod's sidecar is draining this capture, and the core should wait for that instead
 * of moving tables itself. This applies only if the core could not detect TiCDC's family, because
 * the other sidecar may still get a real drain from TiCDC. The other sidecar may have died, so the
 * wait ends when progress stops. */
static bool defers_to_remote_drain(struct td_core *core)
{
	return core->family == TD_FAMILY_UNKNOWN && core->desired.drained_remotely &&
	       !td_elapsed(core, core->progress_ms, STANDSTILL_MS);
}

/* True if the local drain could move tables to a drained terminating pod. TiCDC normally keeps its
 * drain slot for that pod, but a new coordinator has forgotten it, and would begin this drain. */
static bool would_refill_another_pod(struct td_core *core)
{
	return core->family == TD_FAMILY_NATIVE && core->peers.has_drained &&
	       !is_short_of_time(core);
}

/* True if TiCDC keeps returning 0 while the capture stays Alive and is not empty. Then a capture of
 * an older build is in the cluster, and TiCDC drains nothing (docs/ticdc.md).
 *
 * The timeout is longer if that capture may be about to leave TiCDC's list. Tables that are handed
 * off come back, so it is better to wait for a real drain. */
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

/* True if TiCDC should have begun the drain by now. After another pod is gone, it first needs time
 * to free its slot. */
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
	/* The work of other terminating pods may move here meanwhile. */
	if (core->peers.has_terminating)
		td_poll_every(core, TD_REQUEST_COUNTS, RETRY_MS);
	if (is_marked(core) || has_begun(core)) {
		/* Discard earlier reads that found no work. Work may have come and gone since then,
		 * and left entries in the event broker. */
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

/* True if, for UNMOVABLE_MS, TiCDC has counted no remaining work while the process's metrics still
 * show work, but no tables. That work is maintainers. The sidecar cannot move them, and TiCDC's
 * gauge of maintainers can be too high. */
static bool has_only_uncounted_maintainers(const struct td_core *core)
{
	return !core->counts.dispatchers &&
	       td_observed_for(core, TD_REQUEST_COUNTS, core->zero_ms, UNMOVABLE_MS) &&
	       td_observed_for(core, TD_REQUEST_DRAIN, core->zero_ms, UNMOVABLE_MS);
}

/* Moves the tables that TiCDC does not count (docs/ticdc.md) or is stuck on. Gives up on tables
 * whose changefeed has no maintainer: they cannot be moved, and they replicate nothing. */
static void move_leftovers(struct td_core *core)
{
	if (td_observed_for(core, TD_REQUEST_DRAIN, core->zero_ms, BATCH_PAUSE_MS) ||
	    td_observed_for(core, TD_REQUEST_COUNTS, core->progress_ms, STANDSTILL_MS))
		td_poll_every(core, TD_REQUEST_MOVE, MOVE_POLL_MS);
	if (td_observed_for(core, TD_REQUEST_MOVE, core->unmovable_ms, UNMOVABLE_MS) ||
	    has_only_uncounted_maintainers(core))
		td_core_become(core, TD_STATE_UNDRAINABLE);
}

/* True if TiCDC's coordinator is now an older build that drains nothing. Also detects the family
 * again from time to time, because a newer build may have been the coordinator only briefly. */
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

/* Polls quickly when the drain may be about to finish, because TiCDC checks for completion on each
 * drain request. A drain of more than one batch cannot finish in its first second. */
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

/* True if the drain request fails, TiCDC's slot is taken, or no work has left for a while. */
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

/* Asks an empty capture to resign if it is the coordinator of a managed TiCDC. Returns true while
 * the drain must wait for that. Resigning last avoids disturbing the drains of other pods. The wait
 * ends if no peer is available, or after GIVE_UP_MS. */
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

/* The state Drained. Repeats the drain request, because a new coordinator would give the capture
 * work. The work of a terminating pod is read more often, because the pod's DrainRequest must show
 * the work that was left when it stopped. */
static void drained(struct td_core *core)
{
	/* Only the status shows that another process has replaced the drained process. */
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

/* True if TiCDC moves tables back to the capture faster than they leave, after the last round of a
 * hand-off has taken effect. A round that has shown no effect yet gets MOVE_POLL_MS to do so. */
static bool is_refilling(const struct td_core *core)
{
	const struct td_hand_off *hand_off = &core->hand_off;
	int64_t effect_ms =
		hand_off->ended_ms + (core->progress_ms > hand_off->began_ms ? 0 : MOVE_POLL_MS);

	return hand_off->rounds && hand_off->returned_ms > effect_ms &&
	       hand_off->returned_ms > core->progress_ms;
}

/* Moves the tables in at most HAND_OFF_ROUNDS rounds. TiCDC moves tables back, each changefeed on
 * its own timer, so with many changefeeds the capture may never be empty. The second round moves
 * the tables that have come back. More rounds would only interrupt tables again. */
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

/* The state HandingOff: the sidecar itself moves the tables of a capture that TiCDC cannot drain.
 * TiCDC moves them back within seconds, so the moves begin as late as possible: when the preStop
 * hook waits and the capture has resigned as coordinator. If the new coordinator is able to drain,
 * the hand-off ends. */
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

/* True if TiCDC has counted no remaining work for GIVE_UP_MS, and no table move that the core
 * requested can still be running. False if tables are known to be unmovable: that drain should end
 * as Undrainable, which tells the user more than Unresponsive. */
static bool has_nothing_left_to_move(struct td_core *core)
{
	return td_observed_for(core, TD_REQUEST_DRAIN, core->zero_ms, GIVE_UP_MS) &&
	       core->unmovable_ms == INT64_MAX && td_elapsed(core, core->moved_ms, OWN_MOVE_MS);
}

/* True if the core should give up on an unresponsive TiCDC process. The core keeps waiting while
 * the work still moves. If it never learned the capture ID, it waits twice as long, so that another
 * pod's sidecar can take over the drain. When the core drains another pod, this also schedules a
 * check of the sidecar's own network. */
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

/* True if both the kubelet and the port show that the process is down. The port must have refused a
 * connection during this drain, and after the last response. */
static bool is_process_down(const struct td_core *core)
{
	return core->desired.is_down && core->refused_ms >= core->desired.since_ms &&
	       core->refused_ms > core->responded_ms;
}

/* Applies the transitions that all states share, except Idle and Drained. Returns true if the
 * current state's function should run. */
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

/* True if this sidecar has given up draining another pod, which is terminating but still runs. That
 * pod's preStop hook keeps it running for up to a minute, and its final status must show the work
 * that it holds at the end. */
static bool outlives_remote_drain(const struct td_core *core)
{
	bool has_given_up = core->state == TD_STATE_UNDRAINABLE ||
			    core->state == TD_STATE_TIMED_OUT ||
			    core->state == TD_STATE_NOWHERE_TO_GO;

	return has_given_up && core->desired.is_remote && core->desired.pod_terminating &&
	       core->status.id[0];
}

/* Restarts the drain of another pod if its TiCDC process joins the cluster late. That pod's own
 * sidecar is down, so its preStop hook keeps retrying, and meanwhile the process can get work. */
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
