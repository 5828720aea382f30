/* The sidecar's readiness checks. They verify that the pod could be drained (hooks, permissions,
 * access to TiCDC), and that the changefeeds have caught up since the pod was replaced. After a
 * drain, they also wait for the rebalance to begin.
 *
 * The checks run when the pod starts, so that a fault stops a rollout at its first pod. Once ready,
 * the pod stays ready, because it would otherwise lose its traffic. After a restart of the
 * sidecar's container all checks run again, except for the wait for the changefeeds. */
#ifndef TD_SIDECAR_READINESS_H
#define TD_SIDECAR_READINESS_H

#include "api/context.h"

struct td_readiness;

/* Starts the readiness checks. They set *was_ready when they have passed, and set *family to the
 * way in which this TiCDC can be drained. Keep both variables in struct td_shared_state, which
 * survives a crash of this process. */
struct td_readiness *td_readiness_new(const struct td_context *context, bool *was_ready,
				      enum td_family *family);

/* Returns what is missing and what to do about it, or NULL if the pod is ready. */
const char *td_readiness_not_ready_reason(const struct td_readiness *readiness);

/* True once the local TiCDC process has responded, or if only a new setting could reach it. */
bool td_readiness_ticdc_responds(const struct td_readiness *readiness);

/* Returns why a drain of this pod would fail now, or NULL. The result feeds the metric
 * ticdc_drain_ready and its alert. It can change after the pod is Ready, because the sidecar checks
 * every 10 minutes whether TiCDC still accepts its credentials. */
const char *td_readiness_not_drainable_reason(const struct td_readiness *readiness);

#endif
