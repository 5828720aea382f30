/* The supervisor is the container's first process. It restarts the daemon if the daemon dies or
 * hangs. The kubelet cannot be relied on for that: it restarts no container of a terminating pod,
 * which is exactly when the sidecar is needed. */
#ifndef SUPERVISE_H
#define SUPERVISE_H

#include "daemon/daemon.h"

/* Runs a role (sidecar, controller or webhook), and returns its exit status. The role must keep
 * incrementing shared->heartbeats, or the supervisor kills it as hung. */
typedef int (*role_fn)(const struct td_config *options, struct td_shared_state *shared);

/* Runs the function `role` in a child process, and restarts the child whenever it exits.
 *
 * Returns the child's exit status after SIGTERM or SIGINT, or if the first child fails to start. */
int supervise(role_fn role, const struct td_config *options);

#endif
