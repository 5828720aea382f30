/* Decides the rollout's next step from a snapshot of the cluster. The result is a "plan": the
 * situation that the status reports, and the action to take, such as evicting a pod. plan.c makes
 * the decision, and plan_text.c writes the status message. This module does no I/O. */
#ifndef TD_CONTROLLER_PLAN_H
#define TD_CONTROLLER_PLAN_H

#include "controller/plan/situation.h"
#include "controller/plan/snapshot.h"

enum td_action {
	TD_ACTION_NONE,
	TD_ACTION_UPDATE_IMAGE,
	TD_ACTION_DRAIN,
	/* Deletes a DrainRequest that has failed or expired, so that another can be created. */
	TD_ACTION_DELETE_REQUEST,
	TD_ACTION_EVICT,
	/* Takes the place of an eviction that a budget refuses (td_stop_bypasses_budget). */
	TD_ACTION_DELETE_POD,
};

static inline bool td_action_stops_pod(enum td_action action)
{
	return action == TD_ACTION_EVICT || action == TD_ACTION_DELETE_POD;
}

/* The SidecarTemplate's overall state. READY sets the condition Ready=True, and STALLED sets
 * Stalled=True. With PROGRESSING, both are False. */
enum td_health { TD_HEALTH_PROGRESSING, TD_HEALTH_READY, TD_HEALTH_STALLED };

/* The decision of one reconcile. Its pointers are borrowed from the snapshot. */
struct td_plan {
	enum td_situation situation;
	/* The pod that the status reports on and that the action applies to, or NULL. */
	const struct td_pod_snapshot *pod;
	/* The condition of the failed check that blocks the rollout, or NULL. */
	const struct td_condition *check;
	/* The change to make to the pod now. TD_ACTION_NONE unless all safety checks pass. */
	enum td_action action;
	enum td_pace pace;
};

/* Returns the next pod to update, or NULL if no pod needs an update. */
const struct td_pod_snapshot *td_plan_next_pod(const struct td_snapshot *snapshot);

/* Returns the pod that the checks before an update (prechecks.h) should examine, or NULL if there
 * are no pods. That is the next pod to update, if any pod needs an update.
 *
 * The choice must not depend on the checks' results. Switching to another pod discards the results,
 * so the choice could flip back and forth forever. */
const struct td_pod_snapshot *td_plan_subject(const struct td_snapshot *snapshot);

struct td_plan td_plan_next_action(const struct td_snapshot *snapshot);

/* Returns the value of status.reason. That is the situation's reason, except that no obstacle
 * displaces Draining while that state is the only record of a drain. */
const char *td_plan_reason(const struct td_plan *plan);
const char *td_situation_reason(enum td_situation situation);
enum td_health td_situation_health(enum td_situation situation);

#define TD_PLAN_MESSAGE_MAX 2048

/* Writes status.message: the current situation, and what the user can do about it. */
void td_plan_message(const struct td_snapshot *snapshot, const struct td_plan *plan,
		     char into[TD_PLAN_MESSAGE_MAX]);

/* Writes the message of the Event that says why the plan stops its pod. It is "" for an ordinary
 * eviction, which needs no such Event. */
void td_plan_justify_stop(const struct td_snapshot *snapshot, const struct td_plan *plan,
			  char into[TD_PLAN_MESSAGE_MAX]);

/* These return the SidecarTemplate's status.pods (how many pods there should be) and status.updated
 * (how many match the template). */
int64_t td_count_pods(const struct td_snapshot *snapshot);
int64_t td_count_updated(const struct td_snapshot *snapshot);

#endif
