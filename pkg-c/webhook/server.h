/* A mutating admission webhook, for clusters whose API server cannot add the sidecar by itself
 * (Kubernetes before 1.36). It keeps no state: for each new pod it lists the SidecarTemplates of
 * the pod's namespace. So any number of replicas may run, and one client's request cannot influence
 * another pod. */
#ifndef TD_WEBHOOK_SERVER_H
#define TD_WEBHOOK_SERVER_H

#include "settings/config.h"

/* Runs the webhook's server, and returns the process's exit status. After SIGTERM or SIGINT it
 * serves for a few more seconds, until API servers stop sending requests. The event loop regularly
 * increments *heartbeats, which the watchdog reads. */
int td_webhook_run(const struct td_config *config, uint64_t *heartbeats);

#endif
