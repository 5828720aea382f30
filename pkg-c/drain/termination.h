/* Decides whether a pod is terminating, and how long its drain may take. Pure.
 *
 * A pod terminates if it has a deletionTimestamp, or if the preStop hooks of both containers wait:
 * neither a node shutdown nor an eviction by the kubelet sets a deletionTimestamp. A hook that
 * waits alone belongs to a container that restarts, and nothing is moved for that. */
#ifndef TD_DRAIN_TERMINATION_H
#define TD_DRAIN_TERMINATION_H

#include "coordinator/core.h"
#include "kube/informer.h"
#include "api/pod.h"
#include "settings/config.h"

/* How long a hook waits for the other hook. A node that evicts pods can be slow. */
#define TD_HOOK_ALONE_MS 10000
/* The time for writing the final status before the sidecar stops. */
#define TD_LAST_REPORT_MS 3000

/* The termination of a pod. It starts zeroed. */
struct td_termination {
	bool is_terminating;
	/* The grace period was shortened during the termination. */
	bool is_grace_shortened;
	/* The gate stays shut at the deadline, because of --on-timeout=Hold. A shortened grace
	 * period ends that. */
	bool holds_gate;
	/* The termination is only assumed, from TiCDC's hook in a pod that was never seen. */
	bool is_assumed;
	/* Since when the sidecar's hook waits without TiCDC's hook, or 0. */
	int64_t sidecar_hook_alone_ms;
	/* When the termination was first noticed. */
	int64_t since_ms;
	/* The shortest grace period that was granted. */
	int64_t grace_ms;
	/* When TiCDC must get SIGTERM: the end of the grace period, less a reserve for its
	 * shutdown. */
	int64_t deadline_ms;
	/* When the drain ends: at the deadline, or nearly at the end of the grace period if the
	 * gate stays shut. */
	int64_t until_ms;
};

/* Updates the termination. pod is NULL if the cache does not have it. The hook times say since when
 * each hook waits, and are INT64_MAX if it does not. config has the defaults for an unseen pod. */
void td_termination_update(struct td_termination *termination, const struct td_kube_object *pod,
			   int64_t ticdc_hook_ms, int64_t sidecar_hook_ms,
			   const struct td_config *config, int64_t now_ms);

#endif
