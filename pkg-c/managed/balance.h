/* Chooses the capture from which an empty capture takes its fair share of the work. This is used if
 * the sidecars schedule TiCDC's moves (TD_FAMILY_MANAGED). */
#ifndef TD_MANAGED_BALANCE_H
#define TD_MANAGED_BALANCE_H

#include "moves/planner.h"

/* Returns the busiest capture, from which work should move to `capture`, and sets ret_keep to the
 * amount of work that stays on the busiest capture. Returns NULL if the two loads differ by at most
 * 1 or at most 10%: each move briefly pauses a table, so a small gain is not worth it. */
const struct td_node *td_balance_pick_source(const struct td_node *nodes, size_t count,
					     const char *capture, uint32_t ret_keep[TD_WORK_COUNT]);

#endif
