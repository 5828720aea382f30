/* Helpers for deadlines, backoff, the age of responses, and hashing. None of them does I/O. */
#include "controller/queue/clock.h"

#include <string.h>

#define USUAL_LATENCY_MS 3000

bool td_clock_reached_or_wake(struct td_clock *clock, int64_t at_ms)
{
	if (clock->now_ms >= at_ms)
		return true;
	if (at_ms < clock->wake_ms)
		clock->wake_ms = at_ms;
	return false;
}

int64_t td_backoff_ms(unsigned failures, int64_t first_ms, int64_t max_ms)
{
	int64_t wait_ms = first_ms;

	for (unsigned i = 1; i < failures && wait_ms < max_ms; i++)
		wait_ms *= 2;
	return wait_ms < max_ms ? wait_ms : max_ms;
}

void td_streak_update(struct td_streak *streak, bool holds, int64_t now_ms)
{
	if (holds && !streak->is_running)
		streak->since_ms = now_ms;
	streak->is_running = holds;
}

bool td_streak_lasts_or_wake(const struct td_streak *streak, int64_t span_ms,
			     struct td_clock *clock)
{
	return streak->is_running && td_clock_reached_or_wake(clock, streak->since_ms + span_ms);
}

void td_query_answered(struct td_query_time *time, int64_t sent_ms, int64_t now_ms)
{
	/* A response that was delayed on its way holds old data, and must not count as fresh. So
	 * the data is dated to the latest time at which a punctual response would have arrived.
	 *
	 * The previous response's latency counts as punctual. Otherwise the data of a server that
	 * is always slow would never be fresh. */
	int64_t latest_ms = sent_ms + USUAL_LATENCY_MS + time->latency_ms;

	time->sent_ms = sent_ms;
	time->observed_ms = now_ms < latest_ms ? now_ms : latest_ms;
	time->latency_ms = now_ms - sent_ms;
}

uint64_t td_key_add(uint64_t key, uint64_t value)
{
	key = (key ^ value) * UINT64_C(0x9e3779b97f4a7c15) + 1;
	return key ^ (key >> 32);
}

uint64_t td_key_add_text(uint64_t key, const char *text)
{
	size_t len = strlen(text);
	uint64_t word;

	for (; len >= sizeof(word); text += sizeof(word), len -= sizeof(word)) {
		memcpy(&word, text, sizeof(word));
		key = td_key_add(key, word);
	}
	word = 0;
	memcpy(&word, text, len);
	return td_key_add(key, word);
}
