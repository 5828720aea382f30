/* The timing of the prechecks (prechecks.h): when each check is repeated, how long its result stays
 * valid, and how long an error must persist before the check fails. This module does no I/O.
 *
 * The rarest checks are repeated every 15 minutes (check_table.c), so a reported result can be that
 * old. The results are current only while the controller is Ready. */
#ifndef TD_CONTROLLER_CHECK_SCHEDULE_H
#define TD_CONTROLLER_CHECK_SCHEDULE_H

#include "base/error.h"
#include "base/clock.h"
#include "controller/plan/snapshot.h"
#include "controller/queue/query_time.h"

/* How often a check is repeated. */
struct td_check_timing {
	/* The period in seconds: while the rollout has nothing to do, while it waits, and while it
	 * drains a pod. */
	int idle_s;
	int waiting_s;
	int draining_s;
	/* True if the controller needs a recent result before it updates, drains or evicts a pod.
	 */
	bool guards_action;
	/* True if the request passes admission webhooks, and so can take half a minute. */
	bool is_slow;
};

enum td_result_kind {
	TD_RESULT_NONE,
	/* The check does not apply, for example because the pods have no Service. This result does
	 * not expire, and is valid until the check's inputs change. */
	TD_RESULT_SKIPPED,
	TD_RESULT_ANSWERED,
};

/* The state of one check's latest result. The struct starts zeroed. */
struct td_check_result {
	enum td_result_kind kind;
	/* A hash of the inputs with which the check ran, such as the pod's uid. */
	uint64_t key;
	struct td_query_time time;
	/* After this time the result is too old to be reported. */
	int64_t expires_ms;
	/* The current run of negative results, such as evictions that a PodDisruptionBudget
	 * forbids. While it lasts, a rollout repeats the check sooner. */
	struct td_streak refusals;
	/* The current run of transient errors, and the time of the latest one. */
	struct td_streak errors;
	int64_t error_ms;
	/* True if the requests have been failing for long enough to report the error. */
	bool error_lasts;
	/* The current run of those errors that are denials: see td_error_is_denial(). */
	struct td_streak denials;
};

struct td_check_demand {
	enum td_pace pace;
	/* The time of the controller's last action on a pod: an image update, a drain or an
	 * eviction. The next action needs checks that were sent after this time. */
	int64_t action_ms;
	struct td_check_timing timing;
};

/* Returns when to retry a request that last failed at last_ms. The wait grows with the duration of
 * the failures, from 1 s up to 10 s. */
int64_t td_streak_retry_ms(const struct td_streak *streak, int64_t last_ms);

bool td_check_is_valid(const struct td_check_result *result, uint64_t key, int64_t now_ms);

/* Returns when the check must be sent next. Also sets result->expires_ms, the time until which the
 * stored result may be used. */
int64_t td_check_schedule(struct td_check_result *result, uint64_t key,
			  const struct td_check_demand *demand);

/* Returns how long this error must persist before the check is reported as failed, or 0 to report
 * it at once. Even a 401 or an RBAC denial is not reported at once, because a starting API server
 * returns those.
 *
 * Set is_urgent while a drained pod sits idle, waiting for its eviction. A failed call to an
 * admission webhook is then reported sooner. */
int64_t td_error_patience_ms(const struct td_error *err, bool is_urgent);

#endif
