/* Deadlines and backoff for code that has no timers of its own. That code reads the current time
 * from a struct td_clock, and records there when it must run again. Its caller fills in the time,
 * and arms one timer for the earliest deadline. Nothing here reads the system's clock. */
#ifndef TD_BASE_CLOCK_H
#define TD_BASE_CLOCK_H

#include <stdint.h>

/* A time far in the past, for an event that has never happened or a deadline that is already due.
 * Adding or subtracting a real time does not overflow. */
#define TD_NEVER_MS (INT64_MIN / 4)

struct td_clock {
	/* The current monotonic time. A time is monotonic unless its name contains "wall". */
	int64_t now_ms;
	int64_t wall_ms;
	/* When the code must run again, or INT64_MAX if nothing is scheduled. Code that waits
	 * for a deadline lowers this value to that deadline. */
	int64_t wake_ms;
};

static inline int64_t td_min_ms(int64_t a_ms, int64_t b_ms)
{
	return a_ms < b_ms ? a_ms : b_ms;
}

static inline int64_t td_max_ms(int64_t a_ms, int64_t b_ms)
{
	return a_ms > b_ms ? a_ms : b_ms;
}

/* True if the time at_ms has been reached. Otherwise lowers clock->wake_ms to at_ms. */
bool td_clock_reached_or_wake(struct td_clock *clock, int64_t at_ms);

/* The wait after this many failures: first_ms after the first, then doubled up to max_ms. */
int64_t td_backoff_ms(unsigned failures, int64_t first_ms, int64_t max_ms);

/* A "streak" records since when a condition has been true without interruption. The struct starts
 * zeroed. */
struct td_streak {
	bool is_running;
	int64_t since_ms;
};

void td_streak_update(struct td_streak *streak, bool is_true, int64_t now_ms);

/* True if the streak's condition has been true for span_ms without interruption. If it has been
 * true for less time, lowers clock->wake_ms to the end of span_ms. */
bool td_streak_lasts_or_wake(const struct td_streak *streak, int64_t span_ms,
			     struct td_clock *clock);

#endif
