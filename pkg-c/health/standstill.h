/* Finds out which changefeeds keep work on a capture that is being drained. This module does no
 * I/O. */
#ifndef TD_HEALTH_STANDSTILL_H
#define TD_HEALTH_STANDSTILL_H

#include "health/checkpoints.h"
#include "messages/standstill.h"

/* The drain whose remaining work is assessed. */
struct td_assessed_drain {
	int64_t began_wall_ms;
	/* The result of td_core_leaves_standstills(). */
	bool leaves_standstills;
};

/* Fills in all members but since_wall_ms from a read of the capture's metrics. `checkpoints` is
 * NULL if they are not known. */
void td_standstill_assess(struct td_standstill *standstill, const struct td_capture_load *load,
			  const struct td_checkpoints *checkpoints, struct td_assessed_drain drain);

#endif
