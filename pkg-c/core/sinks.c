/* Implements sinks.h. */
#include "core/sinks.h"

/* A checkpoint can advance by this much after its sink has stopped, because the captures and the
 * maintainer each pass it on once a second. */
#define LATE_ADVANCE_MS 3000

int64_t td_sink_lag_ms(struct td_changefeed_facts facts)
{
	const struct td_known_changefeed *changefeed = facts.changefeed;
	enum td_hold_stage stage = changefeed->hold.stage;
	/* If this node's clock is behind, no hold is followed, and the resolved time seems ahead.
	 */
	bool is_explained = stage == TD_HOLD_NONE || changefeed->resolved_lag_ms < 0;
	int64_t lag_ms = td_checkpoint_lag_ms(&changefeed->listed);

	return is_explained ? lag_ms - changefeed->resolved_lag_ms : lag_ms;
}

/* If TiKV lags or a clock is wrong, the checkpoint cannot be compared with the moment. An advance
 * since then shows as much. */
bool td_sink_has_passed_moment(struct td_changefeed_facts facts)
{
	const struct td_known_changefeed *changefeed = facts.changefeed;
	int64_t checkpoint_wall_ms = changefeed->listed.value_wall_ms;
	bool lags = td_checkpoint_lag_ms(&changefeed->listed) > TD_LAG_MS;

	if (!facts.drain->is_clock_behind && checkpoint_wall_ms >= facts.drain->moment_wall_ms)
		return true;
	if ((!lags && !facts.drain->is_clock_behind) || !changefeed->at_moment_wall_ms)
		return false;
	return checkpoint_wall_ms - changefeed->at_moment_wall_ms >= LATE_ADVANCE_MS;
}
