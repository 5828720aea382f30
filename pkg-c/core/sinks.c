/* Implements sinks.h. */
#include "core/sinks.h"

#include "core/timing.h"

/* A checkpoint can advance by this much after its sink has stopped, because the captures and the
 * maintainer each pass it on once a second. */
#define LATE_ADVANCE_MS 3000
/* A read explains a lag only for this long, because TiKV can catch up before the sink does. */
#define EXPLANATION_MS (SINKS_WAIT_MS + STATUS_POLL_MS)

static bool is_lag_explained(const struct td_known_changefeed *changefeed)
{
	if (changefeed->listed.listed_ms - changefeed->resolved_read_ms >= EXPLANATION_MS)
		return false;
	/* Behind a slow clock, the resolved time seems ahead, and no hold is followed. */
	if (changefeed->resolved_lag_ms < 0)
		return true;
	return changefeed->hold.stage == TD_HOLD_NONE;
}

int64_t td_sink_lag_ms(struct td_changefeed_facts facts)
{
	const struct td_known_changefeed *changefeed = facts.changefeed;
	int64_t lag_ms = td_checkpoint_lag_ms(&changefeed->listed);

	return is_lag_explained(changefeed) ? lag_ms - changefeed->resolved_lag_ms : lag_ms;
}

/* Returns for how long a sink that flushes rarely has been between two flushes, or 0. */
static int64_t since_flush_ms(const struct td_checkpoint *listed)
{
	int64_t still_ms = td_checkpoint_still_ms(listed);
	bool awaits_flush = td_checkpoint_has_long_steps(listed) && still_ms <= listed->step_ms;

	return awaits_flush ? still_ms : 0;
}

bool td_sink_is_slow(struct td_changefeed_facts facts)
{
	const struct td_checkpoint *listed = &facts.changefeed->listed;
	bool may_be_held = facts.changefeed->hold.motion == TD_RESOLVED_STANDS_STILL;
	int64_t lag_ms = may_be_held ? td_checkpoint_lag_ms(listed) : td_sink_lag_ms(facts);

	return lag_ms - since_flush_ms(listed) >= TD_LAG_MS;
}

/* If TiKV lags or a clock is wrong, the checkpoint cannot be compared with the moment. An advance
 * since then shows as much, unless it only nears a resolved time that TiKV holds. */
bool td_sink_has_passed_moment(struct td_changefeed_facts facts)
{
	const struct td_known_changefeed *changefeed = facts.changefeed;
	int64_t checkpoint_wall_ms = changefeed->listed.value_wall_ms;
	bool is_clock_behind = facts.drain->is_clock_behind;
	bool follows_tikv = td_checkpoint_lag_ms(&changefeed->listed) > TD_LAG_MS &&
			    changefeed->hold.motion == TD_RESOLVED_ADVANCES;

	if (!is_clock_behind && checkpoint_wall_ms >= facts.drain->moment_wall_ms)
		return true;
	if ((!follows_tikv && !is_clock_behind) || !changefeed->at_moment_wall_ms)
		return false;
	return checkpoint_wall_ms - changefeed->at_moment_wall_ms >= LATE_ADVANCE_MS;
}
