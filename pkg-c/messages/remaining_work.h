/* Describes the work that remains in a drain without progress. The usual cause is a
 * sink that blocks without an error, because TiCDC closes a table only when its events are written.
 * This module does no I/O. */
#ifndef TD_MESSAGES_REMAINING_WORK_H
#define TD_MESSAGES_REMAINING_WORK_H

#include "messages/drain_status.h"
#include "messages/message.h"

struct td_remaining_work {
	/* Since when no work has left the capture, or 0 if the drain makes progress. */
	int64_t since_wall_ms;
	/* The changefeeds that have a maintainer or tables on the capture. */
	struct td_name_list left;
	/* Those of them whose checkpoint has been seen to stand still. */
	struct td_name_list still;
	/* Those in `still` for which the capture is executing a DDL. */
	struct td_name_list in_ddl;
	/* True if all work that is left is hopeless (core/lag.h). */
	bool is_all_hopeless;
	/* True if a checkpoint in `still` is older than the drain, perhaps only by its lag. */
	bool has_old_checkpoint;
	/* For how long a changefeed that is left, and had stopped replicating before the drain, has
	 * been seen to stand still. 0 if none is known. A healthy move also stops a checkpoint, but
	 * only after the drain has begun. */
	int64_t blocked_ms;
};

/* Writes sentences that say since when no work has left, and which changefeeds remain. */
void td_remaining_work_describe(const struct td_remaining_work *remaining,
				char into[TD_MESSAGE_MAX]);

#endif
