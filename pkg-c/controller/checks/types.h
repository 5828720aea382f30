/* The types that the implementation of prechecks.h shares. Each of its files calls only those after
 * it in this list: prechecks.c starts the checks that are due, check_table.c says what each check
 * is, check_findings.c turns the responses into conditions, and check_run.c runs any one check. */
#ifndef TD_CONTROLLER_CHECKS_TYPES_H
#define TD_CONTROLLER_CHECKS_TYPES_H

#include "base/hash.h"
#include "controller/checks/check_schedule.h"
#include "controller/checks/pod_requests.h"
#include "controller/queue/queue.h"

/* The checks that run before a pod is changed. Each sends one request to the API server. */
enum td_check {
	TD_CHECK_TEMPLATE,
	TD_CHECK_PODS,
	/* These three must stay in the order of enum td_workload_kind. */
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

/* Sets of checks. */
#define CHECK(name) (1u << TD_CHECK_##name)
#define WORKLOAD_CHECKS (CHECK(STATEFULSETS) | CHECK(DEPLOYMENTS) | CHECK(GROUPS))
#define ADMISSION_CHECKS (CHECK(ADMISSION) | CHECK(QUOTAS) | CHECK(CONTROL))

/* What a result can depend on, beside the SidecarTemplate's spec. */
enum input {
	/* Which pods exist, and which of them are terminating. */
	POD_SET = 1 << 0,
	/* Which pod is being checked, and its owner. */
	SUBJECT = 1 << 1,
	SUBJECT_IS_DRAINED = 1 << 2,
	READY_PODS = 1 << 3,
	/* The specs of the pods' owners, and whether a pod is missing. */
	OWNERS = 1 << 4,
	ADMISSION_ERROR = 1 << 5,
	CONTROL_KIND = 1 << 6,
};

/* What an error means once it is final, or has lasted. */
enum on_error {
	/* The rollout cannot go on without an answer. */
	ERROR_BLOCKS,
	/* The error is the check's answer, as with a refused eviction. */
	ERROR_IS_ANSWER,
	/* A denial is the answer, but a transient error blocks. */
	OUTAGE_BLOCKS,
	/* The same, but only if the last answer was a list with items. */
	OUTAGE_BLOCKS_IF_FOUND,
};

struct check;

/* A row of the table in check_table.c. */
struct td_check_type {
	/* Sends the request. Returns false if the check does not apply to these pods. */
	bool (*send)(struct check *check);
	/* Is called when a new answer has been stored. May be NULL. */
	void (*stored)(struct check *check, int64_t now_ms);
	/* Flags of enum input. A result is dropped when one of them changes. */
	unsigned inputs;
	/* The checks that must have a valid result before this one is sent. */
	unsigned needs;
	struct td_check_timing timing;
	enum on_error on_error;
	/* True if the controller's role may lack the right for this request. */
	bool is_optional;
	/* True if a 404 only means that the pod is gone, which the watch will report. */
	bool retries_not_found;
};

/* The parts of an API server's response that a check stores. */
struct payload {
	/* The response's JSON. Large LISTs are not stored whole. From a LIST of pods only the pod
	 * being checked is kept, and from a LIST of workloads only those that run TiCDC. */
	json_t *kept;
	/* A hash of the uid and resourceVersion of all listed pods. If the watched pods give the
	 * same hash, the watch is up to date. */
	uint64_t versions;
	/* The number of pods that podSelector seems to miss by mistake: they have this release's
	 * sidecar, but no SidecarTemplate selects them. If podSelector matches nothing, any pod
	 * with a TiCDC container counts, too. */
	int64_t stray_pods;
	/* True if a pod of ticdc-drain's webhook is among the listed pods. */
	bool has_webhook;
	/* True if a pod in the LIST of the selected pods is terminating, and still uses quota. */
	bool has_terminating_pod;
};

struct check {
	struct td_prechecks *prechecks;
	const struct td_check_type *type;
	struct td_check_result result;
	/* The API server's last answer to this check. A final error, such as a denied eviction, is
	 * an answer, too, and is stored in answer_err. */
	struct payload answer;
	struct td_error answer_err;
	/* The last transient error, such as a timeout. The request is retried. */
	struct td_error err;

	/* The request in flight, a hash of its inputs, and its send time. */
	struct td_queue_call call;
	uint64_t sent_key;
	int64_t sent_ms;
	/* True if another request to the API server has succeeded since this check began to fail.
	 * That rules out an outage of the whole API server. */
	bool api_server_works;
	struct payload incoming;
};

struct td_prechecks {
	struct td_queue *queue;
	const struct td_informer *templates;
	const char *token_file;
	/* The hash of the token that was tried last. */
	uint64_t tried_token;
	struct check checks[TD_CHECK_COUNT];
	int64_t action_ms;

	/* The inputs of the checks: the SidecarTemplate, and the pods that it selects. */
	char template_name[TD_NAME_MAX];
	struct td_sidecartemplate template;
	struct td_workload_filter filter;
	uint64_t spec_key;
	int64_t spec_since_ms;
	uint64_t pod_set_key;
	/* The name and uid of the pod being checked, which is usually the next to be updated. Both
	 * are "" if there are no pods. */
	char pod_name[TD_NAME_MAX];
	char pod_uid[TD_UID_MAX];
	uint64_t pod_key;
	bool pod_is_terminating;
	bool pod_is_drained;
	bool pod_is_missing;
	bool pod_is_away;
	size_t ready_pods;
	/* From when on a PodDisruptionBudget counts all of those pods. */
	int64_t budget_current_ms;
	bool sidecar_is_left_out;
	bool has_sidecars;

	/* The JSON of the pod being checked. It is kept after that pod is deleted, as the basis for
	 * the dry-run create. */
	json_t *pod;
	/* The pods of the admission dry run. sent_pod is the body of the latest request.
	 * answered_pod is the body of the latest request that has got a response. */
	json_t *sent_pod;
	json_t *answered_pod;
	/* Since when the watched pods have differed from the pods that a LIST returns. */
	struct td_streak watch_lag;

	/* False if a response has arrived since the conditions were last computed. */
	bool is_evaluated;
	uint64_t evaluated_key;
	/* The workloads that were listed. The JSON is borrowed from the checks' stored
	 * responses. */
	struct td_workload_cache cache;
	struct td_workloads workloads;
	uint64_t owners_key;
	struct td_streak sidecar_refusals;
	/* Since when budgets have refused each eviction while no pod was away. */
	struct td_streak budget_refusals;
	enum td_control control;
	bool admission_is_unconfirmed;
	struct td_condition conditions[TD_CONDITION_COUNT];
};

static inline enum td_workload_kind kind_of(const struct check *check)
{
	return (enum td_workload_kind)(check - &check->prechecks->checks[TD_CHECK_STATEFULSETS]);
}

static inline void replace_json(json_t **into, json_t *object)
{
	json_incref(object);
	json_decref(*into);
	*into = object;
}

static inline uint64_t version_key(const char *uid, const char *version)
{
	return td_hash_add_text(td_hash_add_text(0, uid), version);
}

/* The timeout of dry runs and lists. It is longer than any webhook's timeout, so that the API
 * server fails first, with an error that names the slow webhook. */
#define DRY_RUN_TIMEOUT_MS 35000

#endif
