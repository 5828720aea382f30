/* Updates the record of which captures are draining or drained. There is no I/O here: the caller
 * reads the record from the Lease and writes it back. */
#include "managed/drain_state.h"

#include <string.h>

static bool is_stopping(const struct td_drain_state *state, const char *capture)
{
	for (size_t i = 0; i < state->stopping_count; i++)
		if (strcmp(state->stopping[i], capture) == 0)
			return true;
	return false;
}

enum td_liveness td_drain_state_liveness(const struct td_drain_state *state, const char *capture)
{
	if (is_stopping(state, capture))
		return TD_STOPPING;
	return capture[0] && strcmp(state->target, capture) == 0 ? TD_DRAINING : TD_ALIVE;
}

bool td_drain_state_begin(struct td_drain_state *state, const char *capture, int64_t wall_ms,
			  const struct td_work_counts *counts)
{
	if (state->target[0] || td_drain_state_liveness(state, capture) != TD_ALIVE)
		return false;
	memcpy(state->target, capture, strlen(capture) + 1);
	state->start_wall_ms = wall_ms;
	state->initial = *counts;
	return true;
}

static void end_target(struct td_drain_state *state)
{
	state->target[0] = '\0';
	state->start_wall_ms = 0;
	state->initial = (struct td_work_counts){0};
}

void td_drain_state_mark_stopping(struct td_drain_state *state, const char *capture)
{
	if (is_stopping(state, capture))
		return;
	/* If the list of Stopping captures is full, drop its oldest entry. */
	if (state->stopping_count == TD_STOPPING_MAX)
		memmove(state->stopping[0], state->stopping[1],
			--state->stopping_count * sizeof(state->stopping[0]));
	memcpy(state->stopping[state->stopping_count++], capture, strlen(capture) + 1);
	if (strcmp(state->target, capture) == 0)
		end_target(state);
}

void td_drain_state_prune(struct td_drain_state *state, const struct td_node *registered,
			  size_t count)
{
	size_t kept = 0;

	for (size_t i = 0; i < state->stopping_count; i++)
		if (td_node_find(registered, count, state->stopping[i]))
			memmove(state->stopping[kept++], state->stopping[i], TD_ID_MAX);
	state->stopping_count = kept;
	if (count == 1 || !td_node_find(registered, count, state->target))
		end_target(state);
}
