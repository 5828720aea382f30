/* Carries out the plan's action. These are the only requests by which the controller changes a pod.
 * At most one request is in flight. Each names the uid of its object, and is retried with
 * backoff. */
#ifndef TD_CONTROLLER_ACTIONS_H
#define TD_CONTROLLER_ACTIONS_H

#include "controller/observe.h"

/* Sends the rollout's actions, one at a time. To initialize the struct, set queue and observer, and
 * zero the other members. */
struct td_actions {
	struct td_queue *queue;
	/* Each action and its result are entered into the observer's ledger and history. */
	struct td_observer *observer;

	/* The last action, and how often it was sent in a row. */
	enum td_action action;
	char pod_name[TD_NAME_MAX];
	char pod_uid[TD_UID_MAX];
	unsigned repeats;
	int64_t next_ms;
	struct td_queue_call call;
};

/* True if no action is in flight, and the wait after the last action is over. */
bool td_actions_ready_or_wake(const struct td_actions *actions, struct td_clock *clock);

/* Sends the request for plan->action. The plan must come from the observer's current snapshot, and
 * must have an action. */
void td_actions_start(struct td_actions *actions, const struct td_sidecartemplate *template,
		      const struct td_plan *plan);

#endif
