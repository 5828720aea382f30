/* Remembers the jumps that the cluster's reports have recorded, for a reader that cannot see them
 * itself because a capture's metrics fail. */
#ifndef TD_HEALTH_JUMP_REPORTS_H
#define TD_HEALTH_JUMP_REPORTS_H

#include "api/context.h"
#include "api/lagging_field.h"

/* A finished report cannot say that its jump has healed. So the jump counts as healed when the
 * checkpoint has passed the report's end by this time. Until the table has caught up, only further
 * jumps advance the checkpoint, and the moves that follow the pod's restart are over by then. */
#define TD_JUMP_HEALED_MS 300000

/* A report does not name the table's pod, so messages have these words in its place. */
#define TD_POD_OF_REPORTED_JUMP "a pod that cannot be read now"

struct td_jump_report {
	struct td_reported_jumps jumps;
	/* When the report was finished, or 0. */
	int64_t finished_wall_ms;
};

/* The struct starts zeroed. */
struct td_jump_reports {
	struct td_jump_report *at;
	size_t count;
};

void td_jump_reports_done(struct td_jump_reports *reports);

/* Replaces *reports with the cached reports that record a jump. */
void td_jump_reports_collect(struct td_jump_reports *reports, const struct td_context *context);

/* Returns a checkpoint from before the changefeed's reported jump, or 0 if it has none.
 * listed_wall_ms is its present checkpoint, or 0 if that is not known. */
uint64_t td_jump_reports_find(const struct td_jump_reports *reports, const char *changefeed,
			      int64_t listed_wall_ms);

#endif
