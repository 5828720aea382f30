/* Tells the user about a pod that keeps running although TiCDC has marked its capture as draining
 * or drained. Such a pod is Ready, but takes no work until it restarts. If the other pods then
 * stop, nothing replicates. The user deletes it, unless a DrainRequest has asked the
 * controller for that. */
#ifndef TD_REPORTS_MARKED_POD_H
#define TD_REPORTS_MARKED_POD_H

#include "api/context.h"
#include "messages/drain_status.h"

/* Whether a marked pod can be deleted without stopping any work. */
enum td_restart_advice {
	/* The pod is unknown, is being deleted, or is still being drained for a DrainRequest. */
	TD_RESTART_NOT_ADVISED,
	/* An open DrainRequest has asked the controller to restart the pod. */
	TD_RESTART_IS_PLANNED,
	/* An open DrainRequest shows the pod as Drained. */
	TD_RESTART_IS_EMPTY,
	/* The pod's sidecar runs, so its hook waits for any work that is left. */
	TD_RESTART_HAS_HOOK,
	/* The pod may have work, and no hook would wait for it. */
	TD_RESTART_ONCE_EMPTY,
};

/* Returns the advice for the pod that this drain waits for, according to the caches. */
enum td_restart_advice td_marked_pod_advice(const struct td_context *context, const char *pod);

/* Returns the name of the user's DrainRequest for the pod, or NULL. A command that deletes the pod
 * deletes that request, too: it would go on saying Drained, and never drain the new pod. */
const char *td_marked_pod_request(const struct td_context *context, const char *pod);

/* Extends the deletion of a pod, with which the message ends, to `request`. That may be NULL. */
void td_marked_pod_append_request(const char *request, char message[TD_MESSAGE_MAX]);

/* Appends the command that restarts that pod to the message. */
void td_marked_pod_append_advice(enum td_restart_advice advice, const char *pod,
				 const char *request, char message[TD_MESSAGE_MAX]);

/* True if a DrainRequest has given up a drain that TiCDC has begun. TiCDC cannot cancel it. */
bool td_marked_pod_is_left_behind(const struct td_core *core);

/* Appends to the message that the core's own pod must restart, and how. is_planned is true if the
 * request has asked the controller for that. */
void td_marked_pod_append_own_advice(const struct td_core *core, const char *pod,
				     const char *request, bool is_planned,
				     char message[TD_MESSAGE_MAX]);

/* Writes the message of a drained pod that the controller restarts at due_wall_ms. */
void td_marked_pod_describe_kept(const struct td_core *core, const char *pod, int64_t due_wall_ms,
				 struct td_drain_status *status);

/* Records the Warning DrainedPodStillRuns if the core's own pod was left behind, or has run on for
 * a minute after its drain, or beyond its DrainRequest. *warned_ms starts at 0, and keeps the time
 * of the last Warning. The next Warning comes no sooner than a minute after *warned_ms. */
void td_marked_pod_warn(const struct td_context *context, const struct td_core *core,
			int64_t *warned_ms);

#endif
