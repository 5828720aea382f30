/* Rebalances a TiCDC of the managed family, in which the sidecars schedule the moves. Chooses the
 * capture from which an empty capture takes its fair share of the work. */
#ifndef TD_MANAGED_BALANCE_H
#define TD_MANAGED_BALANCE_H

#include "moves/planner.h"

/* Returns the node from which work should move to `capture`, and in ret_keep how much work that
 * node keeps. Returns NULL if the loads differ by at most 1 or by at most a tenth: each move
 * briefly pauses a table, so a small difference is not worth it. */
const struct td_node *td_balance_pick_source(const struct td_node *nodes, size_t count,
					     const char *capture, uint32_t ret_keep[TD_WORK_COUNT]);

#endif
