/* The history of each pod: how long it has been in its state, and what the controller has tried
 * with it. A new controller starts without a history, which only makes it wait longer. This module
 * does no I/O. */
#ifndef TD_CONTROLLER_HISTORY_H
#define TD_CONTROLLER_HISTORY_H

#include "base/error.h"
#include "controller/clock.h"
#include "controller/plan.h"

struct td_pod_history {
	char uid[TD_UID_MAX];

	int64_t ready_since_ms;
	/* The lastTransitionTime of Ready, as last seen. */
	int64_t ready_changed_wall_ms;
	/* How often ready has changed since the pod was last Ready for 10 s. */
	unsigned ready_changes;
	bool ready;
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

	/* A hash of the pod's DrainRequest and its phase, or 0 before the pod is first observed. */
	uint64_t drain_key;
	int64_t drain_since_ms;
	/* The restarts of TiCDC's container at drain_since_ms. */
	int64_t drain_restarts;
	/* How many drains of this pod have failed since the controller started, or since the spec
	 * last changed. */
	unsigned drain_failures;
	struct td_streak drain_unconfirmed;

	/* How the pod's last dry-run DrainRequest has ended, or TD_DRY_DRAIN_NOT_NEEDED if none has
	 * ended yet. */
	enum td_dry_drain dry_drain;
	struct td_streak dry_drain_pending;

	/* The number of actions that have failed in a row. action_error is set once there are
	 * enough failures to report. */
	unsigned action_failures;
	char action_error[sizeof(((struct td_error *)0)->text)];
};

/* The histories of all selected pods. The struct starts zeroed. */
struct td_history {
	struct td_pod_history *pods;
	size_t count;
};

void td_history_done(struct td_history *history);

/* Reorders the histories so that history->pods[i] belongs to pods[i]. New pods get an empty
 * history, and the histories of all other pods are dropped. */
void td_history_align(struct td_history *history, const struct td_kube_object *const *pods,
		      size_t count, int64_t now_ms);

/* Returns the history of the pod with this uid, or NULL if the pod is gone. */
struct td_pod_history *td_history_find(const struct td_history *history, const char *uid);

/* Forgets failed attempts, because they may succeed with a new spec. */
void td_history_forget_attempts(struct td_history *history);

/* The td_history_follow_* functions record the present state, and fill in the members of *ret
 * that depend on the history. */
void td_history_follow_pod(struct td_pod_history *history, const struct td_pod_info *pod,
			   int64_t min_ready_ms, struct td_clock *clock,
			   struct td_pod_snapshot *ret);
/* Follows the pod's DrainRequest, whose timeout is timeout_ms. restarts is the restart count of
 * TiCDC's container. */
void td_history_follow_drain(struct td_pod_history *history, int64_t timeout_ms, int64_t restarts,
			     struct td_clock *clock, struct td_drain_snapshot *ret);
/* Follows the pod's dry-run DrainRequest. request is NULL if there is none. */
void td_history_follow_dry_drain(struct td_pod_history *history,
				 const struct td_drainrequest *request, int64_t now_ms,
				 struct td_pod_snapshot *ret);

void td_history_record_action(struct td_pod_history *history, enum td_action action,
			      const struct td_error *err, int64_t now_ms);

#endif
