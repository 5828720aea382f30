/* The other processes of the container in which `kubectl exec` has started a command. */
#ifndef TD_INCIDENT_CONTAINER_H
#define TD_INCIDENT_CONTAINER_H

#include "settings/config.h"

/* Loads the configuration of the sidecar or the controller that runs here: its arguments, and its
 * settings file. Returns false if none runs. */
bool td_container_load_config(struct td_config *ret);

/* True if no other command in this container is resuming the changefeed. This process then has the
 * lock. Ctrl-C ends only kubectl, so an interrupted command may still run. */
bool td_container_try_lock(const char *pod_uid, const char *changefeed);
void td_container_unlock_all(void);

#endif
