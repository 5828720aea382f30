/* Finds the changefeeds whose checkpoints have stopped advancing since a pod was replaced. The
 * rollout waits for them before it replaces the next pod. It does not wait for a changefeed that
 * lags but advances, nor for one that was already stuck before. This module does no I/O. */
#ifndef TD_CONTROLLER_PROGRESS_H
#define TD_CONTROLLER_PROGRESS_H

#include "ticdc/client.h"

struct td_progress_entry;

/* The latest sample of all changefeeds' checkpoints. The struct starts zeroed. */
struct td_progress {
	/* One entry for each changefeed, sorted by name. */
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

/* Writes the names of the stuck changefeeds, or "". A changefeed is stuck if it was replicating at
 * drain_wall_ms, but has not advanced since since_ms.
 *
 * drain_wall_ms is when the last replaced pod's drain began. since_ms is the last change in any
 * pod's readiness, normally the end of that replacement. */
void td_progress_find_stuck(const struct td_progress *progress, int64_t drain_wall_ms,
			    int64_t since_ms, char into[TD_TEXT_MAX]);

#endif
