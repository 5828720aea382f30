/* The exit timer gives TiCDC the time after SIGTERM that it had without ticdc-drain.
 *
 * A pod's grace period is raised for its drain, so the kubelet would let a hung TiCDC keep its
 * tables for minutes. TiCDC's preStop hook therefore leaves a process behind that ends TiCDC
 * (charts/ticdc-drain/files/exit-timer.sh). The sidecar arms it with the last line of its response
 * to the hook. A hook without the timer ignores that line. */
#ifndef TD_API_EXIT_TIMER_H
#define TD_API_EXIT_TIMER_H

#include "api/pod.h"
#include "settings/config.h"

/* Returns how long TiCDC may run after SIGTERM, or 0 if only the kubelet may end it: the pod has
 * not been deleted, or its grace period is the user's own. */
int64_t td_exit_within_ms(const struct td_pod *pod, const struct td_config *config);

#endif
