/* The set of tables that the sidecar has already asked TiCDC to move. If TiCDC cannot drain, the
 * sidecar moves all tables itself, in rounds. The set keeps it from moving a table twice in one
 * round.
 *
 * The set stays small: it grows by at most 200 tables every 2 s, for at most a minute. */
#ifndef TD_MOVES_MOVE_SET_H
#define TD_MOVES_MOVE_SET_H

#include "coordinator/types.h"

/* Initialize the set with {0}. */
struct td_move_set {
	void *root;
};

void td_move_set_add(struct td_move_set *set, const char *changefeed, struct td_table table);
bool td_move_set_has(const struct td_move_set *set, const char *changefeed, struct td_table table);

/* Frees the set's entries. The set is then empty, and can be used again. */
void td_move_set_done(struct td_move_set *set);

#endif
