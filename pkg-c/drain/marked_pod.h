/* Tells the user about a pod that keeps running although TiCDC has marked its capture as draining
 * or drained. Such a pod is Ready, but takes no work until it restarts. If the other pods then
 * stop, nothing replicates. Only the user deletes it. */
#ifndef TD_DRAIN_MARKED_POD_H
#define TD_DRAIN_MARKED_POD_H

#include "api/context.h"
#include "messages/drain_status.h"

/* Whether a marked pod can be deleted without stopping any work. */
enum td_restart_advice {
	/* The pod is unknown, is being deleted, or is still being drained for a DrainRequest. */
	TD_RESTART_NOT_ADVISED,
	/* An open DrainRequest shows the pod as Drained. */
	TD_RESTART_IS_EMPTY,
	/* The pod's sidecar runs, so its hook waits for any work that is left. */
	TD_RESTART_HAS_HOOK,
	/* The pod may hold work, and no hook would wait for it. */
	TD_RESTART_ONCE_EMPTY,
};

/* Returns the advice for the pod that this drain waits for, according to the caches. */
enum td_restart_advice td_marked_pod_advice(const struct td_context *context, const char *pod);

/* Appends the command that restarts that pod to the message. */
void td_marked_pod_append_advice(enum td_restart_advice advice, const char *pod,
				 char message[TD_MESSAGE_MAX]);

/* True if a DrainRequest has given up a drain that TiCDC has begun. TiCDC cannot cancel it. */
bool td_marked_pod_is_left_behind(const struct td_core *core);

/* Appends to the message that the core's own pod must restart, and how. */
void td_marked_pod_append_own_advice(const struct td_core *core, const char *pod,
				     char message[TD_MESSAGE_MAX]);

/* Records the Warning DrainedPodStillRuns if the core's own pod was left behind, or has run on for
 * a minute after its drain. *warned_ms starts at 0, and keeps the time of the last Warning. */
void td_marked_pod_warn(const struct td_context *context, const struct td_core *core,
			int64_t *warned_ms);

#endif
