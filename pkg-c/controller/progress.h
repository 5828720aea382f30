/* Whether the changefeeds have moved since a pod was replaced, from samples of their checkpoints.
 * Only movement counts, not lag: a changefeed that is always an hour behind holds nothing back, nor
 * does a changefeed that stood still before. Pure. */
#ifndef TD_CONTROLLER_PROGRESS_H
#define TD_CONTROLLER_PROGRESS_H

#include "ticdc/client.h"

struct td_progress_entry;

/* Starts zeroed. */
struct td_progress {
	/* Sorted by name. */
	struct td_progress_entry *entries;
	size_t count;
	/* False before the first sample. */
	bool has_sample;
	int64_t sample_ms;
	int64_t sample_wall_ms;
};

void td_progress_done(struct td_progress *progress);

/* Records the current checkpoints. changefeeds has all changefeeds that should replicate, sorted by
 * name. */
void td_progress_add_sample(struct td_progress *progress, const struct td_changefeed *changefeeds,
			    size_t count, int64_t now_ms, int64_t wall_ms);

/* Writes the names of the changefeeds that replicated at drain_wall_ms and have not been seen to
 * move after since_ms. "": there are none. */
void td_progress_find_stuck(const struct td_progress *progress, int64_t drain_wall_ms,
			    int64_t since_ms, char into[TD_TEXT_MAX]);

#endif
