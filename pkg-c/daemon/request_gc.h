/* Closes and deletes the DrainRequests that no other part handles: requests that no pod takes up,
 * reports of pods that are gone without a final status, and objects that have expired.
 *
 * Every daemon runs this garbage collector, but each waits 10 s longer than the daemon before it in
 * td_pod_rank(). So normally only the first daemon acts, and no leader election is needed. */
#ifndef TD_DAEMON_REQUEST_GC_H
#define TD_DAEMON_REQUEST_GC_H

#include "api/context.h"

struct td_request_gc;

struct td_request_gc *td_request_gc_new(const struct td_context *context);
struct td_request_gc *td_request_gc_free(struct td_request_gc *gc);

/* Schedules a reconcile. Call this function when a pod or a DrainRequest has changed. */
void td_request_gc_enqueue(struct td_request_gc *gc);

#endif
