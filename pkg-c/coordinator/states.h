/* The state machine of a drain. Only coordinator/ includes this file. */
#ifndef TD_COORDINATOR_STATES_H
#define TD_COORDINATOR_STATES_H

#include "coordinator/core.h"

/* Runs the function of the current state, which schedules requests and may change the state. Call
 * td_core_run_state again if the state has changed. */
void td_core_run_state(struct td_core *core);

#endif
