/* The sidecar runs beside TiCDC. When the pod terminates, the sidecar drains the capture, and
 * blocks TiCDC's preStop hook meanwhile. */
#ifndef TD_SIDECAR_ROLE_H
#define TD_SIDECAR_ROLE_H

#include "daemon/daemon.h"

/* The sidecar's entry point, a td_daemon_start_fn. */
bool td_sidecar_start(const struct td_daemon_args *args, struct td_error *err);

#endif
