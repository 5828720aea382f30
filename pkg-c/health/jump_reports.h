/* Remembers the jumps that the cluster's reports have recorded, for a reader that cannot see them
 * itself because a capture's metrics fail. autopause/jump_watch.h ends them in the reports. */
#ifndef TD_HEALTH_JUMP_REPORTS_H
#define TD_HEALTH_JUMP_REPORTS_H

#include "api/context.h"
#include "api/lagging_field.h"

/* A report does not name the table's pod, so messages have these words in its place. */
#define TD_POD_OF_REPORTED_JUMP "some pod (as a report says, which cannot be checked now)"

/* The struct starts zeroed. */
struct td_jump_reports {
	struct td_reported_jumps *at;
	size_t count;
};

void td_jump_reports_done(struct td_jump_reports *reports);

/* Returns the open jumps of a cached DrainRequest, or NULL unless it is a report of this cluster
 * that has some. */
const struct td_reported_jumps *td_jumps_of_report(const struct td_context *context,
						   const struct td_kube_object *object);

/* Replaces *reports with the cached reports that record an open jump. */
void td_jump_reports_collect(struct td_jump_reports *reports, const struct td_context *context);

/* Returns a checkpoint from before the changefeed's reported jump, or 0 if it has none. */
uint64_t td_jump_reports_find(const struct td_jump_reports *reports, const char *changefeed);

#endif
