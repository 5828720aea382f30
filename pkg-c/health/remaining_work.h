/* Finds out which changefeeds keep work on a capture that is being drained. This module does no
 * I/O. */
#ifndef TD_HEALTH_REMAINING_WORK_H
#define TD_HEALTH_REMAINING_WORK_H

#include "health/known_changefeeds.h"
#include "messages/remaining_work.h"

/* The drain whose remaining work is assessed. */
struct td_assessed_drain {
	int64_t began_wall_ms;
	/* The result of td_core_leaves_still_work(). */
	bool leaves_still_work;
};

/* Fills in all members but since_wall_ms from a read of the capture's metrics. `known` is NULL
 * if the changefeeds cannot be listed. */
void td_remaining_work_assess(struct td_remaining_work *remaining,
			      const struct td_capture_load *load,
			      const struct td_known_changefeeds *known,
			      struct td_assessed_drain drain);

#endif
