/* The set's storage: a search tree with one string key for each table. */
#include "moves/move_set.h"

#include "base/memory.h"

#include <inttypes.h>
#include <search.h>
#include <stdlib.h>
#include <string.h>

static int compare(const void *a, const void *b)
{
	return strcmp(a, b);
}

static char *new_key(const char *changefeed, struct td_table table)
{
	return td_asprintf("%" PRId64 " %d %s", table.id, table.mode, changefeed);
}

void td_move_set_add(struct td_move_set *set, const char *changefeed, struct td_table table)
{
	if (td_move_set_has(set, changefeed, table))
		return;
	if (!tsearch(new_key(changefeed, table), &set->root, compare))
		td_oom();
}

void td_move_set_remove(struct td_move_set *set, const char *changefeed, struct td_table table)
{
	char *key = new_key(changefeed, table);
	char *const *found = tfind(key, &set->root, compare);
	char *stored = found ? *found : NULL;

	(void)tdelete(key, &set->root, compare);
	free(stored);
	free(key);
}

bool td_move_set_has(const struct td_move_set *set, const char *changefeed, struct td_table table)
{
	char *key = new_key(changefeed, table);
	bool has = tfind(key, &set->root, compare) != NULL;

	free(key);
	return has;
}

void td_move_set_done(struct td_move_set *set)
{
	tdestroy(set->root, free);
	set->root = NULL;
}
