/* Decides when a check is repeated, how long its result is valid, and when an error counts as a
 * result. Each result has a key: a hash of the generation, the pod and its other inputs. It does no
 * I/O. */
#ifndef TD_CONTROLLER_CHECK_SCHEDULE_H
#define TD_CONTROLLER_CHECK_SCHEDULE_H

#include "base/error.h"
#include "controller/clock.h"
#include "controller/snapshot.h"

/* Each check is one request. A check needs only the results of checks that are listed before it. */
enum td_check {
	TD_CHECK_TEMPLATE,
	TD_CHECK_PODS,
	/* The three lists of workloads are in the order of enum td_workload_kind. */
	TD_CHECK_STATEFULSETS,
	TD_CHECK_DEPLOYMENTS,
	TD_CHECK_GROUPS,
	TD_CHECK_NAMESPACE,
	TD_CHECK_TOKEN,
	TD_CHECK_EVICTION,
	TD_CHECK_CLUSTER,
	TD_CHECK_SERVICE,
	TD_CHECK_ADMISSION,
	TD_CHECK_QUOTAS,
	TD_CHECK_CONTROL,
	TD_CHECK_COUNT
};

enum td_result_kind {
	TD_RESULT_NONE,
	/* The check does not apply, for example because the pods have no Service. This result does
	 * not expire, and holds until the check's inputs change. */
	TD_RESULT_SKIPPED,
	TD_RESULT_ANSWERED,
};

/* The state of one check's latest result. The struct starts zeroed. */
struct td_check_result {
	enum td_result_kind kind;
	uint64_t key;
	struct td_query_time time;
	/* After this time the result is too old to be reported. */
	int64_t expires_ms;
	/* Since when the check's condition has been False. */
	struct td_streak refusals;
	/* Since when the requests have ended in transient errors. error_ms is the time of the last
	 * error. */
	struct td_streak errors;
	int64_t error_ms;
};

struct td_check_demand {
	enum td_pace pace;
	/* Results of requests that were sent before the controller's last action are not fresh. */
	int64_t action_ms;
	/* For a check that lists a kind of workload: the number of kinds that may own the pods. It
	 * is 0 if this kind cannot own them, and for all other checks. */
	unsigned owner_kinds;
};

/* Returns when to retry a request that last failed at last_ms. The wait is as long as the failures
 * have lasted so far, but between 1 s and 10 s. */
int64_t td_streak_retry_ms(const struct td_streak *streak, int64_t last_ms);

bool td_check_is_valid(const struct td_check_result *result, uint64_t key, int64_t now_ms);

/* True if the check must be fresh before an action. */
bool td_check_guards_action(enum td_check check, unsigned owner_kinds);

/* Returns when the check's next request is due. Also updates result->expires_ms, which depends on
 * how often the check is currently repeated. */
int64_t td_check_schedule(enum td_check check, struct td_check_result *result, uint64_t key,
			  const struct td_check_demand *demand);

/* Returns how long this error must persist before it counts as the check's result, or 0 if it
 * counts immediately. Even a 401 or 403 must persist, because a starting API server returns them
 * for every request. is_urgent is true if a drained pod waits for this check. */
int64_t td_error_patience_ms(const struct td_error *err, bool is_urgent);

#endif
