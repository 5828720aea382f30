/* Is everything there that my pod needs to be drained one day, and does replication run as before? Asked when the pod starts, so that what is
 * wrong stops a rollout at its first pod, in words. Once it is so, it stays so: a pod that loses its Ready would lose its traffic. Where this
 * container itself has restarted all is asked again, but for replication. */
#ifndef TD_DAEMON_READINESS_H
#define TD_DAEMON_READINESS_H

#include "api/context.h"

struct td_ready;

/* was_ready and family outlive this process. */
struct td_ready *td_ready_new(const struct td_context *context, bool *was_ready, enum td_family *family);
struct td_ready *td_ready_free(struct td_ready *ready); /* returns NULL */

/* NULL: ready. Else what is missing, and what to do about it. */
const char *td_ready_why_not_ready(const struct td_ready *ready);

bool td_ready_has_answer(const struct td_ready *ready); /* TiCDC's process has */

/* The same as of now, for an alert: a pod that is ready is asked again every 5 minutes whether TiCDC still takes its sidecar's user. */
const char *td_ready_why_not_drainable(const struct td_ready *ready);

#endif
