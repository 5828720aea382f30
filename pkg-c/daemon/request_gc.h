/* Closes and deletes the DrainRequests that no other part handles: requests that no pod takes up,
 * reports of pods that are gone without a final status, and objects that have expired.
 *
 * Every daemon does this, and each rank waits 10 s longer than the rank before it. So the work is
 * done once, without an election. */
#ifndef TD_DAEMON_REQUEST_GC_H
#define TD_DAEMON_REQUEST_GC_H

#include "api/context.h"

struct td_request_gc;

struct td_request_gc *td_request_gc_new(const struct td_context *context);
struct td_request_gc *td_request_gc_free(struct td_request_gc *gc);

/* Call it when a pod or a DrainRequest has changed. */
void td_request_gc_enqueue(struct td_request_gc *gc);

#endif
