/* The calls that drive the core. This file decides which drain and which process an input belongs
 * to, and sends the requests that are due. observations.c stores the inputs, and states.c makes
 * the decisions. */
#include "core/core.h"

#include "core/facts.h"
#include "core/hand_off.h"
#include "core/needs.h"
#include "core/observations.h"
#include "core/pauses.h"
#include "core/polling.h"
#include "core/proof.h"
#include "core/resignation.h"
#include "core/states.h"
#include "core/steps.h"
#include "core/timing.h"
#include "core/turn.h"
#include "core/wave.h"

#include <string.h>

/* Sets the current time. If the sidecar was suspended, this discards the requests in flight,
 * because their responses may have waited in a socket all that time and be outdated. */
static void set_clock(struct td_core *core, int64_t now_ms)
{
	core->clock.now_ms = now_ms;
	if (core->clock.wake_ms > now_ms - SUSPENDED_MS)
		return;
	core->clock.wake_ms = now_ms;
	for (int i = 0; i < TD_REQUEST_COUNT; i++) {
		if (core->polls[i].in_flight)
			core->polls[i].sent_event = 0;
		core->polls[i].in_flight = false;
	}
}

/* Forgets everything about the local process, and enters the state Idle. Keeps only the inputs, and
 * what is known of other pods. A DrainRequest for the old process does not apply to a new process.
 */
static void forget_process(struct td_core *core)
{
	*core = (struct td_core){
		.desired = core->desired,
		.clock = core->clock,
		.events = core->events,
		.known = core->known,
		.pauses = core->pauses,
		.peers = core->peers,
		.last.peer_gone_ms = core->last.peer_gone_ms,

		.shares_data = true,
		.remaining = -1,
		.last.progress_ms = core->clock.now_ms,
		.peer_loss.seen_ms = core->clock.now_ms,
		.hand_off.desired_since_ms = core->desired.since_ms,
	};
	core->desired.requested = false;
	td_core_become(core, TD_STATE_IDLE);
}

/* Prepares a new drain of the same process. All that is not named here is forgotten. */
static void forget_drain(struct td_core *core)
{
	const struct td_core old = *core;

	forget_process(core);
	core->desired = old.desired;
	core->status = old.status;
	core->metrics = old.metrics;
	core->last.responded_ms = old.last.responded_ms;
	core->last.refused_ms = old.last.refused_ms;
	core->proof.proven_ms = old.proof.proven_ms;
	core->proof.is_of_tables = old.proof.is_of_tables;
	/* TiCDC's drain goes on, so its progress is still reported against the same total. */
	core->initial = old.initial;
	core->initial_known = old.initial_known && td_core_is_marked(&old);
	/* Lost peers stay lost. Only the timer for the next probe restarts. */
	core->peer_loss = old.peer_loss;
	core->peer_loss.seen_ms = core->clock.now_ms;
	/* A hook that connects again gets no further rounds of moves. */
	if (old.hand_off.desired_since_ms == old.desired.since_ms)
		core->hand_off = old.hand_off;
	core->wave.is_over = td_wave_has_begun(&old);
}

void td_core_init(struct td_core *core, const struct td_core_snapshot *snapshot, int64_t now_ms)
{
	*core = (struct td_core){.clock.now_ms = now_ms};
	forget_process(core);
	if (!snapshot)
		return;
	memcpy(core->status.id, snapshot->capture, sizeof(core->status.id));
	core->status.liveness = snapshot->is_marked ? TD_DRAINING : TD_ALIVE;
	core->last.responded_ms = snapshot->responded_ms;
	core->initial = snapshot->initial;
	core->initial_known = snapshot->is_marked;
	if (snapshot->peer_loss.since_ms)
		core->peer_loss = snapshot->peer_loss;
	/* If the sidecar restarted while it was moving tables one by one, treat that round of moves
	 * as complete. Which tables it has moved was not saved, so resuming would move some
	 * twice. */
	core->hand_off = snapshot->hand_off;
	core->hand_off.rounds = core->hand_off.begun;
	core->wave.is_over = snapshot->has_had_wave;
}

void td_core_snapshot(const struct td_core *core, struct td_core_snapshot *ret)
{
	*ret = (struct td_core_snapshot){.is_marked = core->initial_known &&
						      core->status.liveness > TD_ALIVE};
	memcpy(ret->capture, core->status.id, sizeof(ret->capture));
	ret->responded_ms = core->last.responded_ms;
	if (ret->is_marked)
		ret->initial = core->initial;
	ret->peer_loss = core->peer_loss;
	ret->hand_off = core->hand_off;
	ret->has_had_wave = td_wave_has_begun(core);
}

void td_core_capture_restarted(struct td_core *core, int64_t now_ms)
{
	set_clock(core, now_ms);
	forget_process(core);
}

/* True if `desired` asks for a drain or a dry run that `old` did not ask for. */
static bool is_new_drain(const struct td_desired *old, const struct td_desired *desired)
{
	bool is_for_request = !desired->pod_terminating && (desired->requested || desired->dry_run);

	if (desired->hook_waits && !old->hook_waits)
		return true;
	if (desired->pod_terminating && !old->pod_terminating)
		return true;
	if (desired->requested && !old->requested)
		return true;
	if (desired->dry_run && !old->dry_run)
		return true;
	/* A different start time means that a second DrainRequest has replaced the first. */
	return is_for_request && desired->since_ms != old->since_ms;
}

/* True if a drain or a dry run is in progress in this state. */
static bool is_draining(enum td_core_state state)
{
	return state != TD_STATE_IDLE && state != TD_STATE_DRAINED && !td_state_is_terminal(state);
}

/* True if a DrainRequest for a running pod waits for its empty capture to join the TiCDC cluster.
 * If the pod then terminates, the drain must start over: the capture may have joined since the last
 * response. */
static bool awaits_registration(const struct td_core *core)
{
	if (core->state != TD_STATE_IDENTIFYING || core->desired.pod_terminating)
		return false;
	return core->since.unregistered_ms && !td_work_counts_nonzero(&core->counts);
}

void td_core_set_desired(struct td_core *core, const struct td_desired *desired, int64_t now_ms)
{
	const struct td_desired *old = &core->desired;
	bool only_waits = awaits_registration(core) || td_turn_is_awaited(core);
	bool may_restart = !is_draining(core->state) || only_waits;
	bool restarts = is_new_drain(old, desired) && may_restart;

	set_clock(core, now_ms);
	td_observe_desired(core, desired);
	if (restarts) {
		forget_drain(core);
		td_core_become(core, TD_STATE_IDENTIFYING);
	}
	td_pauses_run(core);
}

void td_core_observe_changefeeds(struct td_core *core, struct td_known_changefeeds *known,
				 int64_t now_ms)
{
	set_clock(core, now_ms);
	core->known = known;
	/* The report of a drain that has ended goes on naming the changefeed. */
	if (core->ending == TD_ENDING_NONE)
		td_needs_judge(core);
}

/* ---- responses ---- */

/* True if TiCDC has answered "unknown capture" to a drain request in the middle of a drain. */
static bool is_unregistered(const struct td_core *core, const struct td_response *response)
{
	return response->unknown_capture &&
	       (core->state == TD_STATE_ASKING || core->state == TD_STATE_MOVING ||
		core->state == TD_STATE_PROVING);
}

static void handle_status(struct td_core *core, const struct td_response *response)
{
	const char *capture = response->status.id;
	const struct td_response no_id = {.kind = response->kind,
					  .error = "TiCDC has not reported a capture ID yet",
					  .cause = TD_ERROR_CAUSE_NO_CAPTURE_ID};

	if (!capture[0])
		td_observe_failure(core, &no_id);
	else if (core->status.id[0] && strcmp(core->status.id, capture) != 0)
		forget_process(core);
	else
		td_observe_success(core, response);
}

static void handle_failure(struct td_core *core, const struct td_response *response)
{
	td_observe_failure(core, response);
	if (is_unregistered(core, response))
		td_core_become(core, TD_STATE_IDENTIFYING);
}

void td_core_handle_response(struct td_core *core, const struct td_response *response,
			     int64_t now_ms)
{
	struct td_poll *poll = &core->polls[response->kind];

	set_clock(core, now_ms);
	core->events++;
	poll->in_flight = false;
	if (poll->sent_event == 0)
		/* The response is stale: since the request was sent, a new drain has begun, TiCDC
		 * has restarted, or the sidecar was suspended. */
		return;
	if (response->error)
		handle_failure(core, response);
	else if (td_request_returns_status(response->kind))
		handle_status(core, response);
	else
		td_observe_success(core, response);
}

/* ---- requests ---- */

/* True if the request is in flight, and fails after FIRST_TIMEOUT_MS, so that it can soon be
 * retried through another capture. Retries get the full timeout, so that a TiCDC that is merely
 * slow can still respond. */
static bool has_short_timeout(const struct td_core *core, enum td_request_kind kind)
{
	const struct td_poll *poll = &core->polls[kind];

	return poll->in_flight && !poll->failing_ms && !td_request_may_take_long(kind);
}

static void time_out_first_attempts(struct td_core *core)
{
	for (enum td_request_kind kind = 0; kind < TD_REQUEST_COUNT; kind++) {
		struct td_poll *poll = &core->polls[kind];

		if (!has_short_timeout(core, kind))
			continue;
		if (!td_elapsed(core, poll->sent_ms, FIRST_TIMEOUT_MS))
			continue;
		poll->in_flight = false;
		td_observe_timeout(core, kind);
	}
}

/* Runs the current state's function, and repeats that until the state no longer changes. Only the
 * requests and wake-ups of the last state count. */
static void run_states(struct td_core *core)
{
	enum td_core_state before;

	do {
		before = core->state;
		core->clock.wake_ms = INT64_MAX;
		for (int i = 0; i < TD_REQUEST_COUNT; i++)
			core->polls[i].wanted = false;
		td_core_run_state(core);
	} while (core->state != before);
}

static void schedule_timeouts(struct td_core *core)
{
	/* All drains of a daemon tick at the same moments, so they share one reconcile. */
	int64_t tick_ms = (core->clock.now_ms / DRAIN_TICK_MS + 1) * DRAIN_TICK_MS;

	if (is_draining(core->state))
		td_core_wake_at(core, tick_ms);
	for (enum td_request_kind kind = 0; kind < TD_REQUEST_COUNT; kind++)
		if (has_short_timeout(core, kind))
			td_core_wake_at(core, core->polls[kind].sent_ms + FIRST_TIMEOUT_MS);
}

/* True if the local TiCDC responds, and no route has led to the coordinator, as around an election.
 * The next peer is then a guess, and may be a TiCDC that is still starting, and silent. */
static bool is_peer_a_guess(const struct td_core *core)
{
	if (td_core_is_failing(core, TD_REQUEST_STATUS) ||
	    td_elapsed(core, core->polls[TD_REQUEST_STATUS].received_ms, TD_STALE_MS))
		return false;
	return td_core_is_failing(core, TD_REQUEST_CAPTURES) &&
	       !td_elapsed(core, core->polls[TD_REQUEST_CAPTURES].failed_ms, TD_STALE_MS);
}

static bool goes_via_peer(const struct td_core *core, enum td_request_kind kind)
{
	/* An owner resigns if the list for its look at the sinks fails. So that list must not
	 * depend on a peer, which would only forward it to the owner. */
	if (kind == TD_REQUEST_CHECKPOINTS && core->polls[TD_REQUEST_SINKS].in_flight)
		return false;
	/* The lists of captures search for a route. A lag could pass unseen during that search. */
	if (kind == TD_REQUEST_CHECKPOINTS && is_peer_a_guess(core))
		return false;
	return core->via_peer && td_request_is_forwarded(kind);
}

static void start_request(struct td_core *core, enum td_request_kind kind, struct td_request *ret)
{
	struct td_poll *poll = &core->polls[kind];

	poll->in_flight = true;
	poll->sent_ms = core->clock.now_ms;
	poll->sent_event = ++core->events;
	poll->via_peer = goes_via_peer(core, kind);
	if (kind == TD_REQUEST_FAMILY) {
		bool has_new_coordinator = strcmp(core->family_of, core->peers.coordinator) != 0;

		/* The coordinator of a classic capture is always classic, too. */
		if (has_new_coordinator && core->family != TD_FAMILY_CLASSIC)
			core->family = TD_FAMILY_UNKNOWN;
		memcpy(core->family_of, core->peers.coordinator, sizeof(core->family_of));
	}
	if (kind == TD_REQUEST_RESIGN) {
		td_resignation_record_request(core);
		core->has_slot = false;
	}
	*ret = (struct td_request){
		.kind = kind, .family = core->family, .via_peer = poll->via_peer};
	memcpy(ret->capture, core->status.id, sizeof(ret->capture));
	if (kind == TD_REQUEST_MOVE && core->state == TD_STATE_HANDING_OFF) {
		td_hand_off_begin_round(core);
		ret->round = core->hand_off.begun;
	}
}

bool td_core_next_request(struct td_core *core, int64_t now_ms, struct td_request *ret)
{
	set_clock(core, now_ms);
	time_out_first_attempts(core);
	td_pauses_run(core);
	run_states(core);
	schedule_timeouts(core);
	for (int i = 0; i < TD_REQUEST_COUNT; i++) {
		if (!core->polls[i].wanted || core->polls[i].in_flight)
			continue;
		if (!td_steps_allow(core, (enum td_request_kind)i))
			continue;
		start_request(core, (enum td_request_kind)i, ret);
		return true;
	}
	return false;
}

int64_t td_core_wake_ms(const struct td_core *core)
{
	return core->clock.wake_ms;
}

bool td_core_has_valid_proof(const struct td_core *core, int64_t now_ms)
{
	if (td_steps_keep_pod(core))
		return false;
	/* A read that was in flight during the proof can still show work. */
	if (td_proof_is_refuted(core))
		return false;
	return core->state == TD_STATE_EMPTY && core->desired.hook_waits &&
	       now_ms - core->proof.proven_ms < TD_PROOF_VALID_MS;
}
