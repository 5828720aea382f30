/* Decides whether the changefeeds have caught up after a pod was replaced. The new pod is not Ready
 * until then, so that a rollout does not stop the next pod during a backlog. It does no I/O.
 *
 * A changefeed has caught up when its checkpoint has passed the new pod's start, and its lag is
 * below the limit. A changefeed that was lagging even before the old pod terminated is ignored.
 *
 * Some changefeeds never get below the limit, because of a slow sink or a wrong clock. To detect
 * that, the code notes the time, and measures how long the checkpoint takes to reach it. This is
 * one "lap", and the next follows at once. While a changefeed catches up, each lap is shorter than
 * the last. When the laps stop getting shorter, the wait ends. */
#ifndef TD_DAEMON_REPLICATION_LAG_H
#define TD_DAEMON_REPLICATION_LAG_H

#include "ticdc/client.h"

struct td_replication_lag {
	/* When the previous pod of this name began to terminate. If there was no such pod recently,
	 * the start time of this pod is used instead. */
	int64_t predecessor_wall_ms;
	/* A changefeed with at most this lag counts as caught up. */
	int64_t lag_ms;
	/* When this pod started. */
	int64_t started_ms;
	/* When the pod stops waiting for the changefeeds, even if they have not caught up. */
	int64_t until_ms;
	/* When the current "lap" began. A lap measures how long the slowest changefeed needs to
	 * replicate its backlog: it ends when the checkpoint reaches lap_ms. */
	int64_t lap_ms;
	/* How long the slowest changefeed took to replicate its backlog in the previous measurement
	 * ("lap"), or INT64_MAX if there was none. */
	int64_t last_lap_ms;
};

/* True if the pod can stop waiting for the changefeeds to catch up. `changefeeds` and `err` are the
 * result of listing the running changefeeds. `text` receives a message about the lag or the error,
 * or "". */
bool td_replication_lag_wait_is_over(struct td_replication_lag *lag,
				     const struct td_changefeed *changefeeds, size_t count,
				     const struct td_error *err, int64_t now_ms, int64_t wall_ms,
				     char text[TD_TEXT_MAX]);

#endif
