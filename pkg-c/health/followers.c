/* Implements followers.h. */
#include "health/followers.h"

#include "core/needs.h"
#include "core/shared_timing.h"
#include "core/sinks.h"

void td_followers_observe_maintainer(struct td_known_changefeed *changefeed,
				     const struct td_operator_counts *counts, int64_t now_ms)
{
	/* A maintainer also adds the tables of a capture that has gone, which needs no DDL. */
	bool has_added =
		changefeed->has_maintainer_here && counts->added > changefeed->operators.added;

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
	if (counts->unfinished)
		return;
	changefeed->first.begun_at_rest = counts->begun;
	changefeed->first.accepted = 0;
}

/* TiCDC's balancer can also take a maintainer away while the drain has yet to begin. */
void td_followers_note_departure(struct td_known_changefeed *changefeed)
{
	bool has_left_tables = changefeed->has_maintainer_here && changefeed->has_tables_here;

	/* A table that the balancer has just returned shows only in a later read. */
	changefeed->history.had_maintainer_here |= changefeed->has_maintainer_here;
	changefeed->history.has_followers |= has_left_tables && !changefeed->is_stopped;
	td_followers_forget_maintainer(changefeed);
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
	uint32_t movable = count > first->unmovable ? count - first->unmovable : 0;

	if (!first->accepted || count > changefeed->tables || movable < first->unsent)
		first->unsent = movable;
	changefeed->tables = count;
	changefeed->has_redo |= tables && tables->redo;
}

void td_followers_note_drain(struct td_known_changefeed *changefeed)
{
	struct td_changefeed_history *history = &changefeed->history;

	if (td_sink_is_stopped(changefeed))
		return;
	history->had_maintainer_here |= changefeed->has_maintainer_here;
	history->has_followers |= history->had_maintainer_here && changefeed->has_tables_here;
}

/* A follower lifts the checkpoint at most to the time at which it has left. So all DDLs that it can
 * have passed are done when the checkpoint has passed that time. A DDL that keeps the changefeed
 * lagging instead may be a CREATE TABLE. */
void td_followers_add_creations(struct td_known_changefeed *changefeed,
				const struct td_known_drain *drain, struct td_creations creations)
{
	const struct td_changefeed_facts facts = {.changefeed = changefeed, .drain = drain};
	struct td_changefeed_history *history = &changefeed->history;
	bool lags = changefeed->is_listed && td_checkpoint_lag_ms(&changefeed->listed) > TD_LAG_MS;

	if (!creations.is_read || history->has_no_new_table)
		return;
	if (creations.has_created_table || (creations.executes_ddl && lags))
		history->has_new_table = true;
	else if (td_changefeed_has_passed_last_move(facts))
		history->has_no_new_table = true;
}
