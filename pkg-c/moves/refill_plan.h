/* Chooses the tables of one changefeed that a refill (refill.h) moves. It aims at what TiCDC's own
 * balancer would do (pkg/scheduler/balance.go), so that this balancer later finds nothing to move.
 * This module does no I/O. */
#ifndef TD_MOVES_REFILL_PLAN_H
#define TD_MOVES_REFILL_PLAN_H

#include "base/buf.h"
#include "ticdc/client.h"

/* The place of the refilled capture among all captures that take work. */
struct td_refill_place {
	size_t index;
	size_t captures;
};

/* Appends the chosen tables to `into`, an array of struct td_table. `list` must be about the
 * refilled capture. That capture gets the average, rounded down, and each table comes from the
 * capture that has the most. Split tables do not count, and redo dispatchers count apart. */
void td_refill_choose_tables(const struct td_table_list *list, struct td_refill_place place,
			     struct td_buf *into);

#endif
