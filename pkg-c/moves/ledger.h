/* A set of tables: those whose move TiCDC has accepted in one round of a hand-off. A round can take
 * several passes, and a table that is slow or has come back is listed again in the next pass.
 *
 * It grows by at most 200 tables in each pass of 2 s, and a hand-off takes at most a minute. */
#ifndef TD_MOVES_LEDGER_H
#define TD_MOVES_LEDGER_H

#include "coordinator/types.h"

/* Starts as {0}. */
struct td_ledger {
	void *root;
};

void td_ledger_add(struct td_ledger *ledger, const char *changefeed, struct td_table table);
bool td_ledger_has(const struct td_ledger *ledger, const char *changefeed, struct td_table table);

/* Leaves the ledger empty and usable. */
void td_ledger_done(struct td_ledger *ledger);

#endif
