/* The daemon counts a beat, and the container's first process restarts a daemon whose beats have
 * stopped. */
#ifndef TD_BASE_WATCHDOG_H
#define TD_BASE_WATCHDOG_H

#define TD_HEARTBEAT_MS 1000
#define TD_WATCHDOG_TIMEOUT_MS 10000

#endif
