/* What a pod's object shows that keeps its sidecar from doing its work well, in a sentence with the
 * way out. Pure. */
#ifndef TD_DAEMON_POD_CHECKS_H
#define TD_DAEMON_POD_CHECKS_H

#include "coordinator/types.h"

#include <jansson.h>

/* TiCDC's container does not run, and why. False: it runs, it is being started, or nothing is
 * known. */
bool td_check_ticdc_container(const json_t *pod, char into[TD_TEXT_MAX]);

/* Its grace period is so short that TiCDC gets less than the reserve for its own shutdown. False:
 * it is long enough. */
bool td_check_grace_period(const json_t *pod, int64_t reserve_seconds, char into[TD_TEXT_MAX]);

/* Its hook names another pod, so the gate would refuse it: see sidecar/prestop_server.h. False: it
 * does not, or that does not matter on its network. */
bool td_check_hook_pod_name(const json_t *pod, char into[TD_TEXT_MAX]);

#endif
