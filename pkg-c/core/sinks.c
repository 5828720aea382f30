/* Implements sinks.h. */
#include "core/sinks.h"

#include "base/clock.h"
#include "core/timing.h"

/* A checkpoint can advance by this much after its sink has stopped, because the captures and the
 * maintainer each pass it on once a second. */
static constexpr int64_t LATE_ADVANCE_MS = 3000;
/* A read explains a lag only for this long, because TiKV can catch up before the sink does. */
static constexpr int64_t EXPLANATION_MS = SINKS_WAIT_MS + STATUS_POLL_MS;
/* Storage sinks often flush once a minute. */
static constexpr int64_t FLUSH_MAX_MS = TD_STALL_MS - TD_LAG_MS;

static bool has_recent_resolved_time(const struct td_known_changefeed *changefeed)
{
	return changefeed->listed.listed_ms - changefeed->resolved_read_ms < EXPLANATION_MS;
}

/* Returns the part of the lag that TiKV or a clock explains. */
static int64_t explained_lag_ms(const struct td_known_changefeed *changefeed)
{
	if (!has_recent_resolved_time(changefeed))
		return 0;
	/* Behind a slow clock, the resolved time seems ahead, and no hold is followed. */
	if (changefeed->resolved_lag_ms < 0)
		return changefeed->resolved_lag_ms;
	return changefeed->hold.stage == TD_HOLD_NONE ? changefeed->resolved_lag_ms : 0;
}

int64_t td_sink_lag_ms(struct td_changefeed_facts facts)
{
	return td_checkpoint_lag_ms(&facts.changefeed->listed) - explained_lag_ms(facts.changefeed);
}

/* Returns for how long a sink that flushes rarely has been between two flushes, or 0. */
static int64_t since_flush_ms(const struct td_checkpoint *checkpoint)
{
	int64_t still_ms = td_checkpoint_still_ms(checkpoint);
	bool awaits_flush =
		td_checkpoint_has_long_steps(checkpoint) && still_ms <= checkpoint->step_ms;

	return awaits_flush ? still_ms : 0;
}

/* Returns the longest time since a flush that the lists do not rule out. */
static int64_t longest_since_flush_ms(const struct td_checkpoint *checkpoint)
{
	int64_t earliest_ms = checkpoint->listed_ms - FLUSH_MAX_MS;

	return checkpoint->listed_ms - td_max_ms(checkpoint->advanced_after_ms, earliest_ms);
}

/* True until the reads have shown whether the resolved time advances, or that TiCDC has none. */
static bool may_yet_be_explained(const struct td_known_changefeed *changefeed)
{
	const struct td_tikv_hold *hold = &changefeed->hold;

	if (hold->stage == TD_HOLD_UNKNOWN)
		return true;
	if (hold->stage == TD_HOLD_LASTS && hold->motion == TD_RESOLVED_UNKNOWN)
		return true;
	return !hold->is_presumed && !has_recent_resolved_time(changefeed);
}

/* True if moves have taken the evidence of the tables here away: they have left, or stand still.
 * A maintainer that has accepted the sidecar's moves is believed until a table may hang. One whose
 * tables have advanced since it was last listed is believed for as long as it has any moves. */
static bool moves_although_stopped(const struct td_known_changefeed *changefeed)
{
	bool may_hang =
		changefeed->has_own_checkpoint && td_checkpoint_may_be_still(&changefeed->own);
	bool has_run = changefeed->own.advanced_after_ms > changefeed->listed.listed_ms;

	if (changefeed->is_chosen_for_pause)
		return false;
	return (changefeed->first.has_begun && !may_hang) || (changefeed->has_moves && has_run);
}

/* A pause that meets an election stops nothing, but TiCDC lists the changefeed as stopped. A
 * maintainer also stays while it closes, for long beside a hung sink, so only tables that advance
 * show that it runs. The pauser checks its own pauses. */
static bool runs_although_stopped(const struct td_known_changefeed *changefeed)
{
	const struct td_checkpoint *own = &changefeed->own;

	if (!changefeed->has_maintainer_here && !changefeed->has_any_maintainer)
		return false;
	if (!changefeed->has_own_checkpoint || changefeed->is_chosen_for_pause)
		return false;
	return !td_checkpoint_may_be_still(own) && td_checkpoint_still_ms(own) < LATE_ADVANCE_MS;
}

static enum td_sink_verdict judge_checkpoint(const struct td_known_changefeed *changefeed,
					     const struct td_checkpoint *checkpoint)
{
	bool may_be_held = changefeed->hold.motion == TD_RESOLVED_STANDS_STILL;
	int64_t explained_ms = may_be_held ? 0 : explained_lag_ms(changefeed);
	int64_t lag_ms = td_checkpoint_lag_ms(checkpoint) - explained_ms;

	/* Until the resolved time is read, only the other changefeeds reveal a slow clock. */
	if (!has_recent_resolved_time(changefeed))
		lag_ms += changefeed->clock_behind_ms;
	if (lag_ms - since_flush_ms(checkpoint) < TD_LAG_MS)
		return TD_SINK_KEEPS_UP;
	if (may_yet_be_explained(changefeed))
		return TD_SINK_MAY_BE_BEHIND;
	if (lag_ms - longest_since_flush_ms(checkpoint) < TD_LAG_MS)
		return TD_SINK_MAY_BE_BEHIND;
	return TD_SINK_BEHIND;
}

enum td_sink_verdict td_sink_judge(const struct td_known_changefeed *changefeed)
{
	if (changefeed->is_stopped && runs_although_stopped(changefeed))
		return judge_checkpoint(changefeed, &changefeed->own);
	if (changefeed->is_stopped)
		return moves_although_stopped(changefeed) ? TD_SINK_UNKNOWN : TD_SINK_STOPPED;
	if (!changefeed->is_listed)
		return TD_SINK_UNKNOWN;
	return judge_checkpoint(changefeed, &changefeed->listed);
}

int64_t td_sink_reached_wall_ms(const struct td_known_changefeed *changefeed)
{
	return td_max_ms(changefeed->listed.value_wall_ms, changefeed->maintainer_wall_ms);
}

/* If TiKV lags or a clock is wrong, the checkpoint cannot be compared with the moment. An advance
 * since then shows as much, unless it only nears a resolved time that TiKV holds. */
bool td_sink_has_passed_moment(struct td_changefeed_facts facts)
{
	const struct td_known_changefeed *changefeed = facts.changefeed;
	int64_t checkpoint_wall_ms =
		(changefeed->is_stopped ? changefeed->own : changefeed->listed).value_wall_ms;
	int64_t reached_wall_ms =
		changefeed->is_stopped ? checkpoint_wall_ms : td_sink_reached_wall_ms(changefeed);
	bool is_clock_behind = facts.drain->is_clock_behind;
	bool follows_tikv = td_checkpoint_lag_ms(&changefeed->listed) > TD_LAG_MS &&
			    changefeed->hold.motion == TD_RESOLVED_ADVANCES;

	if (!is_clock_behind && reached_wall_ms >= facts.drain->moment_wall_ms)
		return true;
	if ((!follows_tikv && !is_clock_behind) || !changefeed->at_moment_wall_ms)
		return false;
	return checkpoint_wall_ms - changefeed->at_moment_wall_ms >= LATE_ADVANCE_MS;
}
