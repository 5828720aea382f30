#include "controller/queue/query_time.h"

#define USUAL_LATENCY_MS 500

void td_query_answered(struct td_query_time *time, int64_t sent_ms, int64_t now_ms)
{
	/* A response that was delayed on its way contains old data, and must not count as fresh. So
	 * the data is dated to the latest time at which a punctual response would have arrived.
	 *
	 * The previous response's latency counts as punctual. Otherwise the data of a server that
	 * is always slow would never be fresh. */
	int64_t latest_ms = sent_ms + USUAL_LATENCY_MS + time->latency_ms;

	time->sent_ms = sent_ms;
	time->observed_ms = now_ms < latest_ms ? now_ms : latest_ms;
	time->latency_ms = now_ms - sent_ms;
}
