/* The balance scheduler evens the load: it chooses the capture that gives some of its work to an
 * empty capture. It does no I/O. */
#ifndef TD_MANAGED_BALANCE_SCHEDULER_H
#define TD_MANAGED_BALANCE_SCHEDULER_H

#include "moves/node_manager.h"

/* Returns the busiest capture, which should give work to `capture`. ret_keep receives the amount of
 * work that the busiest capture keeps.
 *
 * Returns NULL if the two loads differ by at most 1 or at most 10%. Such a small gain is not worth
 * the pause that a move causes. */
const struct td_node *td_balance_scheduler_pick_source(const struct td_node *nodes, size_t count,
						       const char *capture,
						       uint32_t ret_keep[TD_WORK_COUNT]);

#endif
