/* What becomes of DrainRequests that nobody else looks after: requests that no pod takes up,
 * reports of pods that are gone without a last word, and what has been over for long.
 *
 * Every sidecar does this, the first Ready pod by name at once and each further one 10 s later than
 * the one before: so it is done once, without anybody being elected. */
#ifndef TD_DAEMON_REQUEST_GC_H
#define TD_DAEMON_REQUEST_GC_H

#include "api/context.h"

struct td_request_gc;

struct td_request_gc *td_request_gc_new(const struct td_context *context);
struct td_request_gc *td_request_gc_free(struct td_request_gc *housekeeping); /* returns NULL */

/* Pods or DrainRequests have changed. */
void td_request_gc_enqueue(struct td_request_gc *housekeeping);

#endif
