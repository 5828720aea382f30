/* The age of the data in a response. */
#ifndef TD_CONTROLLER_QUERY_TIME_H
#define TD_CONTROLLER_QUERY_TIME_H

#include <stdint.h>

/* When a periodic request was last sent and answered. The struct starts zeroed. */
struct td_query_time {
	int64_t sent_ms;
	/* The response's age is counted from this time. It is the arrival time, but at most 0.5 s
	 * plus the previous response's latency after sent_ms. */
	int64_t observed_ms;
	int64_t latency_ms;
};

/* Records the arrival of a response. For a very late response, observed_ms is set earlier than
 * now_ms: the data may have sat in the socket while the controller was frozen. */
void td_query_answered(struct td_query_time *time, int64_t sent_ms, int64_t now_ms);

#endif
