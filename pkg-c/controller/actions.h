/* Sends the requests by which the rollout changes a pod. These "actions" update the
 * sidecar's image, create or delete a DrainRequest, and evict or delete the pod. plan.h decides
 * which action is next.
 *
 * At most one request is in flight. A repeated action is sent with backoff. */
#ifndef TD_CONTROLLER_ACTIONS_H
#define TD_CONTROLLER_ACTIONS_H

#include "controller/observe.h"
#include "controller/queue/queue.h"

/* Sends the rollout's requests that change a pod, one at a time. To initialize the struct, set
 * queue and observer, and zero the other members. */
struct td_actions {
	struct td_queue *queue;
	/* The observer records each action for later reconciles: which pod is being replaced, and
	 * whether the request has failed. */
	struct td_observer *observer;

	/* The action that was sent last, and the pod that it was for. */
	enum td_action action;
	char pod_name[TD_NAME_MAX];
	char pod_uid[TD_UID_MAX];
	/* For an action that stops the pod: the message of its Event, or "". */
	char justification[TD_PLAN_MESSAGE_MAX];
	/* How often the same action was sent for the same pod in a row. */
	unsigned repeats;
	/* The next action must not be sent before this time. */
	int64_t next_ms;
	struct td_queue_call call;
};

/* True if the controller may send its next request that changes a pod: the previous request has
 * ended, and the backoff after it is over. During the backoff, schedules a reconcile for its
 * end. */
bool td_actions_ready_or_wake(const struct td_actions *actions, struct td_clock *clock);

/* Sends the API request that carries out plan->action, such as the pod's eviction. The action must
 * not be TD_ACTION_NONE, and the plan must have been made in this reconcile. */
void td_actions_start(struct td_actions *actions, const struct td_sidecartemplate *template,
		      const struct td_plan *plan);

#endif
