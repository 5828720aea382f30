/* Implements rebalance_plan.h. */
#include "moves/rebalance_plan.h"

#include "base/memory.h"

#include <stdlib.h>

#define MODES 2

/* The tables that another capture has in one mode. */
struct source {
	const struct td_table *tables;
	size_t count;
	/* How many whole tables it would still have, and where the search for the next begins. */
	size_t left;
	size_t next;
};

static size_t count_whole(const struct td_table *tables, size_t count, int mode)
{
	size_t whole = 0;

	for (size_t i = 0; i < count; i++)
		whole += tables[i].mode == mode && !tables[i].is_shared;
	return whole;
}

/* Two captures that join at the same time begin at different tables of each source. */
static struct source *find_sources(const struct td_table_list *list,
				   struct td_rebalance_place place, int mode)
{
	struct source *sources = td_alloc(list->share_count * sizeof(*sources));
	const struct td_table *tables = list->other_tables;

	for (size_t i = 0; i < list->share_count; i++) {
		size_t count = list->shares[i].count;

		sources[i] = (struct source){.tables = tables,
					     .count = count,
					     .left = count_whole(tables, count, mode),
					     .next = count * place.index / place.captures};
		tables += count;
	}
	return sources;
}

static struct source *find_fullest(struct source *sources, size_t count)
{
	struct source *fullest = sources;

	for (size_t i = 1; i < count; i++)
		if (sources[i].left > fullest->left)
			fullest = &sources[i];
	return fullest;
}

static struct td_table take_table(struct source *source)
{
	struct td_table table;

	do
		table = source->tables[source->next++ % source->count];
	while (table.is_shared);
	source->left--;
	return table;
}

static void choose_in_mode(const struct td_table_list *list, struct td_rebalance_place place,
			   int mode, struct td_buf *into)
{
	struct source *sources = find_sources(list, place, mode);
	size_t own = count_whole(list->tables, list->count, mode);
	size_t total = own;

	for (size_t i = 0; i < list->share_count; i++)
		total += sources[i].left;
	for (; own < total / place.captures; own++) {
		const struct td_table table = take_table(find_fullest(sources, list->share_count));

		(void)td_buf_append(into, &table, sizeof(table));
	}
	free(sources);
}

void td_rebalance_choose_tables(const struct td_table_list *list, struct td_rebalance_place place,
				struct td_buf *into)
{
	if (!list->other_tables)
		return;
	/* An ordinary dispatcher starts only when the redo log advances, so those move last. */
	for (int mode = MODES - 1; mode >= 0; mode--)
		choose_in_mode(list, place, mode, into);
}
