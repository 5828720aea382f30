/* The core's input from Kubernetes: whether a drain is wanted, and the state of the pods. */
#ifndef TD_CORE_DESIRED_H
#define TD_CORE_DESIRED_H

#include "core/types.h"

/* The place of a request with restartAfterSeconds in a rolling restart, as Kubernetes shows it. */
struct td_restart_turn {
	/* True if the drain is for such a request, which has yet to drain its pod. */
	bool is_needed;
	/* Another pod that is kept empty, is terminating, or has gone without a replacement. */
	char pod_away[TD_NAME_MAX];
	/* Another pod whose request comes first. Each name is "" if there is no such pod. */
	char pod_ahead[TD_NAME_MAX];
};

/* The open pauses in the reports of the TiCDC cluster. */
struct td_open_pauses {
	bool has_any;
	/* True if any of them is not overdue by TD_RESUME_STUCK_MS. */
	bool may_end_soon;
	/* When the newest was recorded. */
	int64_t paused_wall_ms;
	/* True if that was so recent that its changefeeds may still be closing. */
	bool may_be_closing;
	/* True if a sidecar may be about to request a pause. */
	bool is_pausing;
	/* True if a daemon may be requesting a resume. */
	bool is_resuming;
};

/* What is known of the automatic pauses, while a drain is wanted (pauses.h). */
struct td_seen_pauses {
	struct td_open_pauses open;
	/* The rest is set only in a terminating pod. True if its own pauser has a batch under way,
	 * and if that has requested any pause. */
	bool is_pauser_busy;
	bool has_requested;
	/* True if the API server refuses to write the pod's report, without which nothing is
	 * paused.
	 */
	bool is_report_refused;
	/* True if the cluster has no other pod that could be elected. */
	bool is_only_pod;
};

struct td_desired {
	bool pod_terminating;
	/* The pod is terminating, and TiCDC's preStop hook waits for the sidecar's response. */
	bool hook_waits;
	/* When that hook disconnected before its release, or 0. */
	int64_t hook_left_ms;
	/* A DrainRequest asks to drain the capture even though its pod is not terminating. */
	bool requested;
	struct td_restart_turn turn;
	struct td_seen_pauses pauses;
	/* A DrainRequest asks what a drain would move. Nothing is changed in TiCDC. */
	bool dry_run;
	bool namespace_terminating;
	/* True if the TiCDC process is known not to be running. */
	bool is_down;
	/* The TiCDC process has exited, and did so after the pod began to terminate. */
	bool has_ended;
	/* True if another daemon is in charge of the drain's status. A helper is in charge only
	 * once the status names it. */
	bool has_other_writer;
	/* True if this sidecar is draining the capture of another pod (a "remote drain").
	 * The value never changes. */
	bool is_remote;
	/* True while the sidecar has not read the pod's spec, and so has to guess TiCDC's port
	 * (8300) or the name in its certificate (127.0.0.1). */
	bool endpoint_is_guess;
	/* True if the pod is on the host network, and does not tell TiCDC's port. No request can
	 * then be sent to its TiCDC. */
	bool lacks_port;
	/* True if the pod's own sidecar has a fault (daemon/fault.h), and no helper is at work. */
	bool has_fault;
	/* When the drain or the dry run was requested. */
	int64_t since_ms;
	/* When the drain times out, or 0 for never. */
	int64_t deadline_ms;
	/* The time by which --on-timeout=Hold has extended deadline_ms. */
	int64_t extension_ms;
	/* How long after SIGTERM the hook's exit timer will end TiCDC, or 0. Only messages use it.
	 */
	int64_t exit_timer_ms;
	/* The value of --pause-lagging-seconds, or 0 if the pause is off. */
	int64_t lag_limit_ms;
	/* True with --on-timeout=Hold: a terminating pod also waits for hopeless work (lag.h). */
	bool waits_for_hopeless;
	/* True if no hook will keep the pod once it is deleted, so that it may stop at any moment.
	 */
	bool stops_at_once;
	/* True if the sidecar may move tables in batches. */
	bool allows_batches;
	/* The number of other TiCDC pods that are terminating. */
	unsigned peers_terminating;
	/* All TiCDC pods are terminating (a "full stop"). */
	bool all_terminating;
	/* A pod has gone during the full stop, and its replacement could be created now. */
	bool replacement_is_due;
};

/* True if a and b are equal. Ignores is_remote, which never changes. */
bool td_desired_equal(const struct td_desired *a, const struct td_desired *b);

#endif
