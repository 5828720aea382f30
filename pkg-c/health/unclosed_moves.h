/* Tells from the metrics of all captures whether a move cannot close.
 *
 * A moving table closes when the sink has written its rows, and TiCDC shows no stage of a move. But
 * beside a sink that hangs, the resolved time runs away from the checkpoint of a capture. A slow
 * scan and a hold of TiKV stop both, and a table that is between two pods is in no capture's
 * checkpoint. So a move counts as unclosed if it stays unfinished while that distance grows. */
#ifndef TD_HEALTH_UNCLOSED_MOVES_H
#define TD_HEALTH_UNCLOSED_MOVES_H

#include "core/changefeed.h"

/* What one inventory says of a changefeed. Each time is 0 if no capture has shown it. */
struct td_move_reading {
	int64_t began_ms;
	int64_t resolved_wall_ms;
	/* The lowest of the captures' checkpoints. */
	int64_t tables_wall_ms;
	/* The counts of its maintainer, on whichever capture that runs. */
	uint32_t begun;
	uint32_t unfinished;
};

void td_unclosed_moves_observe(struct td_unclosed_moves *moves,
			       const struct td_move_reading *reading);

#endif
