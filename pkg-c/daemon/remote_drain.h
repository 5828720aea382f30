/* Drains the pods whose own sidecar cannot: it is missing, down or has never reported, or TiCDC
 * refuses it. The daemon that does such a remote drain is called the "helper".
 *
 * The helper does what the pod's own sidecar would, with the same code (drain/target.h). It serves
 * the pod's DrainRequests. If the pod terminates, it drains it while the preStop hook retries, and
 * keeps it empty until it is gone. A helper never releases a hook.
 *
 * The daemons take turns: the first sidecar by name that runs in a Ready pod, then a further daemon
 * every 10 s, and the controller after at most 20 s. The caches only raise the suspicion that a pod
 * needs help. Help begins when a live read confirms it, and then goes on without the API server. It
 * ends when the object names another writer (drain/write_policy.h). */
#ifndef TD_DAEMON_REMOTE_DRAIN_H
#define TD_DAEMON_REMOTE_DRAIN_H

#include "api/context.h"

struct td_remote_drain;

struct td_remote_drain_options {
	/* The daemon helps only while the cache shows its pod as Ready and not terminating. */
	bool needs_ready_pod;
	/* The daemon waits for at most so many daemons before it. */
	unsigned rank_max;
};

struct td_remote_drain *td_remote_drain_new(const struct td_context *context,
					    const struct td_remote_drain_options *options);
struct td_remote_drain *td_remote_drain_free(struct td_remote_drain *remote);

/* Call it when a pod or a DrainRequest has changed. */
void td_remote_drain_enqueue(struct td_remote_drain *remote);

#endif
