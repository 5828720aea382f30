/* The time as an argument. Pure code gets the present from a struct td_clock, and leaves in it when
 * its result will change without any event. So an idle controller sleeps until then.
 *
 * A remembered result ends in two ways: it gets old, or its key changes. Both are defined here. */
#ifndef TD_CONTROLLER_CLOCK_H
#define TD_CONTROLLER_CLOCK_H

#include <stdbool.h>
#include <stdint.h>

/* A time before all others. Any duration can be added to it, and it from any time. */
#define TD_NEVER_MS (INT64_MIN / 4)

struct td_clock {
	/* Monotonic. All times of the controller are on this clock, unless their name has "wall".
	 */
	int64_t now_ms;
	int64_t wall_ms;
	/* The earliest time that was asked about and has not come. INT64_MAX: none. */
	int64_t wake_ms;
};

/* True if at_ms has come. Otherwise lowers wake_ms to it. */
bool td_clock_reached_or_wake(struct td_clock *clock, int64_t at_ms);

/* The wait after this many failures: first_ms after the first, then doubled up to max_ms. */
int64_t td_backoff_ms(unsigned failures, int64_t first_ms, int64_t max_ms);

/* Since when something has held without interruption. Starts zeroed. */
struct td_streak {
	bool is_running;
	int64_t since_ms;
};

void td_streak_update(struct td_streak *streak, bool holds, int64_t now_ms);

/* True if the streak has run for span_ms. If it runs and has not, lowers the clock's wake_ms. */
bool td_streak_lasts_or_wake(const struct td_streak *streak, int64_t span_ms,
			     struct td_clock *clock);

/* When a repeated query has last seen the truth. Starts zeroed. */
struct td_query_time {
	int64_t sent_ms;
	/* The time that the last response counts as describing. */
	int64_t observed_ms;
	int64_t latency_ms;
};

/* Records a response to the query that was sent at sent_ms. A response counts as new when it
 * arrives, unless it is unusually late: it may have been on its way, or this process frozen, all
 * that time. */
void td_query_answered(struct td_query_time *time, int64_t sent_ms, int64_t now_ms);

/* Combines the values that a result depends on into one key. Start with any key. */
uint64_t td_key_add(uint64_t key, uint64_t value);
uint64_t td_key_add_text(uint64_t key, const char *text);

#endif
