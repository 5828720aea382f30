/* Decides when the sidecar itself moves tables. Only coordinator/ includes this file. core.h
 * declares the result, td_core_wanted_moves(). */
#ifndef TD_COORDINATOR_SINGLE_MOVES_H
#define TD_COORDINATOR_SINGLE_MOVES_H

#include "coordinator/core.h"

/* True if TiCDC's count of the remaining work leaves out tables of the capture. */
bool td_single_moves_is_count_too_low(const struct td_core *core);

/* Schedules the passes of single moves in the state Moving. hand_off.c schedules its own. */
void td_single_moves_schedule(struct td_core *core);

#endif
