/* Finds out which changefeeds keep work on a capture that is being drained. This module does no
 * I/O. */
#ifndef TD_HEALTH_STANDSTILL_H
#define TD_HEALTH_STANDSTILL_H

#include "health/checkpoints.h"
#include "messages/standstill.h"

/* Fills in all members but since_wall_ms from a read of the capture's metrics. `checkpoints` is
 * NULL if they are not known. drain_wall_ms is when the drain began. */
void td_standstill_assess(struct td_standstill *standstill, const struct td_capture_load *load,
			  const struct td_checkpoints *checkpoints, int64_t drain_wall_ms);

#endif
