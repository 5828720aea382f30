/* Decides whether replication has recovered since this pod's predecessor (the earlier pod of the
 * same name) terminated. A rollout waits for that, so that it does not stop the next pod during a
 * backlog. It does no I/O.
 *
 * A changefeed whose checkpoint is older than the predecessor's termination was already behind, and
 * does not count. The others must have replicated everything up to this pod's start, and have less
 * lag than the limit.
 *
 * Some changefeeds never get that close, because of a slow sink or a wrong clock. For these the
 * wait is measured in "laps". A lap ends when all changes from before its start are replicated, and
 * then the next lap starts. While a changefeed catches up, each lap is shorter than the last. When
 * the laps stop getting shorter, the lag is steady, and the wait ends. */
#ifndef TD_DAEMON_REPLICATION_LAG_H
#define TD_DAEMON_REPLICATION_LAG_H

#include "ticdc/client.h"

struct td_replication_lag {
	/* When the earlier pod of the same name began to terminate. If there was no recent pod of
	 * that name, this is when this pod started. */
	int64_t predecessor_wall_ms;
	/* A changefeed with at most this lag counts as caught up. */
	int64_t lag_ms;
	/* When this pod started. */
	int64_t started_ms;
	/* When the wait ends in any case. */
	int64_t until_ms;
	/* When the current lap began. A lap lasts until all changes from before its start are
	 * replicated. The first lap begins when this pod starts. */
	int64_t lap_ms;
	/* How long the previous lap took, or INT64_MAX if there was none. */
	int64_t last_lap_ms;
};

/* True if the pod need not wait for replication any longer, judging by this list of the changefeeds
 * that should run. text is set to a message that says what is behind, or why the list failed, or to
 * "". now_ms (monotonic clock) and wall_ms are the same moment. */
bool td_replication_lag_wait_is_over(struct td_replication_lag *lag,
				     const struct td_changefeed *changefeeds, size_t count,
				     const struct td_error *err, int64_t now_ms, int64_t wall_ms,
				     char text[TD_TEXT_MAX]);

#endif
