/* Rebalances a managed cluster: chooses the capture from which an empty capture takes its fair
 * share of the work. */
#ifndef TD_MANAGED_BALANCE_H
#define TD_MANAGED_BALANCE_H

#include "moves/planner.h"

/* Returns the node to take work from so that capture gets its share, and in ret_keep what that node
 * keeps. Returns NULL if the loads differ by at most a tenth, because each move briefly pauses a
 * table. */
const struct td_node *td_balance_pick_source(const struct td_node *nodes, size_t count,
					     const char *capture, uint32_t ret_keep[TD_WORK_COUNT]);

#endif
