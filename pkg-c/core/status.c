/* Implements status.h. */
#include "core/status.h"

#include "core/facts.h"
#include "core/polling.h"

struct td_core_status td_core_status(const struct td_core *core)
{
	return (struct td_core_status){
		.state = core->state,
		.ending = core->ending,
		.way_cause = core->way_cause,
		.desired = &core->desired,
		.capture = &core->status,
		.counts = core->counts,
		.initial = core->initial,
		.initial_known = core->initial_known,
		.missing_metrics = core->metrics.missing,
		.was_proven_empty = core->proof.proven_ms != 0,
		.health = &core->health,
		.peers = &core->peers,
		.family = core->family,
		.is_drain_forgone = core->is_drain_forgone,
		.remaining = core->remaining,
		.has_slot = core->has_slot,
		.via_peer = core->via_peer,
		.last_error = core->last_error,
		.last_cause = core->last_cause,
		.refusal_cause = core->refusal.cause,
		.stuck_changefeed = core->stuck_changefeed,
		.hopeless_changefeeds = core->hopeless_changefeeds,
		.blocked_changefeed = core->blocked_changefeed,
		.unregistered_winner = core->unregistered_winner,
		.lacks_destination = core->since.no_destination_ms != 0,
		.is_coordinator_stuck = core->since.stuck_ms != 0,
		.has_unmovable_tables = core->since.unmovable_ms != 0,
		.has_moved_tables = core->last.moved_ms != 0,
		.tables_first_ms = core->tables_first.since_ms,
		.has_begun_wave = core->wave.begun_ms != 0,
		.has_begun_hand_off = core->hand_off.begun != 0,
		.is_hand_off_withheld = core->hand_off.is_withheld,
		.hand_off_obstacle = core->hand_off.obstacle,
		.returned_tables = core->hand_off.returned,
		.skipped = &core->skipped,
	};
}

int64_t td_core_time_in_state_ms(const struct td_core *core, int64_t now_ms)
{
	return now_ms - core->entered_ms;
}

int64_t td_core_ran_until_ms(const struct td_core *core, int64_t now_ms)
{
	return td_state_is_terminal(core->state) ? core->entered_ms : now_ms;
}

int64_t td_core_last_response_ms(const struct td_core *core)
{
	return core->last.responded_ms;
}

bool td_core_has_responded(const struct td_core *core)
{
	return core->last.responded_ms && core->last.responded_ms >= core->desired.since_ms;
}

bool td_core_has_responded_after(const struct td_core *core, int64_t span_ms)
{
	return core->last.responded_ms >= core->entered_ms + span_ms;
}

bool td_core_is_listening(const struct td_core *core)
{
	return core->last.responded_ms > core->last.refused_ms;
}

/* True if a capture that was not listed has responded since, and may have joined unnoticed. */
static bool may_have_joined(const struct td_core *core)
{
	bool is_still_unlisted =
		!core->peers.registered && !td_core_is_failing(core, TD_REQUEST_CAPTURES);

	return core->last.responded_ms > core->entered_ms && !is_still_unlisted;
}

int64_t td_core_unlisted_since_ms(const struct td_core *core)
{
	if (core->state != TD_STATE_GONE || may_have_joined(core))
		return INT64_MAX;
	if (core->since.unregistered_ms)
		return td_min_ms(core->entered_ms, core->since.unregistered_ms);
	return core->entered_ms;
}

int64_t td_core_work_left_ms(const struct td_core *core)
{
	return core->pace.work_left_ms;
}
