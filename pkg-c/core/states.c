/* The states of a drain, in their normal order. Each state has one function, which schedules
 * requests and chooses the next state. It relies only on responses to requests sent in that state.
 * No state gives up: if it has no step to take, endings.c decides whether the drain ends. */
#include "core/states.h"

#include "core/endings.h"
#include "core/facts.h"
#include "core/guard.h"
#include "core/hand_off.h"
#include "core/marks.h"
#include "core/missing_metrics.h"
#include "core/needs.h"
#include "core/polling.h"
#include "core/proof.h"
#include "core/resignation.h"
#include "core/single_moves.h"
#include "core/stalls.h"
#include "core/steps.h"
#include "core/timing.h"
#include "core/turn.h"
#include "core/way.h"

#include <string.h>

/* True if the local capture is TiCDC's coordinator and must be told to resign before its drain. A
 * capture that is already draining resigns by itself. For TD_FAMILY_MANAGED, see
 * resigns_before_stopping(). */
static bool must_resign(const struct td_core *core)
{
	return td_core_is_coordinator(core) && !td_core_is_marked(core) &&
	       core->family != TD_FAMILY_MANAGED;
}

/* True if the pod may stop without a destination, once it is proven empty. It may not while it
 * could be about to get work: from another terminating pod, or after an election. A pod that keeps
 * running needs a destination, too: without a drain, nothing keeps it empty. */
static bool may_stop_without_drain(const struct td_core *core)
{
	return core->desired.pod_terminating && !core->peers.has_terminating &&
	       core->peers.coordinator[0];
}

/* Waits for a capture that can take the work, or for the proof that there is none to take. */
static void await_destination(struct td_core *core)
{
	if (may_stop_without_drain(core))
		td_proof_pursue_without_drain(core);
}

/* True if the kind of drain API was detected under the present coordinator. A new coordinator may
 * run another TiCDC version. */
static bool knows_family(const struct td_core *core)
{
	return core->family != TD_FAMILY_UNKNOWN &&
	       strcmp(core->family_of, core->peers.coordinator) == 0;
}

static void detect_family(struct td_core *core)
{
	int64_t retry_ms = td_resignation_poll_ms(core, RETRY_MS);

	if (!knows_family(core))
		td_poll_now_and_every(core, TD_REQUEST_FAMILY, retry_ms);
}

/* True if the family is known, or if its detection has failed for too long. */
static bool is_detection_over(const struct td_core *core)
{
	return knows_family(core) ||
	       td_core_failing_for(core, TD_REQUEST_FAMILY, OPTIONAL_RESPONSE_MS);
}

static bool is_detected_as_undrainable(const struct td_core *core)
{
	return is_detection_over(core) && core->family == TD_FAMILY_UNDRAINABLE;
}

/* The state Idle: no drain is wanted.
 *
 * The sidecar reads the capture ID now, so that it can request the drain through another capture if
 * TiCDC hangs later.
 *
 * It keeps reading the status for TAKE_EFFECT_MS, because a drain request from before a restart of
 * the sidecar may still take effect. */
static void idle(struct td_core *core)
{
	if (td_core_wants_drain(core) || core->desired.dry_run)
		td_core_become(core, TD_STATE_IDENTIFYING);
	else if (td_core_is_marked(core))
		td_core_become(core, TD_STATE_DRAINED);
	else if (core->polls[TD_REQUEST_STATUS].fresh_ms < core->entered_ms + TAKE_EFFECT_MS)
		td_poll_every(core, TD_REQUEST_STATUS,
			      core->status.id[0] ? REMIND_MS : POLL_MEDIUM_MS);
}

/* Enters the first state of the drain proper, once TiCDC's family is known. */
static void begin_drain(struct td_core *core)
{
	if (must_resign(core))
		td_resignation_prepare(core);
	detect_family(core);
	if (!is_detection_over(core))
		return;
	if (core->family == TD_FAMILY_UNDRAINABLE)
		td_core_become(core, TD_STATE_HANDING_OFF);
	else if (must_resign(core))
		td_core_become(core, TD_STATE_MOVING_OWNERSHIP);
	else
		td_core_become(core, TD_STATE_ASKING);
}

/* Enters the state DryRun, once the work is known, and whether a drain would have to wait. */
static void finish_dry_run(struct td_core *core)
{
	detect_family(core);
	if (!is_detection_over(core) || !td_core_is_fresh(core, TD_REQUEST_COUNTS))
		return;
	td_steps_watch_dry_run(core);
	td_stalls_watch_dry_run(core);
	if (td_steps_delay_dry_run(core) || td_stalls_delay_dry_run(core))
		return;
	if (!td_missing_metrics_cast_doubt(core))
		td_core_become(core, TD_STATE_DRY_RUN);
}

/* Watches the other captures until a restart has its turn. That can take hours, so the metrics are
 * seldom read. */
static void await_turn(struct td_core *core)
{
	if (td_core_awaited_pod(core))
		td_turn_unsettle(core);
	/* No drain request will follow to show whether earlier failures last. */
	core->polls[TD_REQUEST_DRAIN].failing_ms = 0;
	td_poll_now_and_every(core, TD_REQUEST_CAPTURES, RETRY_MS);
	td_poll_now_and_every(core, TD_REQUEST_COUNTS, REMIND_MS);
	td_poll_now_and_every(core, TD_REQUEST_SHARING, REMIND_MS);
	/* A stall of the pod's own tables gives it the next turn, unless their changefeed is
	 * paused. */
	if (core->family == TD_FAMILY_NATIVE)
		td_poll_every(core, TD_REQUEST_CHECKPOINTS, REMIND_MS);
	if (core->peers.coordinator[0])
		detect_family(core);
}

static void identifying(struct td_core *core)
{
	int64_t list_ms = core->peers.available ? RETRY_MS : POLL_SLOW_MS;

	td_poll_now_and_every(core, TD_REQUEST_STATUS, POLL_SLOW_MS);
	if (!core->status.id[0])
		return;
	if (td_turn_is_awaited(core)) {
		await_turn(core);
		return;
	}
	td_poll_now_and_every(core, TD_REQUEST_CAPTURES, td_resignation_poll_ms(core, list_ms));
	td_poll_now_and_every(core, TD_REQUEST_COUNTS, RETRY_MS);
	td_poll_now_and_every(core, TD_REQUEST_SHARING, RETRY_MS);
	if (td_core_wants_drain(core) &&
	    td_core_failing_for(core, TD_REQUEST_CAPTURES, OPTIONAL_RESPONSE_MS)) {
		/* Listing the captures keeps failing. Request the drain anyway, because that
		 * request may still work. */
		td_core_become(core, TD_STATE_ASKING);
	} else if (!td_core_is_identified(core) || !core->peers.registered) {
		return;
	} else if (!td_core_wants_drain(core)) {
		finish_dry_run(core);
	} else if (td_core_is_marked(core) || td_core_has_destination(core)) {
		begin_drain(core);
	} else {
		await_destination(core);
	}
}

/* Asks the capture to resign, or enters the state Moving if its pod stops as the owner. */
static void resign_or_move(struct td_core *core)
{
	bool has_watched = td_observed_for(core, TD_REQUEST_SINKS, core->entered_ms, SINK_WATCH_MS);

	/* A drain that began without a list of the captures has skipped this. Only the family tells
	 * whether a sink can block the resignation. */
	if (core->family == TD_FAMILY_UNKNOWN) {
		detect_family(core);
		if (!is_detection_over(core))
			return;
	}
	if (td_core_stops_as_owner(core) && has_watched && !td_marks_must_wait(core)) {
		td_proof_reset(core);
		td_core_become(core, TD_STATE_MOVING);
	} else if (!td_core_delays_resignation(core)) {
		td_resignation_request(core, FIRST_RESIGN_MS);
	}
}

static void moving_ownership(struct td_core *core)
{
	td_poll_every(core, TD_REQUEST_STATUS, td_resignation_poll_ms(core, POLL_MEDIUM_MS));
	td_poll_every(core, TD_REQUEST_CAPTURES, RETRY_MS);
	/* Other terminating pods may move their work to the local capture before its own drain
	 * begins. If there are any, refresh the work counts more often. */
	td_poll_every(core, TD_REQUEST_COUNTS,
		      core->peers.has_terminating ? POLL_SLOW_MS : RETRY_MS);
	/* Only a new list shows that a changefeed which seems to close has been resumed. */
	if (!core->desired.pod_terminating && td_step_is_unfinished(core, TD_STEP_CLOSING))
		td_poll_every(core, TD_REQUEST_CHECKPOINTS, CHECKPOINTS_POLL_MS);
	if (!must_resign(core) || td_core_awaited_pod(core))
		/* The next coordinator may run another TiCDC version, so detect the drain API
		 * again. A restart that has lost its turn waits in that state, too. */
		td_core_become(core, TD_STATE_IDENTIFYING);
	else if (!td_core_has_destination(core))
		await_destination(core);
	else if (td_turn_may_resign(core))
		resign_or_move(core);
}

/* Unblocks the drain of this terminating pod if an earlier drain is in the way.
 *
 * TiCDC allows one drain at a time, and a drain stays active until its capture exits. That capture
 * may never exit. So ask the coordinator to resign: the next coordinator knows nothing of the
 * earlier drain. */
static void free_the_slot(struct td_core *core)
{
	if (core->desired.pod_terminating && core->peers.slot_pod_stays &&
	    !td_turn_spares_terminating_pod(core))
		td_resignation_request(core, RESIGN_MS);
}

/* Finds out why TiCDC has not begun the requested drain, and reacts. The capture may be empty
 * already, there may be no capture to take its work, or an earlier drain may be in the way. */
static void diagnose_wait(struct td_core *core)
{
	/* A capture that only a pause has emptied gets work again with the resume. */
	bool awaits_changefeeds =
		td_core_waits_for_lag(core) || td_step_is_unfinished(core, TD_STEP_RESUMES);

	td_poll_now_and_every(core, TD_REQUEST_CAPTURES, CAPTURES_POLL_MS);
	if (td_proof_by_duration(core) && !awaits_changefeeds) {
		td_core_become(core, TD_STATE_PROVING);
		return;
	}
	if (!td_core_is_fresh(core, TD_REQUEST_CAPTURES))
		return;
	if (td_core_has_destination(core))
		free_the_slot(core);
	else
		await_destination(core);
}

/* True if TiCDC's response to the drain request shows that the drain has begun. In TiCDC's classic
 * architecture, any successful response does. In the new architecture, the count of remaining work
 * must be above 1, because a queued drain also reports 1. */
static bool has_begun(const struct td_core *core)
{
	return td_core_is_fresh(core, TD_REQUEST_DRAIN) &&
	       (core->family == TD_FAMILY_CLASSIC ||
		(core->family == TD_FAMILY_NATIVE && core->remaining > 1));
}

/* True if this sidecar should leave the drain to another pod's sidecar, which has taken it over.
 * This sidecar has not detected TiCDC's drain API, but the other might be able to use it. */
static bool defers_to_remote_drain(const struct td_core *core)
{
	return core->family == TD_FAMILY_UNKNOWN && td_core_has_helper(core) &&
	       /* Defer only while work moves: the sidecar that took over may have died. */
	       !td_elapsed(core, core->last.progress_ms, HELPER_PATIENCE_MS);
}

/* True if a failing login keeps the sidecar from detecting TiCDC's drain API, and waiting can help:
 * TiDB may come back, or a running pod may get a corrected Secret and take over. */
static bool awaits_login(const struct td_core *core)
{
	bool login_fails = td_is_unauthorized(core->last_cause) ||
			   core->last_cause == TD_ERROR_CAUSE_LOGIN_SILENCE;

	if (core->family != TD_FAMILY_UNKNOWN || core->desired.all_terminating)
		return false;
	return login_fails && td_core_is_failing(core, TD_REQUEST_FAMILY);
}

static bool postpones_hand_off(const struct td_core *core)
{
	return defers_to_remote_drain(core) || awaits_login(core);
}

/* True if TiCDC ignores the drain request: it keeps responding "0 remaining", but moves nothing.
 * TiCDC does that while any capture in the cluster lacks a working drain API
 * (docs/internals/ticdc.md). */
static bool is_blocked_by_older_build(const struct td_core *core)
{
	/* A single outdated capture blocks TiCDC's drain, so the drain may still begin when another
	 * capture exits. Wait longer if one is about to exit, or if there is no hurry because no
	 * preStop hook waits. */
	bool may_begin = core->peers.has_unresponsive || core->peers.has_terminating ||
			 !core->desired.hook_waits;
	int64_t span_ms =
		td_core_is_read_with_work(core) && !may_begin ? OLDER_BUILD_MS : LIST_DELAY_MS;

	if (td_core_is_read_as_empty(core))
		return false;
	return td_observed_for(core, TD_REQUEST_DRAIN, core->since.zero_ms, span_ms) &&
	       td_observed_for(core, TD_REQUEST_STATUS, core->since.zero_ms,
			       span_ms - POLL_SLOW_MS);
}

/* Sends the drain request once it is this pod's turn, and reacts if TiCDC does not begin. */
static void request_drain(struct td_core *core)
{
	int64_t start_ms = td_turn_start_ms(core);

	if (!td_elapsed(core, start_ms, 0)) {
		/* Another pod has a head start, which ends early if that pod drains or goes. */
		td_poll_every(core, TD_REQUEST_CAPTURES, RETRY_MS);
		return;
	}
	if (!td_turn_would_refill_another_pod(core))
		td_poll_every(core, TD_REQUEST_DRAIN, td_turn_drain_interval_ms(core));
	else
		td_poll_every(core, TD_REQUEST_CAPTURES, RETRY_MS);
	if (is_blocked_by_older_build(core) && !postpones_hand_off(core))
		td_core_become(core, TD_STATE_HANDING_OFF);
	else if (td_turn_is_overdue(core, start_ms))
		diagnose_wait(core);
}

static void asking(struct td_core *core)
{
	td_poll_every(core, TD_REQUEST_STATUS,
		      td_core_waits_for_slot(core) ? STATUS_POLL_MS : POLL_SLOW_MS);
	/* Keep reading the capture's metrics: until its drain begins, it can receive work, above
	 * all from other terminating pods. */
	td_poll_every(core, TD_REQUEST_COUNTS,
		      core->peers.has_terminating ? RETRY_MS : STATUS_POLL_MS);
	if (td_core_is_marked(core) || has_begun(core) || td_core_moves_by_table(core)) {
		/* The drain has begun. Earlier reads that showed the capture empty no longer count,
		 * because it may have received work since. */
		td_proof_reset(core);
		td_core_become(core, TD_STATE_MOVING);
	} else if (td_core_awaited_pod(core)) {
		td_core_become(core, TD_STATE_IDENTIFYING);
	} else if (must_resign(core)) {
		td_core_become(core, TD_STATE_MOVING_OWNERSHIP);
	} else if (is_detected_as_undrainable(core)) {
		td_core_become(core, TD_STATE_HANDING_OFF);
	} else {
		detect_family(core);
		request_drain(core);
	}
}

/* True if a new coordinator could change the family. Only the new architecture has versions with
 * and without a drain. */
static bool may_change_family(const struct td_core *core)
{
	return core->family == TD_FAMILY_NATIVE || core->family == TD_FAMILY_UNKNOWN;
}

/* Detects the drain API again when the list of captures shows a new coordinator. The list is only
 * polled and can miss a change, so this also detects on a timer. */
static void watch_family(struct td_core *core)
{
	if (!may_change_family(core))
		return;
	td_poll_every(core, TD_REQUEST_CAPTURES, COORDINATOR_POLL_MS);
	if (td_elapsed(core, core->entered_ms, FAMILY_POLL_MS))
		td_poll_every(core, TD_REQUEST_FAMILY, FAMILY_POLL_MS);
	if (td_core_is_fresh(core, TD_REQUEST_CAPTURES))
		detect_family(core);
}

/* True if the capture's last tables may close at any moment. */
static bool is_last_table_near(const struct td_core *core)
{
	bool has_few = core->counts.dispatchers && core->counts.dispatchers <= LAST_TABLES;

	return has_few && !td_elapsed(core, core->last.progress_ms, USUAL_DRAIN_MS);
}

/* True if TiCDC has begun to respond "0 remaining" since the metrics were last requested. */
static bool has_unchecked_zero(const struct td_core *core)
{
	return core->polls[TD_REQUEST_COUNTS].sent_ms < core->proof.first_zero_ms;
}

/* Polls TiCDC while work is moving. Polling is faster near the end of the drain, so that the pod
 * can stop as soon as its capture is empty. */
static void poll_progress(struct td_core *core)
{
	/* A classic TiCDC counts tables, and each changefeed moves a batch of its own. */
	int64_t batch_size = core->family == TD_FAMILY_CLASSIC ? LAST_TABLES : BATCH_SIZE;
	bool is_last_batch = core->remaining <= batch_size &&
			     !td_elapsed(core, core->last.progress_ms, BATCH_PAUSE_MS);
	bool may_finish =
		is_last_batch || !td_elapsed(core, core->entered_ms, USUAL_DRAIN_MS + BATCH_MS);
	/* Such a pod does not stop at once, and spends its requests on the checkpoints instead. */
	bool will_await_checkpoints = td_core_has_time_for_tikv(core);
	bool is_urgent = may_finish && !will_await_checkpoints &&
			 !td_core_is_failing(core, TD_REQUEST_DRAIN);

	/* TiCDC moves work in batches, each of which takes about BATCH_MS. If several batches
	 * remain, there is no point in polling before the first is done. */
	if (is_last_batch || td_elapsed(core, core->entered_ms, BATCH_MS))
		td_poll_every(core, TD_REQUEST_DRAIN, is_urgent ? POLL_FAST_MS : POLL_MEDIUM_MS);
	/* The checkpoints must pass the time at which the last tables were seen to leave. */
	if (will_await_checkpoints && is_last_table_near(core))
		td_poll_every(core, TD_REQUEST_COUNTS, POLL_FAST_MS);
	if (is_urgent && has_unchecked_zero(core))
		td_poll_every(core, TD_REQUEST_COUNTS, 0);
	if (is_last_batch && core->remaining <= 1)
		td_poll_now_and_every(core, TD_REQUEST_COUNTS, POLL_MEDIUM_MS);
	else if (td_elapsed(core, core->entered_ms, USUAL_DRAIN_MS))
		td_poll_every(core, TD_REQUEST_COUNTS, POLL_SLOW_MS);
	td_poll_every(core, TD_REQUEST_STATUS, STATUS_POLL_MS);
}

/* True if the drain gets nowhere: the drain request fails, TiCDC is busy draining another capture,
 * or there has been no progress for SLOW_MS. */
static bool gets_nowhere(const struct td_core *core)
{
	return td_core_is_failing(core, TD_REQUEST_DRAIN) ||
	       td_observed_for(core, TD_REQUEST_DRAIN, core->since.blocked_ms, USUAL_DRAIN_MS) ||
	       td_elapsed(core, core->last.progress_ms, SLOW_MS);
}

/* Looks at the sinks again if an owner's moves get nowhere. While they may succeed, a checkpoint
 * that advances is no reason to resign: its tables may have left, and the owner's sink may still
 * block. */
static void reconsider_resignation(struct td_core *core)
{
	bool is_futile = !core->last.moved_ms || td_elapsed(core, core->entered_ms, OWNER_MOVES_MS);
	/* An owner that is emptied and refilled enters this state again and again. */
	bool is_old = td_elapsed(core, core->polls[TD_REQUEST_SINKS].received_ms, OWNER_MOVES_MS);

	if (is_futile || is_old)
		td_poll_every(core, TD_REQUEST_SINKS, RETRY_MS);
}

/* True if TiCDC is not draining the capture, and the drain needs a step that only the state Asking
 * takes. That happens if an election has undone the drain, or if an empty capture has got work. */
static bool must_ask_again(const struct td_core *core)
{
	return td_marks_must_wait(core) || td_way_is_plain(core) ||
	       td_core_needs(core, TD_NEEDS_TABLES_FIRST);
}

static void moving(struct td_core *core)
{
	poll_progress(core);
	watch_family(core);
	td_marks_watch(core);
	if (td_core_stops_as_owner(core))
		reconsider_resignation(core);
	if (must_resign(core) && !td_core_stops_as_owner(core)) {
		td_core_become(core, TD_STATE_MOVING_OWNERSHIP);
	} else if (td_core_is_read_as_empty(core)) {
		td_core_become(core, TD_STATE_PROVING);
	} else if (core->family == TD_FAMILY_UNDRAINABLE) {
		/* A version that cannot be drained has joined the cluster. */
		td_core_become(core, TD_STATE_HANDING_OFF);
	} else if (must_ask_again(core) && td_core_is_read_with_work(core)) {
		td_core_become(core, TD_STATE_ASKING);
	} else if (!td_core_yields_slot(core)) {
		if (gets_nowhere(core))
			td_poll_every(core, TD_REQUEST_CAPTURES, CAPTURES_POLL_MS);
		if (td_observed_for(core, TD_REQUEST_DRAIN, core->since.blocked_ms, SLOT_FREE_MS))
			free_the_slot(core);
		td_single_moves_schedule(core);
	}
}

/* True while the emptied capture should resign as TiCDC's coordinator, so that the cluster is not
 * left without one when the pod stops. */
static bool resigns_before_stopping(const struct td_core *core)
{
	/* Normally the capture gives up the coordinator role before its drain. With
	 * TD_FAMILY_MANAGED it does so after its work has moved, because an earlier election would
	 * interrupt other pods' moves. */
	if (core->family != TD_FAMILY_MANAGED || !td_core_is_coordinator(core))
		return false;
	return core->peers.available && !td_elapsed(core, core->entered_ms, LAST_RESIGN_MS);
}

static void proving(struct td_core *core)
{
	td_poll_every(core, TD_REQUEST_STATUS, STATUS_POLL_MS);
	if (must_resign(core) && !td_core_stops_as_owner(core)) {
		td_core_become(core, TD_STATE_MOVING_OWNERSHIP);
	} else if (td_core_is_read_with_work(core)) {
		td_core_become(core, TD_STATE_MOVING);
	} else if (resigns_before_stopping(core)) {
		td_poll_every(core, TD_REQUEST_COUNTS, POLL_MEDIUM_MS);
		td_resignation_request(core, RESIGN_MS);
	} else {
		td_proof_pursue(core);
	}
}

static void empty(struct td_core *core)
{
	bool cannot_drain = core->family == TD_FAMILY_UNDRAINABLE || core->proof.is_of_tables;

	if (!core->desired.hook_waits)
		td_core_become(core, TD_STATE_DRAINED);
	else if (td_elapsed(core, core->proof.proven_ms, TD_PROOF_VALID_MS))
		td_core_become(core, cannot_drain ? TD_STATE_HANDING_OFF : TD_STATE_PROVING);
}

/* The state Drained: the capture is empty and its process still runs. The sidecar keeps repeating
 * the drain request, because a newly elected coordinator would otherwise give the capture work. It
 * also keeps reading the metrics, so that the DrainRequest shows any work that comes back. */
static void drained(struct td_core *core)
{
	bool may_stop_soon = core->desired.pod_terminating || core->desired.stops_at_once;
	/* A new coordinator places no maintainer until it has accepted the request. */
	bool may_be_electing = td_core_is_failing(core, TD_REQUEST_DRAIN) &&
			       !td_core_failing_for(core, TD_REQUEST_DRAIN, TD_ELECTION_MS);

	/* Keep reading the status: a new capture ID in it shows that TiCDC has restarted. */
	td_poll_every(core, TD_REQUEST_STATUS, REMIND_MS);
	td_poll_every(core, TD_REQUEST_COUNTS, may_stop_soon ? TD_TERMINATING_POLL_MS : REMIND_MS);
	/* TiCDC's balancer can return tables between the hook's release and the SIGTERM. */
	if (core->proof.is_of_tables && !td_elapsed(core, core->entered_ms, TD_TERMINATING_POLL_MS))
		td_poll_every(core, TD_REQUEST_COUNTS, POLL_FAST_MS);
	td_poll_every(core, TD_REQUEST_DRAIN, may_be_electing ? RETRY_MS : REMIND_MS);
	if (td_core_wants_drain(core)) {
		if (td_core_is_fresh(core, TD_REQUEST_COUNTS) && td_proof_is_refuted(core))
			td_core_become(core, TD_STATE_MOVING);
	} else if (!td_core_is_marked(core)) {
		td_core_become(core, TD_STATE_IDLE);
	}
}

/* The state HandingOff: TiCDC cannot drain the capture, so the sidecar moves the tables itself. It
 * does so just before the pod stops, because TiCDC's balancer refills an empty capture within
 * seconds.
 *
 * If TiCDC's drain API starts to work, for example under a newer coordinator, a normal drain begins
 * instead. */
static void handing_off(struct td_core *core)
{
	bool has_new_family = is_detection_over(core) && td_core_is_fresh(core, TD_REQUEST_FAMILY);
	bool may_drain = core->family != TD_FAMILY_UNDRAINABLE;

	detect_family(core);
	td_poll_every(core, TD_REQUEST_STATUS, STATUS_POLL_MS);
	td_poll_every(core, TD_REQUEST_COUNTS, POLL_SLOW_MS);
	if (td_hand_off_awaits_hook(core))
		return;
	td_poll_every(core, TD_REQUEST_CAPTURES, CAPTURES_POLL_MS);
	td_hand_off_run(core);
	if (may_drain && td_core_is_marked(core))
		td_core_become(core, TD_STATE_MOVING);
	else if ((may_drain && has_new_family) || postpones_hand_off(core))
		td_core_become(core, TD_STATE_IDENTIFYING);
	else if (td_hand_off_is_over(core) && !core->peer_loss.since_ms)
		td_proof_pursue_after_hand_off(core);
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

/* True if the drain or the dry run, whether in progress or ended, is no longer wanted. */
static bool is_withdrawn(const struct td_core *core)
{
	bool can_be_dry_run =
		td_state_is_terminal(core->state) || core->state == TD_STATE_IDENTIFYING;

	if (core->state == TD_STATE_IDLE || core->state == TD_STATE_DRAINED)
		return false;
	return !td_core_wants_drain(core) && !(core->desired.dry_run && can_be_dry_run);
}

void td_core_run_state(struct td_core *core)
{
	enum td_core_state state = core->state;

	td_way_choose(core);
	if (is_withdrawn(core))
		td_core_become(core, TD_STATE_IDLE);
	else if (td_state_is_terminal(state))
		td_endings_watch_pod(core);
	else
		states[state].run(core);
	if (core->state == state)
		td_endings_run(core);
	td_endings_watch_process(core);
	td_stalls_watch(core);
	td_missing_metrics_watch(core);
	td_resignation_request_list(core);
	td_steps_run(core);
	td_guard_run(core);
	if (td_core_yields_slot(core))
		td_poll_every(core, TD_REQUEST_CAPTURES, REMIND_MS);
}
