/* The sidecar's readiness checks. They verify that the pod could be drained (hooks, permissions,
 * access to TiCDC), and that the changefeeds have caught up since the pod was replaced. The next
 * pod's tables come here as soon as this pod is Ready, so they also wait for TiCDC to open its
 * sinks. After a drain, they wait for the rebalance to begin.
 *
 * The checks run when the pod starts. The pod becomes Ready without them if they find a fault
 * (daemon/fault.h), or if the drains are off. Once Ready, the pod stays so, because it would
 * otherwise lose its traffic. After a restart of the sidecar's container all checks run again,
 * except for those waits. */
#ifndef TD_SIDECAR_READINESS_H
#define TD_SIDECAR_READINESS_H

#include "daemon/daemon.h"

struct td_readiness;

/* Starts the readiness checks. They set *family to the way in which this TiCDC can be drained. Keep
 * *memory and *family in struct td_shared_state, which survives a crash of this process. */
struct td_readiness *td_readiness_new(const struct td_context *context,
				      struct td_readiness_memory *memory, enum td_family *family);

/* Makes the pod Ready if the drains are off. Call it when the off switch may have changed. */
void td_readiness_follow_switch(struct td_readiness *readiness);

/* Repeats the checks of the token and the login, unless that has just been done. Call it while a
 * stop waits in vain, because either may have changed since the last check. */
void td_readiness_recheck(struct td_readiness *readiness);

/* Returns the sidecar's fault and what to do about it, or NULL. */
const char *td_readiness_fault(const struct td_readiness *readiness);

/* Returns the same if the fault limits the pod's stop, and otherwise NULL. */
const char *td_readiness_lasting_fault(const struct td_readiness *readiness);

/* Returns why the checks of the login keep getting no verdict, as without TiDB or PD, or NULL. */
const struct td_error *td_readiness_lasting_trial_error(const struct td_readiness *readiness);

/* True if the fault keeps the sidecar from using TiCDC. */
bool td_readiness_lacks_ticdc(const struct td_readiness *readiness);

/* Returns what is missing and what to do about it, or NULL if the pod is ready. */
const char *td_readiness_not_ready_reason(const struct td_readiness *readiness);

/* True once the local TiCDC process has responded, or if only a new setting could reach it. */
bool td_readiness_ticdc_responds(const struct td_readiness *readiness);

/* Returns why a drain of this pod would fail now, or NULL. The result feeds the metric
 * ticdc_drain_ready and its alert. It can change after the pod is Ready, because the sidecar checks
 * every 10 minutes whether the API server and TiCDC still accept its credentials. */
const char *td_readiness_not_drainable_reason(const struct td_readiness *readiness);

#endif
