/* Drains another pod when that pod's own sidecar cannot: the sidecar is missing, is down, has never
 * written a status, or is rejected by TiCDC. The code calls this a "remote drain", and the daemon
 * that does it the "helper".
 *
 * The helper runs the same code as the pod's own sidecar would (drain/target.h). It handles the
 * pod's DrainRequests. If the pod terminates, the helper drains it and keeps it empty until it is
 * gone. Meanwhile the pod's preStop hook keeps retrying its own sidecar: a helper never releases
 * it.
 *
 * The sidecars of Ready pods take turns to become the helper, 10 s apart, in the order of their pod
 * names. The controller waits at most 20 s for its turn. The caches may be stale, so the helper
 * first confirms the need with a GET. From then on the drain works without the API server. It ends
 * when another daemon takes over the DrainRequest's status (drain/write_policy.h). */
#ifndef TD_DAEMON_REMOTE_DRAIN_H
#define TD_DAEMON_REMOTE_DRAIN_H

#include "api/context.h"

struct td_remote_drain;

struct td_remote_drain_options {
	/* If true, this daemon drains other pods only while its own pod is Ready and not
	 * terminating. */
	bool needs_ready_pod;
	/* The daemons take turns, 10 s apart, to take over the drain from a failed sidecar. This
	 * daemon waits for at most this many turns. */
	unsigned rank_max;
};

struct td_remote_drain *td_remote_drain_new(const struct td_context *context,
					    const struct td_remote_drain_options *options);
struct td_remote_drain *td_remote_drain_free(struct td_remote_drain *remote);

/* Schedules a reconcile. Call this function when a pod or a DrainRequest has changed. */
void td_remote_drain_enqueue(struct td_remote_drain *remote);

#endif
