/* Adds up what a capture's metrics say of each maintainer's "operators", which are TiCDC's tasks
 * that add, move or split a table. */
#ifndef TD_HEALTH_OPERATORS_H
#define TD_HEALTH_OPERATORS_H

#include "core/types.h"

struct td_operators {
	/* One sum for each changefeed, sorted by name. */
	struct td_operator_counts *at;
	size_t count;
};

void td_operators_init(struct td_operators *operators, const struct td_capture_load *load);
void td_operators_done(struct td_operators *operators);

/* Returns the sums of a changefeed ("keyspace/name"), which are all 0 if it has no metrics. */
const struct td_operator_counts *td_operators_of(const struct td_operators *operators,
						 const char *changefeed);

#endif
