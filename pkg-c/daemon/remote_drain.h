/* Drains another pod when that pod's own sidecar cannot: the sidecar is missing, is down, has never
 * written a status, or is rejected by TiCDC. The daemon that does such a remote drain is called the
 * "helper".
 *
 * The helper does what the pod's own sidecar would, with the same code (drain/target.h). It serves
 * the pod's DrainRequests. If the pod terminates, it drains it while the preStop hook retries, and
 * keeps it empty until it is gone. A helper never releases a hook.
 *
 * The daemons do not all start at once. Of the sidecars in Ready pods, the first by name starts
 * immediately, and another follows every 10 s. The controller waits at most 20 s. The caches may be
 * stale, so a remote drain begins only after a direct read from the API server confirms the need.
 * From then on it works without the API server. It ends when the DrainRequest names another writer
 * (drain/write_policy.h). */
#ifndef TD_DAEMON_REMOTE_DRAIN_H
#define TD_DAEMON_REMOTE_DRAIN_H

#include "api/context.h"

struct td_remote_drain;

struct td_remote_drain_options {
	/* The daemon helps only while the cache shows its pod as Ready and not terminating. */
	bool needs_ready_pod;
	/* The upper limit of this daemon's rank. The rank is the number of daemons that get 10 s
	 * each to start a remote drain before this daemon does. */
	unsigned rank_max;
};

struct td_remote_drain *td_remote_drain_new(const struct td_context *context,
					    const struct td_remote_drain_options *options);
struct td_remote_drain *td_remote_drain_free(struct td_remote_drain *remote);

/* Schedules a reconcile. Call this function when a pod or a DrainRequest has changed. */
void td_remote_drain_enqueue(struct td_remote_drain *remote);

#endif
