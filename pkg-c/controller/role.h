/* With the flag --preflight, the program runs as the controller. The controller has a Deployment of
 * its own, without a TiCDC. It rolls the sidecar out, and drains the pods that no sidecar can
 * drain. */
#ifndef TD_CONTROLLER_ROLE_H
#define TD_CONTROLLER_ROLE_H

#include "daemon/daemon.h"

/* The controller's entry point, a td_daemon_start_fn. */
bool td_controller_start(const struct td_daemon_args *args, struct td_error *err);

#endif
