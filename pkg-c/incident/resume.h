/* The command "resume". */
#ifndef TD_INCIDENT_RESUME_H
#define TD_INCIDENT_RESUME_H

#include "incident/arguments.h"
#include "incident/jobs.h"

void td_command_resume(struct td_invocation *run, const struct td_arguments *arguments);

/* Takes the steps of a resume for locked jobs. Afterwards, each job has failed, or its changefeed
 * has been resumed. */
void td_jobs_resume(struct td_jobs *jobs, struct td_notes *notes);

#endif
