/* Implements observations.h. The inputs from Kubernetes come first, then the responses, and last
 * the failures. A topic with clocks of its own gets each response that concerns it. */
#include "core/observations.h"

#include "base/text.h"
#include "core/facts.h"
#include "core/guard.h"
#include "core/hand_off.h"
#include "core/marks.h"
#include "core/missing_metrics.h"
#include "core/move_race.h"
#include "core/pace.h"
#include "core/peer_loss.h"
#include "core/proof.h"
#include "core/resignation.h"
#include "core/single_moves.h"
#include "core/stalls.h"
#include "core/tables_first.h"
#include "core/timing.h"
#include "core/turn.h"
#include "core/wave.h"

#include <string.h>

/* Requests for TiCDC's coordinator can go through the local capture or through another capture. The
 * sidecar switches between the two after this many errors in a row, or after one timeout. */
#define STRIKES_MAX 3

/* ---- Kubernetes ---- */

void td_observe_desired(struct td_core *core, const struct td_desired *desired)
{
	const struct td_desired *old = &core->desired;
	int64_t now_ms = core->clock.now_ms;

	if (desired->peers_terminating < old->peers_terminating) {
		core->last.peer_gone_ms = now_ms;
		if (!desired->peers_terminating)
			core->peers.has_drained = false;
		if (!core->peers.slot_pod_stays)
			core->peers.slot_pod[0] = '\0';
	}
	if (desired->peers_terminating != old->peers_terminating)
		/* Until TiCDC's next list of captures arrives, assume that the other terminating
		 * pods still run their captures. */
		core->peers.has_terminating = desired->peers_terminating;
	if (desired->peers_terminating > old->peers_terminating)
		core->last.peer_deleted_ms = now_ms;
	if (!desired->replacement_is_due)
		core->since.no_replacement_ms = 0;
	if (old->endpoint_is_guess && !desired->endpoint_is_guess) {
		/* TiCDC's real port and TLS name are now known. Forget the earlier failures, which
		 * may have come from a wrong guess. */
		core->polls[TD_REQUEST_STATUS].failing_ms = 0;
		core->last.refused_ms = 0;
	}
	if (desired->pod_terminating && !old->pod_terminating) {
		/* The clock of stalls.h begins with the deletion. */
		core->health.added_lag_ms = 0;
		core->polls[TD_REQUEST_CHECKPOINTS].failing_ms = 0;
	}
	core->desired = *desired;
}

/* ---- responses ---- */

/* Keeps *since_ms at the time when a condition became true, or at 0 while it is false. A long gap
 * between responses resets *since_ms to now, because it may have been false in the gap. */
static void track_since(const struct td_core *core, enum td_request_kind kind, int64_t *since_ms,
			bool is_true)
{
	if (!is_true)
		*since_ms = 0;
	else if (!*since_ms || core->clock.now_ms - core->polls[kind].received_ms >= TD_STALE_MS)
		*since_ms = core->clock.now_ms;
}

/* Records that work has left the capture, and resets the timeouts for work that stays. */
static void note_progress(struct td_core *core)
{
	core->last.progress_ms = core->clock.now_ms;
	core->since.unmovable_ms = 0;
	/* Before the drain has begun, work leaves only by chance, as for TiCDC's balancer. */
	if (core->state == TD_STATE_MOVING)
		core->refusal.since_ms = 0;
}

static void store_counts(struct td_core *core, const struct td_response *response)
{
	const struct td_work_counts completed =
		td_missing_metrics_complete(core, &response->counts);
	const struct td_work_counts *counts = &completed;
	uint32_t work_before = td_work_total(&core->counts);

	if (td_work_total(counts) < work_before)
		note_progress(core);
	td_hand_off_observe_tables(core, counts->dispatchers);
	if (counts->dispatchers != core->counts.dispatchers)
		core->last.tables_changed_ms = core->clock.now_ms;
	td_marks_observe_tables(core, counts->dispatchers);
	td_proof_add_sample(core, counts);
	td_pace_observe(core, work_before, response->own_moves);
	if (!core->initial_known)
		core->initial = (struct td_work_counts){0};
	td_work_counts_raise(&core->initial, counts);
	core->initial_known = true;
}

static void store_family(struct td_core *core, enum td_family family)
{
	bool is_found_managed = core->family == TD_FAMILY_UNKNOWN && family == TD_FAMILY_MANAGED;

	/* Earlier zeros came from TiCDC's drain call, which a managed drain does not use. */
	if (is_found_managed && core->since.zero_ms)
		core->since.zero_ms = core->clock.now_ms;
	core->family = family;
	core->is_drain_forgone = family == TD_FAMILY_NATIVE && td_move_race_forbids_drain(core);
	if (core->is_drain_forgone)
		core->family = TD_FAMILY_UNDRAINABLE;
}

static void store_peers(struct td_core *core, const struct td_peers *listed)
{
	struct td_peers *peers = &core->peers;
	struct td_peers next = *listed;

	if (strcmp(next.coordinator, peers->coordinator) != 0) {
		/* A newly elected TiCDC coordinator knows nothing of this drain, so forget what the
		 * old coordinator has reported. */
		core->has_slot = false;
		td_proof_forget_zeros(core);
		td_resignation_observe_election(core);
		td_turn_unsettle(core);
	}
	td_marks_carry_over(core, &next);
	td_guard_carry_over(core, &next);
	td_move_race_carry_over(core, &next);
	*peers = next;
	/* An upgrade or a rollback can bring an unsafe version at any time. */
	if (core->family == TD_FAMILY_NATIVE)
		store_family(core, TD_FAMILY_NATIVE);
	if (td_turn_is_helper_late(core))
		peers->has_drained = false;
	core->since.stuck_ms = 0;
	td_turn_observe_peers(core);
	td_marks_observe_peers(core);
	td_stalls_observe_peers(core);
	td_guard_observe_peers(core);
	track_since(core, TD_REQUEST_CAPTURES, &core->since.unregistered_ms, !peers->registered);
	track_since(core, TD_REQUEST_CAPTURES, &core->since.no_destination_ms, !peers->available);
	track_since(core, TD_REQUEST_CAPTURES, &core->since.no_coordinator_ms,
		    !peers->coordinator[0]);
	track_since(core, TD_REQUEST_CAPTURES, &core->since.conflict_ms,
		    peers->conflicting_versions[0]);
	track_since(core, TD_REQUEST_CAPTURES, &core->since.unknown_version_ms,
		    peers->has_unknown_version);
	if (td_core_awaits_new_pod(core))
		core->last.new_pod_awaited_ms = core->clock.now_ms;
}

/* True if `remaining` may come from a fake drain API. Some TiCDC versions have such an API: it
 * moves nothing, and returns 10 on every tenth call and 0 otherwise. A drop from 10 to 0 must not
 * count as progress. */
static bool may_be_call_counter(const struct td_core *core, int64_t remaining)
{
	return core->family == TD_FAMILY_UNKNOWN && core->since.zero_ms &&
	       remaining == (core->remaining ? 0 : 10);
}

/* True if TiCDC seems to be busy with another capture's drain. TiCDC then responds "1 remaining" to
 * the drain request, however much work the local capture has. */
static bool is_slot_taken(const struct td_core *core)
{
	if (core->remaining != 1)
		return false;
	/* TiCDC has reported 1. A running drain normally reports at least the capture's number of
	 * maintainers or of tables. So if either is above 1, this drain is probably queued. */
	if (core->counts.maintainers > 1 || core->counts.dispatchers > 1)
		return true;
	return core->status.liveness == TD_STOPPING && !core->has_slot;
}

/* True if this response to the drain request is the first, or shows less remaining work. A rise
 * from 1 also counts as progress: TiCDC reports 1 while a drain is queued, and the real amount once
 * it begins. */
static bool is_progress(const struct td_core *core, int64_t remaining)
{
	/* An owner that has stopped for its versions moves nothing, whatever it counts. */
	if (td_core_has_version_conflict(core))
		return false;
	return core->remaining < 0 || remaining < core->remaining ||
	       (core->remaining == 1 && remaining > 1);
}

static void store_remaining(struct td_core *core, int64_t remaining)
{
	core->refusal.since_ms = 0;
	td_proof_observe_remaining(core, remaining);
	if (may_be_call_counter(core, remaining)) {
		core->remaining = remaining;
		track_since(core, TD_REQUEST_DRAIN, &core->since.zero_ms, true);
		return;
	}
	if (is_progress(core, remaining))
		note_progress(core);
	else if (remaining > core->remaining)
		/* The count has risen, so TiCDC may now be moving the tables that the sidecar
		 * failed to move. Stop treating them as unmovable. */
		core->since.unmovable_ms = 0;
	if (remaining != core->remaining)
		core->since.uncounted_ms = 0;
	core->remaining = remaining;
	core->has_slot = core->has_slot || remaining > 1;
	/* Only a coordinator can answer the drain request, so TiCDC has one. The exception is
	 * TD_FAMILY_MANAGED, where the sidecar itself produces the answer. */
	if (core->family != TD_FAMILY_MANAGED)
		core->since.no_coordinator_ms = 0;
	track_since(core, TD_REQUEST_DRAIN, &core->since.zero_ms, remaining == 0);
	track_since(core, TD_REQUEST_DRAIN, &core->since.blocked_ms, is_slot_taken(core));
	track_since(core, TD_REQUEST_DRAIN, &core->since.uncounted_ms,
		    core->since.blocked_ms || td_single_moves_is_count_too_low(core));
}

static void store_moves(struct td_core *core, const struct td_response *response)
{
	core->skipped = response->skipped;
	track_since(core, TD_REQUEST_MOVE, &core->since.unmovable_ms, response->unmovable);
	if (response->moved)
		core->last.moved_ms = core->clock.now_ms;
	if (response->has_earned_batches)
		core->last.earned_ms = core->clock.now_ms;
	td_hand_off_observe_pass(core, response);
}

/* Stores the result of testing the sidecar's own network. If the network is down, failed requests
 * do not show that TiCDC hangs, so the timeout for a hung TiCDC starts again. */
static void store_network(struct td_core *core, bool connected)
{
	struct td_poll *status = &core->polls[TD_REQUEST_STATUS];

	if (!connected && status->failing_ms)
		status->failing_ms = core->clock.now_ms;
}

static void store_pods(struct td_core *core, const struct td_response *response)
{
	track_since(core, TD_REQUEST_PODS, &core->since.no_replacement_ms,
		    response->all_terminating && core->desired.replacement_is_due);
	track_since(core, TD_REQUEST_PODS, &core->since.pods_confirmed_ms,
		    !response->is_watch_behind);
}

static void store_status(struct td_core *core, const struct td_capture_status *status)
{
	/* The capture's own status can show a won election before the list of the captures does. */
	if (status->is_coordinator && !core->status.is_coordinator)
		core->since.no_coordinator_ms = 0;
	core->status = *status;
}

/* The report of a drain that has ended goes on naming the changefeed. */
static void store_health(struct td_core *core, const struct td_capture_health *health)
{
	if (core->ending == TD_ENDING_NONE)
		core->health = *health;
}

static void store_response(struct td_core *core, const struct td_response *response)
{
	td_peer_loss_observe(core, response);
	td_wave_observe(core, response);
	td_missing_metrics_observe(core, response);
	switch (response->kind) {
	case TD_REQUEST_STATUS:
		store_status(core, &response->status);
		break;
	case TD_REQUEST_COUNTS:
		store_status(core, &response->status);
		core->polls[TD_REQUEST_STATUS].failing_ms = 0;
		store_counts(core, response);
		store_health(core, &response->health);
		td_tables_first_observe(core);
		/* The report of a drain that has ended goes on naming the changefeed. */
		if (core->ending != TD_ENDING_MAINTAINER_STUCK)
			(void)td_strlcpy_utf8(core->stuck_changefeed, TD_NAME_MAX,
					      response->changefeed);
		if (core->ending != TD_ENDING_WORK_STALLED)
			(void)td_strlcpy_utf8(core->hopeless_changefeeds, TD_TEXT_MAX,
					      response->hopeless_changefeeds);
		break;
	case TD_REQUEST_SHARING:
		core->shares_data = response->shares_data;
		break;
	case TD_REQUEST_CAPTURES:
		store_peers(core, &response->peers);
		break;
	case TD_REQUEST_FAMILY:
		store_family(core, response->family);
		break;
	case TD_REQUEST_DRAIN:
		store_remaining(core, response->remaining);
		break;
	case TD_REQUEST_MOVE:
		store_moves(core, response);
		break;
	case TD_REQUEST_CHANGEFEEDS:
		core->all_paused = response->all_paused;
		break;
	case TD_REQUEST_SINKS:
		(void)td_strlcpy_utf8(core->blocked_changefeed, TD_NAME_MAX, response->changefeed);
		break;
	case TD_REQUEST_CHECKPOINTS:
		store_health(core, &response->health);
		break;
	case TD_REQUEST_WINNER:
		if (core->ending == TD_ENDING_NONE)
			(void)td_strlcpy_utf8(core->unregistered_winner, TD_NAME_MAX,
					      response->winner);
		break;
	case TD_REQUEST_INVENTORY:
		store_health(core, &response->health);
		td_guard_observe_holds(core, response->shows_hold);
		break;
	case TD_REQUEST_NETWORK:
		store_network(core, response->connected);
		break;
	case TD_REQUEST_PODS:
		store_pods(core, response);
		break;
	case TD_REQUEST_DETAILS:
	case TD_REQUEST_PEERS:
	case TD_REQUEST_RESIGN:
	case TD_REQUEST_COUNT:
		break;
	}
}

bool td_core_finds_drain_begun(const struct td_core *core, const struct td_response *response)
{
	if (core->last.responded_ms || response->error ||
	    !td_request_returns_status(response->kind))
		return false;
	return response->status.liveness > TD_ALIVE;
}

void td_observe_success(struct td_core *core, const struct td_response *response)
{
	struct td_poll *poll = &core->polls[response->kind];

	poll->failing_ms = 0;
	poll->strikes = 0;
	poll->fresh_ms = poll->sent_ms;
	poll->fresh_event = poll->sent_event;
	if (td_core_finds_drain_begun(core, response))
		td_wave_forgo(core);
	if (td_request_returns_status(response->kind))
		core->last.responded_ms = poll->sent_ms;
	store_response(core, response);
	poll->received_ms = core->clock.now_ms;
}

/* ---- failures ---- */

/* Records that a request for the captures has timed out. Call it before the poll is updated. */
static void record_silent_list(struct td_core *core)
{
	bool has_gap =
		core->clock.now_ms - core->polls[TD_REQUEST_CAPTURES].failed_ms >= TD_STALE_MS;

	if (!core->status.is_coordinator)
		core->since.stuck_ms = 0;
	else if (!core->since.stuck_ms || has_gap)
		core->since.stuck_ms = core->clock.now_ms;
}

/* True if a request for the captures has failed otherwise than by a timeout. A peer that cannot be
 * reached says nothing about the coordinator. */
static bool breaks_silence(const struct td_core *core, const struct td_response *response)
{
	if (response->kind != TD_REQUEST_CAPTURES)
		return false;
	if (response->is_unreachable && core->polls[TD_REQUEST_CAPTURES].via_peer)
		return false;
	return response->cause != TD_ERROR_CAUSE_SILENCE;
}

/* No step must await a read that hangs on the route which has just been given up. */
static void abandon_old_route(struct td_core *core, enum td_request_kind kind)
{
	if (core->polls[kind].via_peer != core->via_peer)
		core->polls[kind].in_flight = false;
}

static void record_failure(struct td_core *core, enum td_request_kind kind, const char *error,
			   enum td_error_cause cause, unsigned strikes)
{
	struct td_poll *poll = &core->polls[kind];

	/* The checkpoints are read most often, so their error must not hide another. */
	if (kind != TD_REQUEST_CHECKPOINTS) {
		(void)td_strlcpy_utf8(core->last_error, sizeof(core->last_error), error);
		core->last_cause = cause;
	}
	if (kind == TD_REQUEST_CAPTURES && cause == TD_ERROR_CAUSE_SILENCE)
		record_silent_list(core);
	if (!poll->failing_ms || core->clock.now_ms - poll->failed_ms >= TD_STALE_MS)
		poll->failing_ms = core->clock.now_ms;
	poll->failed_ms = core->clock.now_ms;
	if (kind == TD_REQUEST_DRAIN)
		td_proof_forget_zeros(core);
	poll->strikes += strikes;
	if (poll->strikes < STRIKES_MAX || td_request_may_take_long(kind))
		return;
	poll->strikes = 0;
	core->via_peer = !poll->via_peer;
	abandon_old_route(core, TD_REQUEST_CHECKPOINTS);
	abandon_old_route(core, TD_REQUEST_DETAILS);
}

/* Records that TiCDC has no coordinator. The coordinator is elected in etcd, so all captures get
 * the same "no leader" error, and asking another would not help. */
static void record_no_leader(struct td_core *core, struct td_poll *poll)
{
	poll->strikes = 0;
	core->via_peer = false;
	if (!core->since.no_coordinator_ms)
		core->since.no_coordinator_ms = core->clock.now_ms;
}

/* True if the capture's work cannot leave without this request. */
static bool is_in_the_way(const struct td_core *core, enum td_request_kind kind)
{
	if (core->state == TD_STATE_ASKING)
		return kind == TD_REQUEST_DRAIN || kind == TD_REQUEST_MOVE;
	return kind == TD_REQUEST_DRAIN && core->state == TD_STATE_MOVING;
}

/* Records that TiCDC has refused a request that keeps work from leaving. Other errors in between,
 * as from a retry through another capture, restart the count only if they last. */
static void record_refusal(struct td_core *core, enum td_error_cause cause)
{
	int64_t now_ms = core->clock.now_ms;
	bool is_for_login = td_is_unauthorized(cause);
	bool is_same_kind = is_for_login == td_is_unauthorized(core->refusal.cause);
	bool is_recent = core->refusal.since_ms && now_ms - core->refusal.last_ms < TD_STALE_MS;

	if (!is_for_login && cause != TD_ERROR_CAUSE_INCOMPATIBLE_VERSIONS)
		return;
	if (!is_recent || !is_same_kind)
		core->refusal.since_ms = now_ms;
	core->refusal.last_ms = now_ms;
	core->refusal.cause = cause;
}

/* True if only a login keeps the family from being detected, and the versions tell it anyway. */
static bool is_family_evident(const struct td_core *core, const struct td_response *response)
{
	if (response->kind != TD_REQUEST_FAMILY || !td_is_unauthorized(response->cause))
		return false;
	return td_move_race_forbids_drain(core) && core->peers.have_move_fix;
}

void td_observe_failure(struct td_core *core, const struct td_response *response)
{
	struct td_poll *poll = &core->polls[response->kind];

	if (response->refused)
		core->last.refused_ms = poll->sent_ms;
	if (breaks_silence(core, response))
		core->since.stuck_ms = 0;
	record_failure(core, response->kind, response->error, response->cause, 1);
	if (response->no_leader && !poll->via_peer)
		record_no_leader(core, poll);
	if (is_in_the_way(core, response->kind))
		record_refusal(core, response->cause);
	if (is_family_evident(core, response)) {
		store_family(core, TD_FAMILY_NATIVE);
		core->hand_off.obstacle = TD_HAND_OFF_PASSWORD;
	}
}

void td_observe_timeout(struct td_core *core, enum td_request_kind kind)
{
	record_failure(core, kind, "TiCDC left a request unanswered for 3 s",
		       TD_ERROR_CAUSE_SILENCE, STRIKES_MAX);
}
