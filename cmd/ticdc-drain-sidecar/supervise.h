/* The container's first process: starts the daemon again when it dies or hangs. Kubernetes does not
 * restart a container of a pod that ends, and that is when the sidecar is needed most. */
#ifndef SUPERVISE_H
#define SUPERVISE_H

#include "daemon/app.h"

/* Runs the daemon in a child process. Returns the exit status of the last one: after SIGTERM or
 * SIGINT, or when the very first could not start. */
int supervise(const struct td_config *config, const char *version);

#endif
