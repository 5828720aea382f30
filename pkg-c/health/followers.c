/* Implements followers.h. */
#include "health/followers.h"

#include "core/shared_timing.h"

void td_followers_observe_maintainer(struct td_known_changefeed *changefeed,
				     const struct td_operator_counts *counts, int64_t now_ms)
{
	/* A maintainer also adds the tables of a capture that has gone, which needs no DDL. */
	bool has_added =
		changefeed->has_maintainer_here && counts->added > changefeed->operators.added;
	/* A read that lacks an accepted move would make that move look like another party's. */
	bool is_at_rest = !counts->unfinished && !changefeed->first.has_move_amid_read;

	if (has_added && counts->ddls > changefeed->operators.ddls)
		changefeed->created_ms = now_ms;
	else if (now_ms - changefeed->created_ms >= TD_TABLES_FIRST_MS)
		changefeed->created_ms = 0;
	/* The first read has the old DDLs. A new one can show a read before its table does. */
	if (!changefeed->has_maintainer_here || counts->ddls < changefeed->operators.ddls)
		changefeed->operators.ddls = counts->ddls;
	changefeed->operators.unfinished = counts->unfinished;
	changefeed->operators.begun = counts->begun;
	changefeed->operators.added = counts->added;
	changefeed->first.has_move_amid_read = false;
	if (!is_at_rest)
		return;
	changefeed->first.begun_at_rest = counts->begun;
	changefeed->first.accepted = 0;
}

void td_followers_forget_maintainer(struct td_known_changefeed *changefeed)
{
	changefeed->created_ms = 0;
	changefeed->operators.unfinished = 0;
	changefeed->first = (struct td_first_moves){0};
}

/* The metrics do not say which tables have a request. So all count as unsent when none can have
 * one, or when tables have arrived. The next list of the tables corrects that. */
void td_followers_observe_tables(struct td_known_changefeed *changefeed,
				 const struct td_dispatcher_counts *tables)
{
	struct td_first_moves *first = &changefeed->first;
	uint32_t count = tables ? tables->all : 0;

	if (!first->accepted || count > changefeed->tables || count < first->unsent)
		first->unsent = count;
	changefeed->tables = count;
	changefeed->has_redo |= tables && tables->redo;
}
