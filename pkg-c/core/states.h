/* The state machine of a drain. */
#ifndef TD_CORE_STATES_H
#define TD_CORE_STATES_H

#include "core/core_state.h"

/* Runs the function of the current state, which schedules requests and may change the state. Call
 * td_core_run_state again if the state has changed. */
void td_core_run_state(struct td_core *core);

/* Returns the name that statuses, events, logs and metrics use, such as "MovingOwnership". */
const char *td_state_name(enum td_core_state state);

#endif
