/* Decides when a restart is over, so that a report's resumes are due. This module does no I/O. */
#ifndef TD_AUTOPAUSE_RESUME_TIME_H
#define TD_AUTOPAUSE_RESUME_TIME_H

#include "api/context.h"

/* To initialize the struct, set the first member, and zero the rest. */
struct td_resume_time {
	const struct td_context *context;
	/* Whether a pod was terminating at the last look, and when that was last true. */
	bool has_terminating;
	int64_t terminating_wall_ms;
};

/* Looks for terminating pods. Call it whenever the pods change while a pause is open. */
void td_resume_time_observe(struct td_resume_time *time);

/* True if the report's resumes are due, provided that this many pods have joined TiCDC. */
bool td_resume_time_has_come(const struct td_resume_time *time, const struct td_kube_object *report,
			     unsigned joined);

#endif
