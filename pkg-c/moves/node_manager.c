/* Selects nodes. The order is total, so the same inputs give the same node. */
#include "moves/node_manager.h"

#include <string.h>

const struct td_node *td_node_find(const struct td_node *nodes, size_t count, const char *id)
{
	for (size_t i = 0; i < count; i++)
		if (strcmp(nodes[i].id, id) == 0)
			return &nodes[i];
	return NULL;
}

static void add_alive_nodes(struct td_schedulable *schedulable, const struct td_node *nodes,
			    size_t count, const char *source, bool terminating)
{
	for (size_t i = 0; i < count && schedulable->count < TD_SCHEDULABLE_MAX; i++)
		if (nodes[i].liveness == TD_ALIVE && nodes[i].terminating == terminating &&
		    strcmp(nodes[i].id, source) != 0)
			schedulable->at[schedulable->count++] = nodes[i];
}

void td_schedulable_init(struct td_schedulable *schedulable, const struct td_node *nodes,
			 size_t count, const char *source)
{
	schedulable->count = 0;
	add_alive_nodes(schedulable, nodes, count, source, false);
	if (!schedulable->count)
		add_alive_nodes(schedulable, nodes, count, source, true);
}

bool td_node_is_less_loaded(const struct td_node *a, const struct td_node *b,
			    enum td_work_kind work)
{
	return a->load[work] != b->load[work] ? a->load[work] < b->load[work]
					      : strcmp(a->id, b->id) < 0;
}

struct td_node *td_schedulable_least_loaded(struct td_schedulable *schedulable,
					    enum td_work_kind work)
{
	struct td_node *least = schedulable->at;

	for (size_t i = 1; i < schedulable->count; i++)
		if (td_node_is_less_loaded(&schedulable->at[i], least, work))
			least = &schedulable->at[i];
	return least;
}

void td_schedulable_add_load(struct td_schedulable *schedulable, const char *id,
			     enum td_work_kind work, int64_t by)
{
	for (size_t i = 0; i < schedulable->count; i++)
		if (strcmp(schedulable->at[i].id, id) == 0)
			schedulable->at[i].load[work] += (uint32_t)by;
}
