/* The set of tables whose move TiCDC has accepted in one round of a hand-off (struct td_hand_off in
 * coordinator/core.h). A round can list the tables several times. The set keeps a table that moves
 * slowly, or has come back, from being moved twice in that round.
 *
 * The set stays small: it grows by at most 200 tables every 2 s, and a hand-off takes at most a
 * minute. */
#ifndef TD_MOVES_MOVE_SET_H
#define TD_MOVES_MOVE_SET_H

#include "coordinator/types.h"

/* Initialize the set with {0}. */
struct td_move_set {
	void *root;
};

void td_move_set_add(struct td_move_set *set, const char *changefeed, struct td_table table);
bool td_move_set_has(const struct td_move_set *set, const char *changefeed, struct td_table table);

/* Leaves the set empty and usable. */
void td_move_set_done(struct td_move_set *set);

#endif
