/* See core.h. Takes in what is wanted and what was answered; what follows from it is up to the
 * states. */
#include "coordinator/core.h"

#include "base/text.h"
#include "coordinator/peer_loss.h"
#include "coordinator/polling.h"
#include "coordinator/proof.h"
#include "coordinator/states.h"

#include <string.h>

#define PATIENCE_MS 3000
#define SUSPENDED_MS 5000
#define STRIKES 3 /* errors in a row, or one silence: then another way is tried */

/* A core that is woken so much later than it wanted was suspended with the whole machine. An answer
 * to an earlier question may have waited all that time, so the question is asked again. */
static void set_clock(struct td_core *core, int64_t now_ms)
{
	core->now_ms = now_ms;
	if (core->wake_ms > now_ms - SUSPENDED_MS)
		return;
	core->wake_ms = now_ms;
	for (int i = 0; i < TD_REQUEST_COUNT; i++) {
		if (core->polls[i].in_flight)
			core->polls[i].sent_event = 0;
		core->polls[i].in_flight = false;
	}
}

/* What TiCDC, its captures and my process have said counts no more. Who my process is stays; what
 * it held at first, too, when it is already being drained. */
static void forget_answers(struct td_core *core)
{
	for (int i = 0; i < TD_REQUEST_COUNT; i++)
		core->polls[i] = (struct td_poll){.sent_ms = INT64_MIN, .failing_ms = INT64_MAX};
	core->via_peer = false;
	core->counts = (struct td_work_counts){0};
	core->shares_data = true;
	core->initial_known = core->initial_known && core->status.liveness > TD_ALIVE;
	core->family = TD_FAMILY_UNKNOWN;
	core->remaining = -1;
	core->has_slot = false;
	core->progress_ms = core->now_ms;
	core->peer_draining_ms = core->peer_marked_ms = 0;
	if (core->hand_off.goal_ms != core->desired.since_ms)
		core->hand_off = (struct td_hand_off){.goal_ms = core->desired.since_ms};
	core->first_zero_ms = INT64_MAX;
	core->peer_loss.seen_ms = core->now_ms; /* a loss concerns no goal, and ages by itself */
	core->moved_ms = INT64_MIN;
	core->resigns = 0;
	core->unregistered_ms = core->no_destination_ms = core->no_coordinator_ms = core->zero_ms =
		core->blocked_ms = core->unmovable_ms = INT64_MAX;
	td_proof_reset(core);
}

/* My process is another one. A request for the old one does not count for it. */
static void forget_process(struct td_core *core)
{
	core->status = (struct td_capture_status){.id = ""};
	core->responded_ms = INT64_MIN;
	core->proof_ms = INT64_MIN;
	core->desired.requested = false;
	forget_answers(core);
	td_peer_loss_reset(core);
	core->hand_off = (struct td_hand_off){.goal_ms = core->desired.since_ms};
	td_core_become(core, TD_STATE_IDLE);
}

void td_core_init(struct td_core *core, const struct td_core_snapshot *memory, int64_t now_ms)
{
	*core = (struct td_core){
		.now_ms = now_ms, .peer_gone_ms = INT64_MIN, .refused_ms = INT64_MIN};
	forget_process(core);
	if (!memory)
		return;
	memcpy(core->status.id, memory->capture, sizeof(core->status.id));
	core->status.liveness = memory->is_marked ? TD_DRAINING : TD_ALIVE;
	core->responded_ms = memory->responded_ms ? memory->responded_ms : INT64_MIN;
	core->initial = memory->initial;
	core->initial_known = memory->is_marked;
	if (memory->has_lost_peers)
		core->peer_loss = memory->peer_loss;
	/* Which tables an interrupted round has moved is not remembered, so it counts as complete.
	 */
	core->hand_off = memory->hand_off;
	core->hand_off.rounds = core->hand_off.begun;
}

void td_core_snapshot(const struct td_core *core, struct td_core_snapshot *ret)
{
	*ret = (struct td_core_snapshot){.is_marked = core->initial_known &&
						      core->status.liveness > TD_ALIVE};
	memcpy(ret->capture, core->status.id, sizeof(ret->capture));
	if (core->responded_ms != INT64_MIN)
		ret->responded_ms = core->responded_ms;
	if (ret->is_marked)
		ret->initial = core->initial;
	ret->has_lost_peers = core->peer_loss.since_ms != INT64_MAX;
	ret->peer_loss = core->peer_loss;
	ret->hand_off = core->hand_off;
}

void td_core_capture_restarted(struct td_core *core, int64_t now_ms)
{
	set_clock(core, now_ms);
	forget_process(core);
}

bool td_desired_equal(const struct td_desired *a, const struct td_desired *b)
{
	return a->pod_terminating == b->pod_terminating && a->hook_waits == b->hook_waits &&
	       a->requested == b->requested && a->dry_run == b->dry_run &&
	       a->namespace_terminating == b->namespace_terminating && a->is_down == b->is_down &&
	       a->has_ended == b->has_ended && a->drained_remotely == b->drained_remotely &&
	       a->since_ms == b->since_ms && a->deadline_ms == b->deadline_ms &&
	       a->peers_terminating == b->peers_terminating;
}

void td_core_set_desired(struct td_core *core, const struct td_desired *goal, int64_t now_ms)
{
	const struct td_desired *old = &core->desired;
	bool anew = (goal->hook_waits && !old->hook_waits) ||
		    (goal->pod_terminating && !old->pod_terminating) ||
		    (goal->requested && !old->requested) || (goal->dry_run && !old->dry_run) ||
		    (!goal->pod_terminating && (goal->requested || goal->dry_run) &&
		     goal->since_ms != old->since_ms);

	set_clock(core, now_ms);
	if (goal->peers_terminating < old->peers_terminating) {
		core->peer_gone_ms = now_ms;
		core->peers.has_drained = false; /* a drained pod is the first to go */
		if (!core->peers.slot_pod_stays)
			core->peers.slot_pod[0] = '\0'; /* it may be the one that has gone */
	}
	if (goal->peers_terminating != old->peers_terminating)
		core->peers.has_terminating =
			goal->peers_terminating; /* until TiCDC's list says that these have no
						    capture */
	core->desired = *goal;
	if (anew && (core->state == TD_STATE_IDLE || core->state == TD_STATE_DRAINED ||
		     td_state_is_terminal(core->state))) {
		forget_answers(core);
		td_core_become(core, TD_STATE_IDENTIFYING);
	}
}

/* ---- answers ---- */

/* What an answer of this kind says is so since then, or since the last one if that is not long ago.
 */
static void note(const struct td_core *core, enum td_request_kind kind, int64_t *since_ms,
		 bool is_so)
{
	if (!is_so)
		*since_ms = INT64_MAX;
	else if (*since_ms == INT64_MAX ||
		 core->now_ms - core->polls[kind].received_ms >= TD_STALE_MS)
		*since_ms = core->now_ms;
}

/* Work leaves: so somebody can move it. */
static void note_progress(struct td_core *core)
{
	core->progress_ms = core->now_ms;
	core->unmovable_ms = INT64_MAX;
}

static void take_counts(struct td_core *core, const struct td_work_counts *counts)
{
	if (counts->maintainers + counts->dispatchers <
	    core->counts.maintainers + core->counts.dispatchers)
		note_progress(core);
	if (core->state == TD_STATE_HANDING_OFF && core->moved_ms != INT64_MIN &&
	    counts->dispatchers > core->counts.dispatchers) {
		core->hand_off.returned += counts->dispatchers - core->counts.dispatchers;
		core->hand_off.returned_ms = core->now_ms;
	}
	td_proof_add_sample(core, counts);
	if (!core->initial_known || counts->maintainers > core->initial.maintainers)
		core->initial.maintainers = counts->maintainers;
	if (!core->initial_known || counts->dispatchers > core->initial.dispatchers)
		core->initial.dispatchers = counts->dispatchers;
	core->initial_known = true;
}

static void take_others(struct td_core *core, const struct td_peers *others)
{
	if (strcmp(others->coordinator, core->peers.coordinator) != 0) {
		core->has_slot = false; /* a new one knows of no drain */
		core->first_zero_ms = INT64_MAX;
	}
	core->peers = *others;
	if (others->has_draining)
		core->peer_draining_ms = core->now_ms;
	if (others->has_draining || others->has_drained)
		core->peer_marked_ms = core->now_ms;
	note(core, TD_REQUEST_CAPTURES, &core->unregistered_ms, !others->registered);
	note(core, TD_REQUEST_CAPTURES, &core->no_destination_ms, !others->available);
	note(core, TD_REQUEST_CAPTURES, &core->no_coordinator_ms, !others->coordinator[0]);
}

/* A drain call that counts calls answers 0, and 10 each tenth time. While the family is unknown,
 * one such answer does not end a run of zeros. */
static bool may_count_calls(const struct td_core *core, int64_t left)
{
	return core->family == TD_FAMILY_UNKNOWN && core->zero_ms != INT64_MAX &&
	       left == (core->remaining ? 0 : 10);
}

static void take_left(struct td_core *core, int64_t left)
{
	if (left != 0)
		core->first_zero_ms = INT64_MAX;
	else if (core->first_zero_ms == INT64_MAX)
		core->first_zero_ms = core->now_ms;
	if (may_count_calls(core, left)) {
		core->remaining = left;
		note(core, TD_REQUEST_DRAIN, &core->zero_ms, true);
		return;
	}
	if (core->remaining < 0 || left < core->remaining ||
	    (core->remaining == 1 && left > 1)) /* from 1 to more: it begins */
		note_progress(core);
	else if (left > core->remaining)
		core->unmovable_ms = INT64_MAX; /* it counts again what it had forgotten */
	core->remaining = left;
	core->has_slot = core->has_slot || left > 1;
	if (core->family != TD_FAMILY_MANAGED) /* there the answer is ours */
		core->no_coordinator_ms = INT64_MAX;
	note(core, TD_REQUEST_DRAIN, &core->zero_ms, left == 0);
	/* It answers the larger number of the two, and 1 at least. */
	note(core, TD_REQUEST_DRAIN, &core->blocked_ms,
	     left == 1 && (core->counts.maintainers > 1 || core->counts.dispatchers > 1 ||
			   (core->status.liveness == TD_STOPPING && !core->has_slot)));
}

static void take_moves(struct td_core *core, const struct td_response *answer)
{
	note(core, TD_REQUEST_MOVE, &core->unmovable_ms, answer->unmovable);
	if (answer->moved)
		core->moved_ms = core->now_ms;
	if (core->state == TD_STATE_HANDING_OFF && answer->covers_all) {
		core->hand_off.rounds++;
		core->hand_off.began_ms = core->polls[TD_REQUEST_MOVE].sent_ms;
		core->hand_off.ended_ms = core->now_ms;
	}
}

/* While this sidecar is cut off, the silence of a remote process says nothing about that process.
 */
static void take_network(struct td_core *core, bool connected)
{
	struct td_poll *status = &core->polls[TD_REQUEST_STATUS];

	if (!connected && status->failing_ms != INT64_MAX)
		status->failing_ms = core->now_ms;
}

static void take(struct td_core *core, const struct td_response *answer)
{
	td_peer_loss_observe(core, answer);
	switch (answer->kind) {
	case TD_REQUEST_STATUS:
		core->status = answer->status;
		break;
	case TD_REQUEST_COUNTS:
		core->status = answer->status;
		core->polls[TD_REQUEST_STATUS].failing_ms = INT64_MAX;
		take_counts(core, &answer->counts);
		break;
	case TD_REQUEST_SHARING:
		core->shares_data = answer->shares_data;
		break;
	case TD_REQUEST_CAPTURES:
		take_others(core, &answer->peers);
		break;
	case TD_REQUEST_FAMILY:
		core->family = answer->family;
		break;
	case TD_REQUEST_DRAIN:
		take_left(core, answer->remaining);
		break;
	case TD_REQUEST_MOVE:
		take_moves(core, answer);
		break;
	case TD_REQUEST_NETWORK:
		take_network(core, answer->connected);
		break;
	case TD_REQUEST_PEERS:
	case TD_REQUEST_RESIGN:
	case TD_REQUEST_COUNT:
		break;
	}
}

/* Nothing is read into their silence, and their errors say nothing about the way to TiCDC. */
static bool may_take_long(enum td_request_kind kind)
{
	return kind == TD_REQUEST_COUNTS || kind == TD_REQUEST_SHARING || kind == TD_REQUEST_MOVE ||
	       kind == TD_REQUEST_PEERS || kind == TD_REQUEST_NETWORK;
}

static void take_failure(struct td_core *core, enum td_request_kind kind, const char *why,
			 unsigned strikes)
{
	struct td_poll *ask = &core->polls[kind];

	(void)td_strlcpy_utf8(core->last_error, sizeof(core->last_error), why);
	if (ask->failing_ms == INT64_MAX || core->now_ms - ask->failed_ms >= TD_STALE_MS)
		ask->failing_ms = core->now_ms;
	ask->failed_ms = core->now_ms;
	if (kind == TD_REQUEST_DRAIN)
		core->first_zero_ms = INT64_MAX;
	ask->strikes += strikes;
	if (ask->strikes < STRIKES || may_take_long(kind))
		return;
	ask->strikes = 0;
	core->via_peer = !ask->via_peer;
}

/* The local process has reached etcd, so no other capture knows better: no reason for a detour. */
static void take_no_leader(struct td_core *core, struct td_poll *ask)
{
	ask->strikes = 0;
	core->via_peer = false;
	if (core->no_coordinator_ms == INT64_MAX)
		core->no_coordinator_ms = core->now_ms;
}

static bool tells_who(enum td_request_kind kind)
{
	return kind == TD_REQUEST_STATUS || kind == TD_REQUEST_COUNTS;
}

/* TiCDC knows no capture of my id: it was given up as lost, or never joined. */
static bool is_lost(const struct td_core *core, const struct td_response *answer)
{
	return answer->unknown_capture &&
	       (core->state == TD_STATE_ASKING || core->state == TD_STATE_MOVING ||
		core->state == TD_STATE_PROVING);
}

void td_core_handle_response(struct td_core *core, const struct td_response *answer, int64_t now_ms)
{
	struct td_poll *ask = &core->polls[answer->kind];
	const char *why = answer->error;

	set_clock(core, now_ms);
	core->events++;
	ask->in_flight = false;
	if (ask->sent_event == 0)
		return; /* for another goal, about another process, or before a pause */
	if (!why && tells_who(answer->kind)) {
		if (!answer->status.id[0]) {
			why = "the process has no capture id yet";
		} else if (core->status.id[0] && strcmp(core->status.id, answer->status.id) != 0) {
			forget_process(core);
			return;
		}
	}
	if (answer->refused)
		core->refused_ms = ask->sent_ms;
	if (why) {
		take_failure(core, answer->kind, why, 1);
		if (answer->no_leader && !ask->via_peer)
			take_no_leader(core, ask);
		if (is_lost(core, answer))
			td_core_become(core, TD_STATE_IDENTIFYING);
		return;
	}
	ask->failing_ms = INT64_MAX;
	ask->strikes = 0;
	ask->fresh_ms = ask->sent_ms;
	ask->fresh_event = ask->sent_event;
	if (tells_who(answer->kind))
		core->responded_ms = ask->sent_ms;
	take(core, answer);
	ask->received_ms = now_ms;
}

/* ---- questions ---- */

/* A question that hangs is given up for the next one, which may go another way. That one has all
 * the time that the owner gives it: a TiCDC that is slow would never be heard else. */
static void lose_patience(struct td_core *core)
{
	for (int i = 0; i < TD_REQUEST_COUNT; i++) {
		struct td_poll *ask = &core->polls[i];

		if (!ask->in_flight || ask->failing_ms != INT64_MAX ||
		    may_take_long((enum td_request_kind)i) ||
		    !td_elapsed(core, ask->sent_ms, PATIENCE_MS))
			continue;
		ask->in_flight = false;
		take_failure(core, (enum td_request_kind)i, "no answer for 3 s", STRIKES);
	}
}

static void run(struct td_core *core)
{
	enum td_core_state before;

	core->wake_ms = INT64_MAX;
	lose_patience(core);
	do {
		before = core->state;
		for (int i = 0; i < TD_REQUEST_COUNT; i++)
			core->polls[i].wanted = false;
		td_core_run_state(core);
	} while (core->state != before);
}

/* True if TiCDC forwards such a request, so that any capture can be asked. */
static bool is_forwarded(enum td_request_kind kind)
{
	return !tells_who(kind) && kind != TD_REQUEST_SHARING && kind != TD_REQUEST_PEERS &&
	       kind != TD_REQUEST_NETWORK;
}

static void ask(struct td_core *core, enum td_request_kind kind, struct td_request *ret)
{
	struct td_poll *ask = &core->polls[kind];

	ask->in_flight = true;
	ask->sent_ms = core->now_ms;
	ask->sent_event = ++core->events;
	ask->via_peer = core->via_peer && is_forwarded(kind);
	if (kind == TD_REQUEST_FAMILY) {
		if (strcmp(core->family_of, core->peers.coordinator) != 0)
			core->family = TD_FAMILY_UNKNOWN;
		memcpy(core->family_of, core->peers.coordinator, sizeof(core->family_of));
	}
	if (kind == TD_REQUEST_RESIGN) {
		core->resigns++;
		core->has_slot = false;
	}
	*ret = (struct td_request){.kind = kind, .family = core->family, .via_peer = ask->via_peer};
	memcpy(ret->capture, core->status.id, sizeof(ret->capture));
	if (kind == TD_REQUEST_MOVE && core->state == TD_STATE_HANDING_OFF) {
		core->hand_off.begun = core->hand_off.rounds + 1;
		ret->round = core->hand_off.begun;
	}
}

bool td_core_next_request(struct td_core *core, int64_t now_ms, struct td_request *ret)
{
	set_clock(core, now_ms);
	run(core);
	for (int i = 0; i < TD_REQUEST_COUNT; i++) {
		if (!core->polls[i].wanted || core->polls[i].in_flight ||
		    (i == TD_REQUEST_DRAIN && td_core_yields_slot(core)))
			continue;
		ask(core, (enum td_request_kind)i, ret);
		return true;
	}
	return false;
}

int64_t td_core_wake_ms(const struct td_core *core)
{
	return core->wake_ms;
}

bool td_core_looks_empty(const struct td_core *core)
{
	return core->polls[TD_REQUEST_COUNTS].fresh_ms && !td_work_counts_nonzero(&core->counts);
}

bool td_core_has_valid_proof(const struct td_core *core, int64_t now_ms)
{
	return core->state == TD_STATE_EMPTY && core->desired.hook_waits &&
	       now_ms - core->proof_ms < TD_PROOF_VALID_MS;
}

const char *td_family_name(enum td_family family)
{
	static const char *const names[TD_FAMILY_COUNT] = {[TD_FAMILY_UNKNOWN] = "unknown",
							   [TD_FAMILY_NATIVE] = "native",
							   [TD_FAMILY_CLASSIC] = "classic",
							   [TD_FAMILY_MANAGED] = "managed",
							   [TD_FAMILY_UNDRAINABLE] = "undrainable"};

	return names[family];
}
