/* What the last responses say about the local capture. The states and the endings of a drain share
 * these predicates, which change nothing. Only coordinator/ includes this file. */
#ifndef TD_COORDINATOR_FACTS_H
#define TD_COORDINATOR_FACTS_H

#include "coordinator/core.h"

/* Returns the number of maintainers and tables, which is what a drain moves. */
uint32_t td_work_total(const struct td_work_counts *counts);

/* True if the pod is terminating, or a DrainRequest asks to drain it. */
bool td_core_wants_drain(const struct td_core *core);

/* True if this is the pod's own sidecar, and another pod has taken over its drain. */
bool td_core_has_helper(const struct td_core *core);

/* True if a recent read of the capture's metrics showed work. Reads from before the last change of
 * core->state do not count. */
bool td_core_is_read_with_work(const struct td_core *core);

/* True if a recent read of the capture's metrics showed no work. */
bool td_core_is_read_as_empty(const struct td_core *core);

/* True if the local capture's liveness is Draining or Stopping, which means that it is being
 * drained or is shutting down. */
bool td_core_is_marked(const struct td_core *core);

/* True if the local capture is TiCDC's coordinator. While the capture's own status cannot be read,
 * this uses the coordinator's ID from TiCDC's list of captures. */
bool td_core_is_coordinator(const struct td_core *core);

/* True if the captures were listed in this state, and a request for the local capture's status has
 * had its result, too. */
bool td_core_is_identified(const struct td_core *core);

/* True if a request for the captures has succeeded or failed since the last deletion of a pod. */
bool td_core_has_looked_at_peers(const struct td_core *core);

/* True if another capture can take the work, and keep it. */
bool td_core_has_destination(const struct td_core *core);

/* True if the drain waits for a new pod, or has just done so. That pod may be being replaced, or
 * its TiCDC may be restarting after a crash. */
bool td_core_expects_new_pod(const struct td_core *core);

/* True for the causes of a 401 response. */
bool td_is_unauthorized(enum td_error_cause cause);

#endif
