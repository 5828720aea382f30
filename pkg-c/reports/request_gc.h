/* The garbage collector for DrainRequests. It deletes those that have expired. It also writes a
 * final status into those that no sidecar will finish, for example because their pod is gone. A
 * user's finished request gets the reason PodGone then, too.
 *
 * Every sidecar runs this collector, and so does the controller. They take turns 10 s apart, in the
 * order of their pod names (td_pod_rank()). Normally the first does the work and the others find
 * nothing left to do, so no leader election is needed. */
#ifndef TD_REPORTS_REQUEST_GC_H
#define TD_REPORTS_REQUEST_GC_H

#include "api/context.h"

struct td_request_gc;

struct td_request_gc *td_request_gc_new(const struct td_context *context);

/* Schedules a reconcile. Call this function when a pod or a DrainRequest has changed. */
void td_request_gc_enqueue(struct td_request_gc *gc);

#endif
