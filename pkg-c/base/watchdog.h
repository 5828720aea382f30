/* The timing of the watchdog. ticdc-drain runs as two processes: the daemon does the work and
 * increments a heartbeat counter, and the supervisor restarts the daemon if that counter stops
 * changing. */
#ifndef TD_BASE_WATCHDOG_H
#define TD_BASE_WATCHDOG_H

#define TD_HEARTBEAT_MS 1000
#define TD_WATCHDOG_TIMEOUT_MS 10000

#endif
