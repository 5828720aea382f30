/* Does replication run again as it did before my pod's predecessor left? A rollout waits for that,
 * so that it does not stop the next pod into a backlog. Pure: lists of changefeeds and times go in.
 * Checkpoints only go forward, so nothing needs to be remembered of the time before:
 *
 * - A changefeed whose checkpoint is older than the predecessor's leaving was behind already, and
 * delays nobody. Nor does one that is not normal: its sink may be down for days.
 * - The others must have replicated all that was there when my pod started, and be less than the
 * limit behind.
 * - Some never come that close: a slow sink, or a clock that is not TiDB's. They are waited for in
 * laps, each until all that was there at its begin is replicated. Who catches up needs less time
 * for each; when a lap is no shorter than the last one, that is how it always is. */
#ifndef TD_DAEMON_REPLICATION_LAG_H
#define TD_DAEMON_REPLICATION_LAG_H

#include "ticdc/client.h"

struct td_replication_lag {
	int64_t left_wall_ms; /* when the predecessor began to leave */
	int64_t lag_ms;	      /* so far behind is not behind */
	int64_t started_ms;   /* my pod */
	int64_t until_ms;     /* no longer than that */
	int64_t lap_ms;	      /* when this lap began: the first one with my pod */
	int64_t last_lap_ms;  /* how long the one before took; INT64_MAX: there was none */
};

/* One look at the changefeeds that should run. text: who is behind, or why that is not known; "":
 * nobody. True: the wait is over, whatever text says. now_ms is monotonic, wall_ms the same moment.
 */
bool td_replication_lag_wait_is_over(struct td_replication_lag *catch_up,
				     const struct td_changefeed *changefeeds, size_t count,
				     const struct td_error *err, int64_t now_ms, int64_t wall_ms,
				     char text[TD_TEXT_MAX]);

#endif
