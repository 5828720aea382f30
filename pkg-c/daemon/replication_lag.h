/* Decides whether replication runs again as it did before the pod's predecessor terminated. A
 * rollout waits for that, so that it does not stop the next pod during a backlog. Pure.
 *
 * A changefeed whose checkpoint is older than the predecessor's termination was already behind, and
 * does not count. The others must have replicated everything up to this pod's start, and have less
 * lag than the limit.
 *
 * Some changefeeds never get that close, because of a slow sink or a wrong clock. They are waited
 * for in laps: a lap ends when everything up to its start is replicated. While a changefeed catches
 * up, each lap is shorter. When a lap is not, the lag is steady, and the wait ends. */
#ifndef TD_DAEMON_REPLICATION_LAG_H
#define TD_DAEMON_REPLICATION_LAG_H

#include "ticdc/client.h"

struct td_replication_lag {
	/* When the predecessor began to terminate. */
	int64_t predecessor_wall_ms;
	/* A changefeed with at most this lag counts as caught up. */
	int64_t lag_ms;
	/* When this pod started. */
	int64_t started_ms;
	/* When the wait ends in any case. */
	int64_t until_ms;
	/* When the current lap began. The first lap begins with this pod. */
	int64_t lap_ms;
	/* How long the previous lap took, or INT64_MAX if there was none. */
	int64_t last_lap_ms;
};

/* Judges one list of the changefeeds that should run, and returns true if the wait is over. text is
 * set to what is behind or why that is not known, or to "". now_ms and wall_ms are the same
 * moment. */
bool td_replication_lag_wait_is_over(struct td_replication_lag *lag,
				     const struct td_changefeed *changefeeds, size_t count,
				     const struct td_error *err, int64_t now_ms, int64_t wall_ms,
				     char text[TD_TEXT_MAX]);

#endif
