/* Declarations that the implementation of prechecks.h shares. prechecks.c decides which checks are
 * due, check_requests.c sends their requests, check_findings.c turns the responses into conditions,
 * and check_keys.c says which results are still valid. */
#ifndef TD_CONTROLLER_PRECHECKS_INTERNAL_H
#define TD_CONTROLLER_PRECHECKS_INTERNAL_H

#include "controller/check_schedule.h"
#include "controller/prechecks.h"

/* What is kept of a response. */
struct payload {
	/* The response's JSON. Of a streamed LIST, only a part is kept: the pod that the checks run
	 * for, or an array of TiCDC's workloads. */
	json_t *kept;
	/* A hash of the uid and resourceVersion of all listed pods, for comparison with the
	 * watch. */
	uint64_t versions;
	int64_t stray_pods;
};

struct check {
	struct td_prechecks *prechecks;
	enum td_check id;
	struct td_check_result result;
	/* The check's last result: the response, or an error that counts as a result. */
	struct payload answer;
	struct td_error answer_err;
	/* The last error that did not count as a result, and whether such errors persist. */
	struct td_error err;
	bool err_lasts;

	/* The request in flight. */
	struct td_queue_call call;
	uint64_t sent_key;
	int64_t sent_ms;
	/* True if the API server has served another request since this check began to fail. Then
	 * the errors are not caused by a general outage. */
	bool api_server_works;
	struct payload incoming;
};

struct td_prechecks {
	struct td_queue *queue;
	const struct td_informer *templates;
	const char *token_file;
	struct check checks[TD_CHECK_COUNT];
	int64_t action_ms;

	/* The inputs of the checks: the SidecarTemplate, and the pods that it selects. */
	char template_name[TD_NAME_MAX];
	struct td_sidecartemplate template;
	struct td_workload_filter filter;
	uint64_t spec_key;
	int64_t spec_since_ms;
	uint64_t pod_set_key;
	/* The name and uid of the pod that the checks run for, or "" if there is no pod. */
	char pod_name[TD_NAME_MAX];
	char pod_uid[TD_UID_MAX];
	uint64_t pod_key;
	bool pod_is_terminating;
	bool pod_is_drained;
	bool pod_is_missing;
	size_t ready_pods;

	/* The JSON of the pod that the checks run for, from the last LIST that had it. It is kept
	 * when all pods are gone. */
	json_t *pod;
	/* The pod of the last dry run that was sent, and of the last that was answered. */
	json_t *sent_pod;
	json_t *answered_pod;
	/* Since when the lists of the pods have differed from the watch. */
	struct td_streak watch_lag;

	/* The remaining members are derived from the answers. */
	bool is_evaluated;
	uint64_t evaluated_key;
	/* The cache's members are borrowed from the answers. */
	struct td_workload_cache cache;
	struct td_workloads workloads;
	uint64_t owners_key;
	enum td_control control;
	struct td_streak sidecar_refusals;
	bool admission_is_unconfirmed;
	struct td_condition conditions[TD_CONDITION_COUNT];
};

static inline bool lists_workloads(enum td_check id)
{
	return id >= TD_CHECK_STATEFULSETS && id <= TD_CHECK_GROUPS;
}

static inline enum td_workload_kind kind_of(enum td_check id)
{
	return (enum td_workload_kind)(id - TD_CHECK_STATEFULSETS);
}

static inline uint64_t version_key(const char *uid, const char *version)
{
	return td_key_add_text(td_key_add_text(0, uid), version);
}

/* ---- check_keys.c ---- */

/* Returns a hash of all inputs of the check. A stored result is valid only while this hash is
 * unchanged. */
uint64_t td_check_key(const struct td_prechecks *prechecks, enum td_check id);

/* True if the checks from first to last all have a valid result. */
bool td_checks_are_valid(const struct td_prechecks *prechecks, enum td_check first,
			 enum td_check last, int64_t now_ms);

/* True if the check has a response for its current inputs, even if that response has expired. */
bool td_check_is_answered(const struct td_prechecks *prechecks, enum td_check id);

/* ---- check_requests.c ---- */

/* Sends the check's request. If the check needs no request, stores its result immediately and
 * schedules another reconcile. */
void td_check_start(struct check *check, struct td_clock *clock);

/* True if the rollout can go on although the check has failed with this error. */
bool td_check_is_dispensable(const struct check *check, const struct td_error *err);

/* ---- check_findings.c ---- */

/* Updates cache, workloads and owners_key. Call it after each new response about the pods' owners,
 * because the cache points into those responses. */
void td_checks_evaluate_owners(struct td_prechecks *prechecks);

/* Recomputes each condition whose checks are valid. The others keep their last value. */
void td_checks_evaluate(struct td_prechecks *prechecks, int64_t now_ms);
void td_checks_evaluate_pods_found(struct td_prechecks *prechecks,
				   const struct td_pods_found_input *given);

#endif
