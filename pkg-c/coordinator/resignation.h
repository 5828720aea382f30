/* Asks TiCDC's coordinator to resign, unless that would do harm now. Only coordinator/ includes
 * this file. */
#ifndef TD_COORDINATOR_RESIGNATION_H
#define TD_COORDINATOR_RESIGNATION_H

#include "coordinator/core.h"

/* Schedules the request, with a backoff that begins at pause_ms. Without the backoff, two captures
 * that are both to be drained could pass the coordinator role back and forth forever. */
void td_resignation_request(struct td_core *core, int64_t pause_ms);

/* Looks at the sinks while TiCDC's family is still being detected, so that a classic owner's
 * resignation need not wait for that. */
void td_resignation_prepare(struct td_core *core);

#endif
