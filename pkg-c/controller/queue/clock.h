/* Time for the controller's decision code, which has no timers of its own. That code reads the
 * current time from a struct td_clock, and records there when it must run again. An idle controller
 * sleeps until then.
 *
 * This file also has helpers for cached responses: one computes a response's age, and others hash
 * the inputs of its request. */
#ifndef TD_CONTROLLER_CLOCK_H
#define TD_CONTROLLER_CLOCK_H

#include <stdbool.h>
#include <stdint.h>

/* A time far in the past, for an event that has never happened or a deadline that is already due.
 * Adding or subtracting a real time does not overflow. */
#define TD_NEVER_MS (INT64_MIN / 4)

struct td_clock {
	/* The current monotonic time. Every time in the controller is monotonic unless its name
	 * contains "wall". */
	int64_t now_ms;
	int64_t wall_ms;
	/* When the next reconcile must run, or INT64_MAX if nothing is scheduled. Code that waits
	 * for a deadline lowers this value to that deadline. */
	int64_t wake_ms;
};

/* True if the time at_ms has been reached. Otherwise schedules a reconcile for at_ms at the latest,
 * by lowering clock->wake_ms. */
bool td_clock_reached_or_wake(struct td_clock *clock, int64_t at_ms);

/* The wait after this many failures: first_ms after the first, then doubled up to max_ms. */
int64_t td_backoff_ms(unsigned failures, int64_t first_ms, int64_t max_ms);

/* A "streak" records since when a condition has been true without interruption. The struct starts
 * zeroed. */
struct td_streak {
	bool is_running;
	int64_t since_ms;
};

void td_streak_update(struct td_streak *streak, bool holds, int64_t now_ms);

/* True if the streak's condition has been true for span_ms without interruption. If it has been
 * true for less time, schedules a reconcile for the end of span_ms. */
bool td_streak_lasts_or_wake(const struct td_streak *streak, int64_t span_ms,
			     struct td_clock *clock);

/* When a periodic request was last sent and answered. The struct starts zeroed. */
struct td_query_time {
	int64_t sent_ms;
	/* The response's age is counted from this time. It is the arrival time, but at most 3 s
	 * plus the previous response's latency after sent_ms. */
	int64_t observed_ms;
	int64_t latency_ms;
};

/* Records the arrival of a response. For a very late response, observed_ms is set earlier than
 * now_ms: the data may have sat in the socket while the controller was frozen. */
void td_query_answered(struct td_query_time *time, int64_t sent_ms, int64_t now_ms);

/* Mixes a value into the hash `key`, and returns the new hash. A new hash can start from any
 * number. The controller uses these hashes to detect that the inputs of a cached result have
 * changed. */
uint64_t td_key_add(uint64_t key, uint64_t value);
uint64_t td_key_add_text(uint64_t key, const char *text);

#endif
