/* Measures how fast tables leave the capture, and decides whether the drain needs help to meet its
 * deadline. Only coordinator/ includes this file. core.h declares the results. */
#ifndef TD_COORDINATOR_PACE_H
#define TD_COORDINATOR_PACE_H

#include "coordinator/core.h"

/* Adds a read of the capture's metrics. Call it before core->counts is updated. */
void td_pace_observe(struct td_core *core, uint32_t tables);

#endif
