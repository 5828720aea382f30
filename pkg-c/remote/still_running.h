/* Records the Event TiCDCStillRunning for a pod that keeps running for too long after its drain.
 * The limit is the pod's original grace period. For a pod with an exit timer, the Event comes
 * shortly before the timer, because it is the only lasting trace of an abort.
 *
 * ticdc-drain raises a pod's grace period to leave time for the drain. If a container ignores
 * SIGTERM, the pod can run until the longer period is over. The pod's own sidecar cannot report
 * this: it exits right after the drain, so as not to slow down an ordinary stop. The other sidecars
 * and the controller report it instead. They all give the Event the same name, so it is stored only
 * once. */
#ifndef TD_REMOTE_STILL_RUNNING_H
#define TD_REMOTE_STILL_RUNNING_H

#include "api/context.h"

struct td_still_running;

struct td_still_running *td_still_running_new(const struct td_context *context);

/* Schedules a reconcile. Call this function when a pod or a DrainRequest has changed. */
void td_still_running_enqueue(struct td_still_running *watch);

#endif
