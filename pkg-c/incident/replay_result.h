/* Follows requested replays until their checkpoints advance, and tells the user each result. */
#ifndef TD_INCIDENT_REPLAY_RESULT_H
#define TD_INCIDENT_REPLAY_RESULT_H

#include "incident/replay_start.h"

/* Finishes all jobs, and notes each replay that has begun. `starts` has an element for each of
 * jobs->at. */
void td_replay_await_results(struct td_jobs *jobs, struct td_replay_start *starts,
			     struct td_notes *notes);

#endif
