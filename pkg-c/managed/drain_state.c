/* See drain_state.h. */
#include "managed/drain_state.h"

#include <string.h>

static bool is_stopping(const struct td_drain_state *record, const char *capture)
{
	for (size_t i = 0; i < record->stopping_count; i++)
		if (strcmp(record->stopping[i], capture) == 0)
			return true;
	return false;
}

enum td_liveness td_drain_state_liveness(const struct td_drain_state *record, const char *capture)
{
	if (is_stopping(record, capture))
		return TD_STOPPING;
	return capture[0] && strcmp(record->target, capture) == 0 ? TD_DRAINING : TD_ALIVE;
}

bool td_drain_state_begin(struct td_drain_state *record, const char *capture, int64_t wall_ms,
			  const struct td_work_counts *holds)
{
	if (record->target[0] || td_drain_state_liveness(record, capture) != TD_ALIVE)
		return false;
	memcpy(record->target, capture, strlen(capture) + 1);
	record->start_wall_ms = wall_ms;
	record->initial = *holds;
	return true;
}

static void end_target(struct td_drain_state *record)
{
	record->target[0] = '\0';
	record->start_wall_ms = 0;
	record->initial = (struct td_work_counts){0};
}

void td_drain_state_mark_stopping(struct td_drain_state *record, const char *capture)
{
	if (is_stopping(record, capture))
		return;
	if (record->stopping_count == TD_STOPPING_MAX) /* the oldest makes room */
		memmove(record->stopping[0], record->stopping[1],
			--record->stopping_count * sizeof(record->stopping[0]));
	memcpy(record->stopping[record->stopping_count++], capture, strlen(capture) + 1);
	if (strcmp(record->target, capture) == 0)
		end_target(record);
}

void td_drain_state_prune(struct td_drain_state *record, const struct td_node *registered,
			  size_t count)
{
	size_t kept = 0;

	for (size_t i = 0; i < record->stopping_count; i++)
		if (td_node_find(registered, count, record->stopping[i]))
			memmove(record->stopping[kept++], record->stopping[i], TD_ID_MAX);
	record->stopping_count = kept;
	if (count == 1 || !td_node_find(registered, count, record->target))
		end_target(record);
}
