/* Counts a changefeed's tables on each capture, to choose where its next table goes. The choice
 * follows chooseLeastLoadedNode in TiCDC's maintainer/scheduler/drain.go. */
#include "moves/shares.h"

#include "base/memory.h"
#include "base/text.h"

#include <stdlib.h>
#include <string.h>

/* Returns the capture's share. Adds it if necessary, because TiCDC lists no empty capture. */
static struct td_table_share *ensure_share(struct td_shares *shares, const char *capture, int mode)
{
	struct td_table_share *share;

	for (size_t i = 0; i < shares->count; i++)
		if (shares->at[i].mode == mode && strcmp(shares->at[i].capture, capture) == 0)
			return &shares->at[i];
	shares->at = td_realloc(shares->at, (shares->count + 1) * sizeof(*share));
	share = &shares->at[shares->count++];
	*share = (struct td_table_share){.mode = mode};
	(void)td_strlcpy_utf8(share->capture, sizeof(share->capture), capture);
	return share;
}

void td_shares_add(struct td_shares *shares, const char *capture, int mode, uint32_t count)
{
	ensure_share(shares, capture, mode)->count += count;
}

/* A capture that has not responded counts as fuller than any capture that has. */
static uint32_t weight_of(struct td_shares *shares, int mode, const struct td_node *node)
{
	bool is_silent = node->load[TD_WORK_DISPATCHERS] >= TD_UNKNOWN_LOAD;

	return ensure_share(shares, node->id, mode)->count + (is_silent ? TD_UNKNOWN_LOAD : 0);
}

/* The whole load breaks a tie, so that many small changefeeds do not all choose one capture. */
static bool is_emptier(struct td_shares *shares, int mode, const struct td_node *a,
		       const struct td_node *b)
{
	uint32_t weight_a = weight_of(shares, mode, a);
	uint32_t weight_b = weight_of(shares, mode, b);

	if (weight_a != weight_b)
		return weight_a < weight_b;
	return td_node_is_less_loaded(a, b, TD_WORK_DISPATCHERS);
}

struct td_node *td_shares_assign(struct td_shares *shares, int mode,
				 struct td_schedulable *destinations)
{
	struct td_node *emptiest = destinations->at;

	if (!destinations->count)
		return NULL;
	for (size_t i = 1; i < destinations->count; i++)
		if (is_emptier(shares, mode, &destinations->at[i], emptiest))
			emptiest = &destinations->at[i];
	td_shares_add(shares, emptiest->id, mode, 1);
	return emptiest;
}

void td_shares_done(struct td_shares *shares)
{
	free(shares->at);
	*shares = (struct td_shares){0};
}
