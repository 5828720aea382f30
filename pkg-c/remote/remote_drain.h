/* Drains a pod from outside, when the pod's own sidecar cannot do it. For example, the sidecar of
 * pod A is missing, is down, has never written a status, or is rejected by TiCDC. The sidecar of
 * pod B, or the controller, then drains pod A. The code calls this a "remote drain", and calls the
 * process that does it the "helper".
 *
 * The helper runs the same drain code as any sidecar (drain/target.h), and handles pod A's
 * DrainRequests. If pod A terminates, the helper keeps it empty until it is gone. The helper cannot
 * release pod A's preStop hook, because the hook only calls pod A's sidecar.
 *
 * The sidecars of Ready pods try to become the helper 10 s apart, in the order of their pod names.
 * The controller also tries, and waits at most 20 s for its turn.
 *
 * The caches may be stale, so the helper first confirms the failure with a GET of pod A and its
 * DrainRequest. From then on the drain works without the API server. The helper stops when another
 * sidecar or the controller takes over the DrainRequest's status (reports/write_policy.h). */
#ifndef TD_REMOTE_REMOTE_DRAIN_H
#define TD_REMOTE_REMOTE_DRAIN_H

#include "api/context.h"

struct td_remote_drain;

struct td_remote_drain_options {
	/* If true, other pods are drained only while the local pod is Ready and not terminating. */
	bool needs_ready_pod;
	/* A pod waits 10 s * min(rank, rank_max) before it takes over another pod's drain, so that
	 * the pods do not all act at once. Its rank is its position in order of name. */
	unsigned rank_max;
};

struct td_remote_drain *td_remote_drain_new(const struct td_context *context,
					    const struct td_remote_drain_options *options);

/* Schedules a reconcile. Call this function when a pod or a DrainRequest has changed. */
void td_remote_drain_enqueue(struct td_remote_drain *remote);

#endif
