/* Decides when a restart is over, so that a report's resumes are due. This module does no I/O. */
#ifndef TD_AUTOPAUSE_RESUME_TIME_H
#define TD_AUTOPAUSE_RESUME_TIME_H

#include "health/inventory.h"

/* To initialize the struct, set the first member, and zero the rest. */
struct td_resume_time {
	const struct td_context *context;
	/* Whether a pod was terminating at the last look, and when that was last true. */
	bool has_terminating;
	int64_t terminating_wall_ms;
	/* True if this daemon stops, and no other may be left to resume (sidecar/last_sidecar.h).
	 */
	bool is_last;
};

/* Looks for terminating pods. Call it whenever the pods change while a pause is open. */
void td_resume_time_observe(struct td_resume_time *time);

/* True if the report's resumes are due. Without an inventory, true if one may show that. */
bool td_resume_time_has_come(const struct td_resume_time *time, const struct td_kube_object *report,
			     const struct td_inventory *inventory);

#endif
