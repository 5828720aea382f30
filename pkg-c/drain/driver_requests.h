/* Sends the HTTP requests that the drain's state machine (the "core") asks for. At most one request
 * of each kind is in flight: a new request cancels the old request. */
#ifndef TD_DRAIN_DRIVER_REQUESTS_H
#define TD_DRAIN_DRIVER_REQUESTS_H

#include "drain/driver_state.h"

/* Fetches the list of captures, unless a fetch is already in flight. The code that emulates TiCDC's
 * drain API calls this to find destinations for the work. */
void td_driver_on_probe_requested(int64_t timeout_ms, void *userdata);

/* Cancels an older request of the same kind, and sends this request. */
void td_driver_send_request(struct td_driver *driver, const struct td_request *request);

#endif
