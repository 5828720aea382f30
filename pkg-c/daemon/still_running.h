/* Records the Event TiCDCStillRunning for a pod that keeps running after its drain, for longer than
 * the grace period that it had before the sidecar was injected.
 *
 * Injection raises the grace period to leave time for the drain. But a TiCDC that ignores SIGTERM
 * then also runs for all of that time. The pod's own sidecar cannot report this, because it has
 * already exited; keeping it alive would slow down every ordinary stop. So all other daemons watch
 * for such pods. They give the Event the same name, so only the first is stored. */
#ifndef TD_DAEMON_STILL_RUNNING_H
#define TD_DAEMON_STILL_RUNNING_H

#include "api/context.h"

struct td_still_running;

struct td_still_running *td_still_running_new(const struct td_context *context);
struct td_still_running *td_still_running_free(struct td_still_running *watch);

/* Schedules a reconcile. Call this function when a pod or a DrainRequest has changed. */
void td_still_running_enqueue(struct td_still_running *watch);

#endif
