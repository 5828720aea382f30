/* Records the Event TiCDCStillRunning for a pod that keeps running after its drain, for longer than
 * the grace period that it had before the sidecar was injected.
 *
 * The raised grace period is meant for the drain, but the kubelet also grants it to a TiCDC that
 * ignores SIGTERM. That pod's own sidecar has exited by then, and keeping it would slow down every
 * ordinary stop. So all other daemons watch for this, and the API server keeps the first Event. */
#ifndef TD_DAEMON_STILL_RUNNING_H
#define TD_DAEMON_STILL_RUNNING_H

#include "api/context.h"

struct td_still_running;

struct td_still_running *td_still_running_new(const struct td_context *context);
struct td_still_running *td_still_running_free(struct td_still_running *watch);

/* Call it when a pod or a DrainRequest has changed. */
void td_still_running_enqueue(struct td_still_running *watch);

#endif
