/* The ledger's storage: a search tree with one string key for each table. */
#include "moves/ledger.h"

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

void td_ledger_add(struct td_ledger *ledger, const char *changefeed, struct td_table table)
{
	if (td_ledger_has(ledger, changefeed, table))
		return;
	if (!tsearch(new_key(changefeed, table), &ledger->root, compare))
		td_oom();
}

bool td_ledger_has(const struct td_ledger *ledger, const char *changefeed, struct td_table table)
{
	char *key = new_key(changefeed, table);
	bool has = tfind(key, &ledger->root, compare) != NULL;

	free(key);
	return has;
}

void td_ledger_done(struct td_ledger *ledger)
{
	tdestroy(ledger->root, free);
	ledger->root = NULL;
}
