/* A mutating admission webhook, for clusters whose API server cannot add the sidecar by itself
 * (Kubernetes before 1.36). It keeps no state: for each new pod it lists the SidecarTemplates of
 * the pod's namespace. So any number of replicas may run, and one client's request cannot influence
 * another pod. */
#ifndef TD_WEBHOOK_SERVER_H
#define TD_WEBHOOK_SERVER_H

#include "settings/config.h"

/* Serves until SIGTERM or SIGINT, and for some seconds more, because API servers still send to a
 * terminating pod. Increments *heartbeats for the watchdog while the event loop runs. Returns the
 * exit status. */
int td_webhook_run(const struct td_config *config, uint64_t *heartbeats);

#endif
