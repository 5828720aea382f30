/* Decides whether a pod is terminating, and how long its drain may take. It does no I/O.
 *
 * A pod is terminating if it has a deletionTimestamp, or if the preStop hooks of both containers
 * are waiting. The second rule is needed because a node shutdown or an eviction by the kubelet sets
 * no deletionTimestamp. If only one hook waits, only its container is restarting, and the pod is
 * not drained. */
#ifndef TD_API_TERMINATION_H
#define TD_API_TERMINATION_H

#include "kube/informer.h"
#include "api/pod.h"
#include "messages/drain_types.h"
#include "settings/config.h"

/* When one container's preStop hook arrives, the sidecar waits this long for the other container's
 * hook. If both arrive, the whole pod is stopping. The wait is long because a node that is evicting
 * pods can be slow to start the hooks. */
#define TD_HOOK_ALONE_MS 10000
/* How much time the sidecar is given to write the final status before it stops. */
#define TD_LAST_REPORT_MS 3000

/* What TiCDC's preStop hook did last, also for a restart of its container. */
struct td_hook_record {
	enum {
		TD_HOOK_NEVER_CAME,
		TD_HOOK_WAITS,
		/* The sidecar has ended the connection. */
		TD_HOOK_DISMISSED,
		/* The hook has ended the connection, at left_ms. */
		TD_HOOK_LEFT,
	} last;
	int64_t left_ms;
};

/* The image of the sidecar's container. The kubelet restarts a container whose image changes. */
struct td_image_record {
	/* td_pod.sidecar_image when this container first read its pod, or 0. */
	uint64_t first;
	bool has_changed;
};

/* The setting --max-drain-seconds, as it was when a termination began. */
struct td_drain_limit {
	struct td_limit seconds;
	/* When that was, or 0 before the termination. */
	int64_t since_ms;
};

/* The termination of a pod. It starts zeroed. */
struct td_termination {
	bool is_terminating;
	/* The grace period was shortened during the termination. */
	bool is_grace_shortened;
	/* True if the sidecar keeps blocking TiCDC's preStop hook after the drain's deadline
	 * (--on-timeout=Hold). Shortening the pod's grace period cancels this. */
	bool blocks_after_deadline;
	/* True if the termination is a guess: TiCDC's preStop hook is waiting, but the pod could
	 * not be read from the API server. */
	bool is_assumed;
	/* Since when the sidecar's preStop hook has been waiting without TiCDC's hook, or 0. If
	 * TiCDC's hook does not connect, it is late, or its container is down. */
	int64_t sidecar_hook_alone_ms;
	/* When the kubelet ran the sidecar's preStop hook for this termination, or 0. */
	int64_t hooks_run_ms;
	/* True if TiCDC's process has changed since hooks_run_ms. */
	bool has_new_process;
	struct td_hook_record ticdc_hook;
	struct td_image_record image;
	/* When the termination was first noticed. */
	int64_t since_ms;
	/* The pod's grace period. Deleting the pod again can shorten it, but never extend it. */
	int64_t grace_ms;
	struct td_drain_limit limit;
	/* True if that limit, and not the grace period, has set until_ms. */
	bool is_limited;
	/* When TiCDC must get SIGTERM: the end of the grace period, less a reserve for its
	 * shutdown. */
	int64_t deadline_ms;
	/* The time at which the drain gives up. Normally this is deadline_ms, which leaves TiCDC
	 * part of the grace period to shut down. With --on-timeout=Hold it is shortly before the
	 * grace period ends. */
	int64_t until_ms;
	/* td_exit_within_ms() when the pod was last seen. A forced deletion removes the pod object,
	 * but does not make the kubelet kill TiCDC sooner. */
	int64_t exit_within_ms;
};

/* Updates *termination from the pod and its preStop hooks. `pod` is NULL if the cache does not have
 * the pod. ticdc_hook_ms and sidecar_hook_ms say when each hook began to wait, or are INT64_MAX if
 * it is not waiting. `config` supplies the default grace period. */
void td_termination_update(struct td_termination *termination, const struct td_kube_object *pod,
			   int64_t ticdc_hook_ms, int64_t sidecar_hook_ms,
			   const struct td_config *config, int64_t now_ms);

/* Starts to count --max-drain-seconds, unless that has begun. td_termination_update() does so, too,
 * but a helper sees a termination long before it takes over. */
void td_termination_start_limit(struct td_termination *termination, const struct td_config *config,
				int64_t now_ms);

/* True if the pod is terminating, and --max-drain-seconds=0 allows it no drain. */
bool td_termination_is_immediate(const struct td_termination *termination);

/* Call it before td_termination_update() when TiCDC's process has changed. An assumed
 * termination then ends unless a hook waits: only TiCDC's container has restarted, and the new
 * process must not be drained. */
void td_termination_observe_restart(struct td_termination *termination, int64_t ticdc_hook_ms,
				    int64_t sidecar_hook_ms);

/* Records that the sidecar itself has ended the connection of TiCDC's preStop hook, if it had one:
 * by a release, or by the end of a daemon. */
void td_termination_dismiss_hook(struct td_termination *termination);

/* Returns when TiCDC's preStop hook left during this termination without a release, or 0. */
int64_t td_termination_hook_left_ms(const struct td_termination *termination);

/* True if TiCDC's preStop hook has left without a release, or has never come and is overdue. */
bool td_termination_lacks_hook(const struct td_termination *termination, int64_t now_ms);

/* Returns what TiCDC's preStop hook has done wrong. responded_ms is the send time of the last
 * request to which TiCDC responded. Ask only when the sidecar has given up waiting for the hook. */
enum td_hook_fault td_termination_hook_fault(const struct td_termination *termination,
					     int64_t responded_ms);

#endif
