/* What is wanted of my capture? Derived from what is seen, by rules without clock or socket.
 *
 * The whole pod ends when it has a deletionTimestamp, or when the preStop hooks of both containers
 * wait: a node that shuts down and a kubelet that evicts write no deletionTimestamp. One hook alone
 * is a container that restarts: nothing is moved for that. */
#ifndef TD_DRAIN_TERMINATION_H
#define TD_DRAIN_TERMINATION_H

#include "coordinator/core.h"
#include "kube/informer.h"
#include "api/pod.h"
#include "settings/config.h"

#define TD_HOOK_ALONE_MS                                                                           \
	10000 /* so long one hook waits for the other: a node that evicts is a slow one */
#define TD_LAST_REPORT_MS 3000 /* for the last write of the report, before the sidecar stops */

/* The end of my pod. Starts as {0}. */
struct td_termination {
	bool is_terminating;
	bool is_grace_shortened; /* somebody has granted less since */
	bool holds_gate; /* the gate, when time is up: --on-timeout=Hold, and nobody is in a hurry
			  */
	bool is_assumed; /* by one hook alone, of a pod that was never seen */
	int64_t sidecar_hook_alone_ms; /* since when the sidecar's hook waits without TiCDC's; 0: it
					  does not */
	int64_t since_ms;    /* its first sign, by our own clock: dates of other machines decide
				nothing */
	int64_t grace_ms;    /* the shortest that was granted */
	int64_t deadline_ms; /* when TiCDC must be told to stop: the grace less a reserve for its
				own shutdown */
	int64_t until_ms; /* so long it is drained: the same, or if the gate stays shut, nearly all
			     of the grace */
};

/* mine: my pod, or NULL while it has not been seen. ticdc_hook_ms, sidecar_hook_ms: since when they
 * wait; INT64_MAX: they do not. config: what cannot be read off the pod. */
void td_termination_update(struct td_termination *ending, const struct td_kube_object *mine,
			   int64_t ticdc_hook_ms, int64_t sidecar_hook_ms,
			   const struct td_config *config, int64_t now_ms);

#endif
