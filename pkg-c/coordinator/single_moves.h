/* Decides when the sidecar itself moves tables. Only coordinator/ includes this file. core.h
 * declares the result, td_core_wanted_moves(). */
#ifndef TD_COORDINATOR_SINGLE_MOVES_H
#define TD_COORDINATOR_SINGLE_MOVES_H

#include "coordinator/core.h"

/* Schedules the passes of single moves in the state Moving. hand_off.c schedules its own. */
void td_single_moves_schedule(struct td_core *core);

#endif
