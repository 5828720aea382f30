/* The balance scheduler: how work is spread over the captures of a managed cluster, and what one
 * that is empty should get. */
#ifndef TD_MANAGED_BALANCE_H
#define TD_MANAGED_BALANCE_H

#include "moves/planner.h"

/* Which capture to take work from so that mine gets its share, and what that one keeps. NULL: the
 * load is even. A move is a short pause in a table's replication, so a tenth more or less is even
 * enough. */
const struct td_node *td_balance_pick_source(const struct td_node *nodes, size_t count,
					     const char *capture, uint32_t ret_keep[TD_WORK_COUNT]);

#endif
