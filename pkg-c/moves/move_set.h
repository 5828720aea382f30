/* A set of tables: those whose move TiCDC has accepted in one round of a hand-off. A round can take
 * several passes, and a table that is slow or has come back is listed again in the next pass.
 *
 * It grows by at most 200 tables in each pass of 2 s, and a hand-off takes at most a minute. */
#ifndef TD_MOVES_MOVE_SET_H
#define TD_MOVES_MOVE_SET_H

#include "coordinator/types.h"

/* Starts as {0}. */
struct td_move_set {
	void *root;
};

void td_move_set_add(struct td_move_set *set, const char *changefeed, struct td_table table);
bool td_move_set_has(const struct td_move_set *set, const char *changefeed, struct td_table table);

/* Leaves the set empty and usable. */
void td_move_set_done(struct td_move_set *set);

#endif
