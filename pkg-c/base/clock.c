#include "base/clock.h"

bool td_clock_reached_or_wake(struct td_clock *clock, int64_t at_ms)
{
	if (clock->now_ms >= at_ms)
		return true;
	clock->wake_ms = td_min_ms(clock->wake_ms, at_ms);
	return false;
}

int64_t td_backoff_ms(unsigned failures, int64_t first_ms, int64_t max_ms)
{
	int64_t wait_ms = first_ms;

	for (unsigned i = 1; i < failures && wait_ms < max_ms; i++)
		wait_ms *= 2;
	return td_min_ms(wait_ms, max_ms);
}

void td_streak_update(struct td_streak *streak, bool is_true, int64_t now_ms)
{
	if (is_true && !streak->is_running)
		streak->since_ms = now_ms;
	streak->is_running = is_true;
}

bool td_streak_lasts_or_wake(const struct td_streak *streak, int64_t span_ms,
			     struct td_clock *clock)
{
	return streak->is_running && td_clock_reached_or_wake(clock, streak->since_ms + span_ms);
}
