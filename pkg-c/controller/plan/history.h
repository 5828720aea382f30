/* What the controller remembers about each pod between reconciles: how long the pod has been in its
 * state, and which attempts to update it have failed. This is kept only in memory, so after a
 * restart the controller begins its waits again. This module does no I/O. */
#ifndef TD_CONTROLLER_HISTORY_H
#define TD_CONTROLLER_HISTORY_H

#include "base/error.h"
#include "base/clock.h"
#include "controller/plan/plan.h"
#include "controller/plan/restart.h"

/* Since when the DrainRequests of a pod have shown the same work as left. It outlasts a request
 * that times out and is created again. */
struct td_work_history {
	/* The last work_key of struct td_drain_snapshot, or 0 while the pod is not being drained.
	 */
	uint64_t key;
	int64_t since_ms;
	int64_t since_wall_ms;
	/* When the first DrainRequest was created. Its moves may have stopped a checkpoint. */
	int64_t drain_wall_ms;
};

struct td_pod_history {
	char uid[TD_UID_MAX];

	int64_t ready_since_ms;
	/* The last seen lastTransitionTime of the pod's Ready condition. */
	int64_t ready_changed_wall_ms;
	/* How often the pod's readiness has changed. The count is reset once the pod has stayed
	 * Ready for 10 s. */
	unsigned ready_changes;
	bool ready;
	bool has_been_available;
	/* True if the pod's eviction has succeeded. The watch may not show that yet. */
	bool evicted;
	struct td_streak terminating;

	struct td_streak image_update;
	unsigned image_updates;
	int64_t image_updated_ms;
	/* Why the sidecar's image cannot be changed in the running pod, and since when. The text is
	 * "" if no obstacle is known. */
	char image_refusal[TD_TEXT_MAX];
	int64_t image_refused_ms;

	/* Detects changes of the pod's DrainRequest. drain_key is a hash of the request's uid,
	 * phase and capture ID, and is 0 at first. drain_since_ms is when the hash last changed. */
	uint64_t drain_key;
	int64_t drain_since_ms;
	/* Runs from when the controller asked for the pod's DrainRequest, or else first saw it,
	 * until that request is gone. */
	struct td_streak request_lifetime;
	/* True if the controller has requested this pod's drain. TiCDC keeps the capture drained
	 * when the DrainRequest is deleted, so this outlasts the request. */
	bool drain_asked;
	/* The restart count of TiCDC's container when the DrainRequest entered its current
	 * phase. */
	int64_t drain_restarts;
	/* How many drains of this pod have failed since the controller started, or since the spec
	 * last changed. */
	unsigned drain_failures;
	struct td_streak drain_unconfirmed;
	/* Runs while the pod's DrainRequests wait for a lag, which was last seen at lag_wait_ms. */
	struct td_streak lag_wait;
	int64_t lag_wait_ms;
	struct td_work_history work;
	struct td_drained_process drained;
	/* Runs while a terminating pod waits for this pod, whose TiCDC does not respond. */
	struct td_streak awaited_in_silence;

	/* The result of the pod's last DrainRequest with spec.dryRun. The zero value,
	 * TD_PREVIEW_NOT_NEEDED, doubles as "no result yet". */
	enum td_preview_state preview;
	/* The changefeed for which that dry run said that a drain would wait, or "". */
	char previewed_changefeed[TD_NAME_MAX];
	struct td_streak preview_pending;

	/* How many requests to update, drain or evict this pod have failed in a row. After several
	 * failures, action_error is the last error, which the status then reports. */
	unsigned action_failures;
	char action_error[sizeof(((struct td_error *)0)->text)];
	bool may_not_delete;
};

/* The histories of all selected pods. The struct starts zeroed. */
struct td_history {
	struct td_pod_history *pods;
	size_t count;
};

void td_history_done(struct td_history *history);

/* Reorders the histories so that history->pods[i] belongs to pods[i]. A new pod gets an empty
 * history. The history of a pod that is not in `pods` is dropped. */
void td_history_align(struct td_history *history, const struct td_kube_object *const *pods,
		      size_t count, int64_t now_ms);

/* Returns the history of the pod with this uid, or NULL if the pod is gone. */
struct td_pod_history *td_history_find(const struct td_history *history, const char *uid);

/* Returns when any pod's readiness last changed, or when the controller first saw a pod. */
int64_t td_history_last_readiness_change_ms(const struct td_history *history);

/* Resets each pod's counts of failed drains, image updates and requests, and its wait for a
 * preview. Call it when the SidecarTemplate's spec has changed, because the new spec may fix those
 * failures. */
void td_history_forget_attempts(struct td_history *history);

/* Records the pod's current state in its history. Then sets the members of *ret that depend on how
 * long that state has lasted, such as `stable` and `stuck_reason`. */
void td_history_follow_pod(struct td_pod_history *history, const struct td_pod_info *pod,
			   int64_t min_ready_ms, struct td_clock *clock,
			   struct td_pod_snapshot *ret);
/* Records the phase of the pod's DrainRequest, which the caller has put in ret->phase. Sets
 * ret->process_changed if TiCDC has restarted since the drain, and ret->retry_due if a failed drain
 * may be retried.
 *
 * timeout_ms is the DrainRequest's timeout. `restarts` is the restart count of TiCDC's
 * container. */
void td_history_follow_drain(struct td_pod_history *history, int64_t timeout_ms, int64_t restarts,
			     struct td_clock *clock, struct td_drain_snapshot *ret);
/* Sets pod->drain_asked, unless TiCDC shows that the controller's drain is over. */
void td_history_follow_own_drain(struct td_pod_history *history, struct td_pod_snapshot *pod);

/* In a removal, rules out a drain that wrong values keep from beginning, once the helpers have had
 * their time, or from being confirmed. The user should not have to repair ticdc-drain to be rid of
 * it. */
void td_history_follow_removal(const struct td_pod_history *history, enum td_rollout_mode mode,
			       struct td_clock *clock, struct td_pod_snapshot *pod);
/* Records the work that the pod's DrainRequest shows as left. Returns true if that has been the
 * same for TD_NO_PROGRESS_MS. */
bool td_history_follow_work(struct td_work_history *work, const struct td_pod_snapshot *pod,
			    struct td_clock *clock);
/* Records the result of the pod's dry-run DrainRequest, and sets ret->preview and
 * ret->previewed_changefeed. request is NULL if the pod has no such request. */
void td_history_follow_preview(struct td_pod_history *history, enum td_rollout_mode mode,
			       const struct td_drainrequest *request, int64_t now_ms,
			       struct td_pod_snapshot *ret);

/* Call it when the request that creates the pod's DrainRequest is sent. */
void td_history_record_drain_sent(struct td_pod_history *history, int64_t now_ms);
void td_history_record_action(struct td_pod_history *history, enum td_action action,
			      const struct td_error *err, int64_t now_ms);

#endif
