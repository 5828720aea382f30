/* The driver does the I/O for the core, which is the state machine of a drain. The driver sends the
 * requests that the core wants, and gives the core the responses and the time. */
#ifndef TD_DRAIN_DRIVER_H
#define TD_DRAIN_DRIVER_H

#include "coordinator/core.h"
#include "api/context.h"

struct td_driver;

/* Creates a driver. snapshot is the saved state of an earlier drain to resume, or NULL. changed is
 * called whenever the drain's state may have changed. It is always called from the event loop,
 * never from inside a function of this header. */
struct td_driver *td_driver_new(const struct td_context *context,
				const struct td_core_snapshot *snapshot,
				void (*changed)(void *userdata), void *userdata);
/* Cancels the requests in flight, and returns NULL. */
struct td_driver *td_driver_free(struct td_driver *driver);

void td_driver_set_desired(struct td_driver *driver, const struct td_desired *desired);
/* Tells the drain's state machine that TiCDC's container has restarted. */
void td_driver_capture_restarted(struct td_driver *driver);

/* Starts the scheduler for TiCDC builds in which the sidecars must move the work
 * (TD_FAMILY_MANAGED). The scheduler also has work between drains, but without this call it would
 * start only with the first drain. A second call does nothing. */
void td_driver_enable_managed(struct td_driver *driver);

const struct td_core *td_driver_core(const struct td_driver *driver);

/* Returns the "keyspace/name" of each changefeed that had tables in the TiCDC process when the
 * process was last read. The list ends with NULL, and is valid until the next iteration of the
 * event loop. */
const char *const *td_driver_changefeeds(const struct td_driver *driver);

#endif
