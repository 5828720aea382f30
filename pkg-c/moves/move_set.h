/* A set of tables, which keeps the sidecar from requesting the same move twice. It stays small
 * because the rate of move requests is limited. */
#ifndef TD_MOVES_MOVE_SET_H
#define TD_MOVES_MOVE_SET_H

#include "core/types.h"

/* Initialize the set with {0}. */
struct td_move_set {
	void *root;
};

void td_move_set_add(struct td_move_set *set, const char *changefeed, struct td_table table);
void td_move_set_remove(struct td_move_set *set, const char *changefeed, struct td_table table);
bool td_move_set_has(const struct td_move_set *set, const char *changefeed, struct td_table table);

/* Frees the set's entries. The set is then empty, and can be used again. */
void td_move_set_done(struct td_move_set *set);

#endif
