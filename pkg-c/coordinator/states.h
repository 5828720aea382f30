/* The state machine of a drain. Only coordinator/ includes this file. */
#ifndef TD_COORDINATOR_STATES_H
#define TD_COORDINATOR_STATES_H

#include "coordinator/core.h"

/* Runs the function of the current state, which schedules requests and may change the state. Call
 * td_core_run_state again if the state has changed. */
void td_core_run_state(struct td_core *core);

/* True if the sidecar should stop repeating its drain request, because the local capture is already
 * drained and another pod is terminating. TiCDC drains one capture at a time, so the repeated
 * request would block that pod's drain. */
bool td_core_yields_slot(const struct td_core *core);

#endif
