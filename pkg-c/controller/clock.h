/* Time for code without I/O. Such code reads the current time from a struct td_clock, and records
 * there when it must run again. An idle controller sleeps until then.
 *
 * This file also defines the two things that invalidate a cached result: its age, and its key,
 * which is a hash of its inputs. */
#ifndef TD_CONTROLLER_CLOCK_H
#define TD_CONTROLLER_CLOCK_H

#include <stdbool.h>
#include <stdint.h>

/* A time before all real times, with enough room for additions and subtractions. */
#define TD_NEVER_MS (INT64_MIN / 4)

struct td_clock {
	/* Monotonic, like every time in the controller without "wall" in its name. */
	int64_t now_ms;
	int64_t wall_ms;
	/* The earliest future deadline that was tested. INT64_MAX: none. */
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

/* The timing of a repeated request's last response. Starts zeroed. */
struct td_query_time {
	int64_t sent_ms;
	/* The age of the response is counted from this time. */
	int64_t observed_ms;
	int64_t latency_ms;
};

/* Records the response to a request that was sent at sent_ms. Its age counts from its arrival.
 * An unusually late response counts as older, because this process may have been frozen. */
void td_query_answered(struct td_query_time *time, int64_t sent_ms, int64_t now_ms);

/* Combines the values that a result depends on into one key. Start with any key. */
uint64_t td_key_add(uint64_t key, uint64_t value);
uint64_t td_key_add_text(uint64_t key, const char *text);

#endif
