/* The supervisor is the container's first process. It restarts the daemon when that dies or hangs,
 * because the kubelet restarts no container of a terminating pod, and that is when it is needed. */
#ifndef SUPERVISE_H
#define SUPERVISE_H

#include "daemon/daemon.h"

/* Runs a role, and returns its exit status. The role must keep shared->heartbeats growing. */
typedef int (*role_fn)(const struct td_config *options, struct td_shared_state *shared);

/* Runs the role in a child process, again and again. Returns the last child's exit status after
 * SIGTERM or SIGINT, or if the first child could not start. */
int supervise(role_fn role, const struct td_config *options);

#endif
