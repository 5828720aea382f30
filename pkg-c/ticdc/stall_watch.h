/* Follows each changefeed's tables on a capture that is being drained, to tell whether only stalled
 * work is left there. Such work cannot move, and the capture's restart may cure it.
 *
 * A changefeed is stalled if its checkpoint has been seen to stand still for TD_STALLED_MS, is over
 * a minute old, and has not been seen to advance within that minute. The drain itself can cause
 * that: a table that has left holds the checkpoint back until its scan ends. So once tables have
 * left, the checkpoint of the capture's own tables must be old and stand still, too.
 *
 * What cannot be read is never stalled. This module does no I/O. */
#ifndef TD_TICDC_STALL_WATCH_H
#define TD_TICDC_STALL_WATCH_H

#include "ticdc/checkpoints.h"

/* The struct starts zeroed. Only stall_watch.c uses its members. */
struct td_stall_watch {
	/* The capture, and when its metrics were last read. */
	char capture[TD_ID_MAX];
	int64_t read_ms;
	/* An entry for each changefeed with tables in that read, in the same order. */
	struct td_watched_tables *at;
	size_t count;
	/* Since when each read has shown a DDL of a remaining changefeed, or 0. */
	int64_t ddl_since_ms;
	/* When a read last showed a DDL that had lasted long enough to explain a stall, or 0. */
	int64_t long_ddl_ms;
};

void td_stall_watch_done(struct td_stall_watch *watch);

/* Records a read of the capture's metrics. Returns true if the capture holds work, all of that work
 * is stalled, and the capture executes no DDL of it. `checkpoints` is NULL if they are unknown. */
bool td_stall_watch_observe(struct td_stall_watch *watch, const struct td_capture_load *load,
			    const struct td_checkpoints *checkpoints, int64_t now_ms);

/* True if the last read showed a DDL that has lasted long enough to explain a stall. */
bool td_stall_watch_sees_long_ddl(const struct td_stall_watch *watch);

#endif
