/* Is everything there that my pod needs to be drained one day, and does replication run as before?
 * Asked when the pod starts, so that what is wrong stops a rollout at its first pod, in words. Once
 * it is so, it stays so: a pod that loses its Ready would lose its traffic. Where this container
 * itself has restarted all is asked again, but for replication. */
#ifndef TD_DAEMON_READINESS_H
#define TD_DAEMON_READINESS_H

#include "api/context.h"

struct td_readiness;

/* was_ready and family outlive this process. */
struct td_readiness *td_readiness_new(const struct td_context *context, bool *was_ready,
				      enum td_family *family);
struct td_readiness *td_readiness_free(struct td_readiness *ready); /* returns NULL */

/* NULL: ready. Else what is missing, and what to do about it. */
const char *td_readiness_not_ready_reason(const struct td_readiness *ready);

bool td_readiness_ticdc_responds(const struct td_readiness *ready); /* TiCDC's process has */

/* The same as of now, for an alert: a pod that is ready is asked again every 5 minutes whether
 * TiCDC still takes its sidecar's user. */
const char *td_readiness_not_drainable_reason(const struct td_readiness *ready);

#endif
