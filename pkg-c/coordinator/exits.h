/* The ways in which a drain can end early, in any state: it is no longer wanted, its deadline has
 * passed, or TiCDC is down. Only coordinator/ includes this file. */
#ifndef TD_COORDINATOR_EXITS_H
#define TD_COORDINATOR_EXITS_H

#include "coordinator/core.h"

/* True if the pod is terminating, or a DrainRequest asks to drain it. */
bool td_core_wants_drain(const struct td_core *core);

/* True if the process has responded during this drain, and its port now refuses connections. */
bool td_core_has_stopped_listening(const struct td_core *core);

/* Checks whether the drain must end, for example because it is no longer wanted or its deadline has
 * passed, and then changes the state. Returns true if the current state goes on. */
bool td_exits_check(struct td_core *core);

/* Keeps watching another, terminating pod after this sidecar has given up draining it. This serves
 * to report how much work is left when the pod stops.
 *
 * If the drain ended because the pod's TiCDC had not joined the cluster yet, the drain restarts
 * when TiCDC joins. */
void td_exits_watch_remote_pod(struct td_core *core);

#endif
