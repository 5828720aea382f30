/* Spreads the tables of one changefeed as TiCDC's own drain does: each goes to the capture that has
 * the fewest of that changefeed. Redo dispatchers are counted apart from ordinary dispatchers. This
 * module does no I/O. */
#ifndef TD_MOVES_SHARES_H
#define TD_MOVES_SHARES_H

#include "moves/node_manager.h"
#include "ticdc/client.h"

/* How many of the changefeed's tables each capture has, or is about to get. Initialize with {0}. */
struct td_shares {
	struct td_table_share *at;
	size_t count;
};

void td_shares_add(struct td_shares *shares, const char *capture, int mode, uint32_t count);

/* Chooses the destination of a table in this mode, and adds the table to its share. Returns NULL
 * if there is no destination. */
struct td_node *td_shares_assign(struct td_shares *shares, int mode,
				 struct td_schedulable *destinations);

void td_shares_done(struct td_shares *shares);

#endif
