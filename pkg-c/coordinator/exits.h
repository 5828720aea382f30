/* The ways in which a drain can end early, in any state but Idle and Drained: for example, it is no
 * longer wanted, its deadline has passed, or TiCDC is down. Only coordinator/ includes this
 * file. */
#ifndef TD_COORDINATOR_EXITS_H
#define TD_COORDINATOR_EXITS_H

#include "coordinator/core.h"

/* True if the pod is terminating, or a DrainRequest asks to drain it. */
bool td_core_wants_drain(const struct td_core *core);

/* Returns true if the drain continues. Otherwise ends the drain by changing core->state, for
 * example because the deadline has passed, and returns false. */
bool td_exits_check(struct td_core *core);

/* Keeps polling a terminating pod after its drain has ended. If the capture was not in the TiCDC
 * cluster and joins later, this restarts the drain. A helper that has given up also reads how much
 * work is left when the pod stops. */
void td_exits_watch_pod(struct td_core *core);

#endif
