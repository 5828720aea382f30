/* Chooses the tables of one changefeed that rebalance.h moves. It aims at what TiCDC's own
 * balancer would do (pkg/scheduler/balance.go), so that this balancer later finds nothing to move.
 * This module does no I/O. */
#ifndef TD_MOVES_REBALANCE_PLAN_H
#define TD_MOVES_REBALANCE_PLAN_H

#include "base/buf.h"
#include "ticdc/client.h"

/* The place of the new capture among all captures that take work. */
struct td_rebalance_place {
	size_t index;
	size_t captures;
};

/* Appends the chosen tables to `into`, an array of struct td_table, up to its limit. `list` must be
 * about the new capture. That capture gets the average, rounded down, and each table comes from the
 * capture that has the most. Split tables do not count, and redo dispatchers count apart. */
void td_rebalance_choose_tables(const struct td_table_list *list, struct td_rebalance_place place,
				struct td_buf *into);

#endif
