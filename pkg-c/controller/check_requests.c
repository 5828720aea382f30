/* Sends the API request of each precheck, and stores the response as the check's result.
 *
 * A transient error, such as a 500, fails a check only if it persists while other requests succeed.
 * This tells a real obstacle, such as a broken admission webhook, from an API server that is down
 * or starting. */
#include "controller/prechecks_internal.h"

#include "base/file.h"
#include "base/json.h"
#include "controller/templates.h"

#include <string.h>

/* The timeout of dry runs and lists. It is longer than any webhook's timeout, so that the API
 * server fails first, with an error that names the slow webhook. */
#define DRY_RUN_TIMEOUT_MS 35000

static const struct td_kube_resource services = {"", "v1", "services"};
static const struct td_kube_resource quotas = {"", "v1", "resourcequotas"};

static void replace_json(json_t **into, json_t *object)
{
	json_incref(object);
	json_decref(*into);
	*into = object;
}

/* ---- responses ---- */

static void on_pod(json_t *pod, void *userdata)
{
	struct check *check = userdata;
	const char *uid = td_json_get_string_or(pod, "metadata.uid", "");

	check->incoming.versions +=
		version_key(uid, td_json_get_string_or(pod, "metadata.resourceVersion", ""));
	if (strcmp(uid, check->prechecks->pod_uid) == 0)
		replace_json(&check->incoming.kept, pod);
}

/* True if a SidecarTemplate still selects the pod, so that a recreated pod would get a sidecar
 * again. Also true if the pod is already terminating. */
static bool is_covered(const struct td_prechecks *prechecks, const struct td_pod_info *pod)
{
	if (pod->pod.deletion_deadline_wall_ms ||
	    td_sidecartemplate_selects(&prechecks->template, pod))
		return true;
	return td_template_injecting(prechecks->templates, pod, NULL) != NULL;
}

static void on_any_pod(json_t *object, void *userdata)
{
	struct check *check = userdata;
	const struct td_prechecks *prechecks = check->prechecks;
	struct td_pod_info pod = {0};
	bool has_sidecar;

	td_pod_info_from_json(object, &pod);
	if (pod.pod.is_terminal || pod.pod.is_meant_to_end)
		return;
	has_sidecar = td_made_with_names(pod.made_with, prechecks->template_name);
	if (!prechecks->pod_uid[0])
		check->incoming.stray_pods +=
			has_sidecar || td_pod_info_container(&pod, prechecks->template.container);
	else
		check->incoming.stray_pods += has_sidecar && !is_covered(prechecks, &pod);
}

static void on_workload(json_t *workload, void *userdata)
{
	struct check *check = userdata;
	json_t *page = json_pack("{s:[O]}", "items", workload);

	td_workloads_keep(check->incoming.kept, kind_of(check->id), page,
			  &check->prechecks->filter);
	json_decref(page);
}

bool td_check_is_dispensable(const struct check *check, const struct td_error *err)
{
	bool is_denied = !td_error_is_transient(err);

	if (check->id == TD_CHECK_TEMPLATE || check->id == TD_CHECK_PODS ||
	    check->id == TD_CHECK_NAMESPACE)
		return false;
	/* TiDB Operator's Cluster object shows whether the operator is paused. If reading that
	 * object is denied, the rollout goes on without it. After a transient error, the rollout
	 * waits for a retry. */
	if (check->id == TD_CHECK_CLUSTER)
		return is_denied;
	/* A failed LIST of workloads is worth waiting for only if the error is transient, and the
	 * previous LIST of that kind found a TiCDC workload. */
	return !lists_workloads(check->id) || is_denied || json_array_size(check->answer.kept) == 0;
}

/* True if the error is final. False if the error may be temporary, so that the request should be
 * retried. */
static bool is_definite(const struct check *check, const struct td_error *err)
{
	bool needs_optional_right = lists_workloads(check->id) || check->id == TD_CHECK_CLUSTER ||
				    check->id == TD_CHECK_SERVICE || check->id == TD_CHECK_QUOTAS;
	bool was_never_allowed = err->http_status == 403 && !check->answer.kept;

	/* A 404 for the eviction's dry run does not mean that the eviction is denied. The pod is
	 * gone, and the watch will report that. */
	if (check->id == TD_CHECK_EVICTION && err->http_status == 404)
		return false;
	if (needs_optional_right && was_never_allowed && check->api_server_works)
		return true;
	return td_error_patience_ms(err, false) == 0;
}

static void store_answer(struct check *check, const struct td_error *err, int64_t now_ms)
{
	struct td_prechecks *prechecks = check->prechecks;

	json_decref(check->answer.kept);
	check->answer = check->incoming;
	check->incoming = (struct payload){0};
	check->answer_err = *err;
	check->result.kind = TD_RESULT_ANSWERED;
	check->result.key = check->sent_key;
	td_query_answered(&check->result.time, check->sent_ms, now_ms);
	/* This expiry time is provisional. td_check_schedule() replaces it with one that depends on
	 * the check's polling period. */
	check->result.expires_ms = check->result.time.observed_ms + DRY_RUN_TIMEOUT_MS;
	if (check->id == TD_CHECK_PODS && check->answer.kept)
		replace_json(&prechecks->pod, check->answer.kept);
	/* Assume that the pod watch lags, until a reconcile finds that it matches this LIST. */
	if (check->id == TD_CHECK_PODS)
		td_streak_update(&prechecks->watch_lag, true, now_ms);
	if (check->id == TD_CHECK_ADMISSION)
		replace_json(&prechecks->answered_pod, prechecks->sent_pod);
	if (lists_workloads(check->id) || check->id == TD_CHECK_CLUSTER)
		td_checks_evaluate_owners(prechecks);
	prechecks->is_evaluated = false;
}

static void handle_error(struct check *check, const struct td_error *err, int64_t now_ms)
{
	struct td_check_result *result = &check->result;
	int64_t patience_ms = td_error_patience_ms(err, check->prechecks->pod_is_drained);
	bool is_answer = is_definite(check, err);

	json_decref(check->incoming.kept);
	check->incoming = (struct payload){0};
	if (is_answer && td_check_is_dispensable(check, err)) {
		td_streak_update(&result->errors, false, now_ms);
		store_answer(check, err, now_ms);
		return;
	}
	td_streak_update(&result->errors, true, now_ms);
	result->error_ms = now_ms;
	check->err = *err;
	check->err_lasts =
		check->api_server_works && check->sent_ms - result->errors.since_ms >= patience_ms;
	if (check->err_lasts && td_check_is_dispensable(check, err) && err->http_status != 404)
		store_answer(check, err, now_ms);
}

static bool has_watched_generation(const struct check *check, const json_t *template)
{
	int64_t generation = 0;

	(void)td_json_get_int(template, "metadata.generation", &generation);
	return generation == check->prechecks->template.generation;
}

static void on_response(json_t *object, const struct td_error *err, void *userdata)
{
	struct check *check = userdata;
	int64_t now_ms = td_loop_now_ms(check->prechecks->queue->context->loop);
	struct td_error result = *err;

	if (object && check->id == TD_CHECK_TEMPLATE && !has_watched_generation(check, object))
		(void)td_error_set(&result, TD_ERR_PROTOCOL,
				   "the watch of the SidecarTemplate lags behind");
	if (result.code != TD_OK) {
		handle_error(check, &result, now_ms);
		return;
	}
	if (object)
		replace_json(&check->incoming.kept, object);
	td_streak_update(&check->result.errors, false, now_ms);
	store_answer(check, err, now_ms);
}

/* ---- requests ---- */

static void list(struct check *check, const struct td_kube_resource *resource,
		 const char *const *query, td_queue_item_fn on_item)
{
	const struct td_kube_request request = {.verb = TD_KUBE_LIST,
						.resource = resource,
						.query = query,
						.timeout_ms = DRY_RUN_TIMEOUT_MS};

	td_queue_list(check->prechecks->queue, &check->call, &request, on_item, on_response, check);
}

static void get(struct check *check, const struct td_kube_resource *resource, const char *name)
{
	const struct td_kube_request request = {
		.verb = TD_KUBE_GET, .resource = resource, .name = name};

	if (name && name[0])
		td_queue_send(check->prechecks->queue, &check->call, &request, on_response, check);
}

/* Sends a dry-run create of `pod`, unless `pod` is NULL. The caller gives up its reference. */
static void dry_run_pod(struct check *check, json_t *pod)
{
	const struct td_kube_request request = {.verb = TD_KUBE_CREATE,
						.resource = &td_pods,
						.query = td_kube_dry_run,
						.body = pod,
						.timeout_ms = DRY_RUN_TIMEOUT_MS};

	if (pod)
		td_queue_send(check->prechecks->queue, &check->call, &request, on_response, check);
}

static void dry_run_eviction(struct check *check)
{
	const struct td_prechecks *prechecks = check->prechecks;
	const struct td_kube_request request = {
		.verb = TD_KUBE_CREATE,
		.resource = &td_pods,
		.name = prechecks->pod_name,
		.subresource = "eviction",
		.query = td_kube_dry_run,
		.body = td_eviction_new(prechecks->pod_name, prechecks->pod_uid)};

	td_queue_send(prechecks->queue, &check->call, &request, on_response, check);
}

/* Tests the sidecars' token by listing DrainRequests with it. If the token is missing, sends
 * nothing and stores TD_ERR_INVALID as the check's result. */
static void try_token(struct check *check)
{
	static const char *const query[] = {"limit", "1", NULL};
	struct td_error err;
	char *token = td_file_read_trimmed(check->prechecks->token_file, &err);
	const struct td_kube_request request = {.verb = TD_KUBE_LIST,
						.resource = &td_drainrequests,
						.query = query,
						.token = token};

	if (token && token[0]) {
		td_queue_send(check->prechecks->queue, &check->call, &request, on_response, check);
	} else {
		(void)td_error_set(&err, TD_ERR_INVALID, "no token");
		store_answer(check, &err, check->sent_ms);
	}
	td_secret_free(token);
}

/* Sends the check's request, unless the check does not apply to these pods. */
static void send_request(struct check *check)
{
	struct td_prechecks *prechecks = check->prechecks;
	const char *const selector[] = {"labelSelector", prechecks->filter.selector, NULL};

	switch (check->id) {
	case TD_CHECK_TEMPLATE:
		get(check, &td_sidecartemplates, prechecks->template_name);
		break;
	case TD_CHECK_PODS:
		list(check, &td_pods, selector, on_pod);
		break;
	case TD_CHECK_STATEFULSETS:
	case TD_CHECK_DEPLOYMENTS:
	case TD_CHECK_GROUPS:
		check->incoming.kept = json_array();
		list(check, &td_workload_resources[kind_of(check->id)], NULL, on_workload);
		break;
	case TD_CHECK_NAMESPACE:
		/* Listing all pods in the namespace can be slow. Skip it if a drained pod is
		 * waiting, so that the eviction is not delayed. */
		if (!prechecks->pod_is_drained)
			list(check, &td_pods, NULL, on_any_pod);
		break;
	case TD_CHECK_TOKEN:
		if (prechecks->token_file[0])
			try_token(check);
		break;
	case TD_CHECK_EVICTION:
		if (prechecks->pod_uid[0] && !prechecks->pod_is_terminating)
			dry_run_eviction(check);
		break;
	case TD_CHECK_CLUSTER:
		get(check, &td_operator_clusters,
		    td_workloads_cluster_name(&prechecks->cache, &prechecks->filter,
					      prechecks->pod));
		break;
	case TD_CHECK_SERVICE:
		get(check, &services, td_json_get_string(prechecks->pod, "spec.subdomain"));
		break;
	case TD_CHECK_ADMISSION:
		json_decref(prechecks->sent_pod);
		prechecks->sent_pod = td_replacement_pod_new(prechecks->pod, &prechecks->cache,
							     &prechecks->filter);
		dry_run_pod(check, json_incref(prechecks->sent_pod));
		break;
	case TD_CHECK_QUOTAS:
		if (prechecks->checks[TD_CHECK_ADMISSION].answer_err.code != TD_OK)
			list(check, &quotas, NULL, NULL);
		break;
	case TD_CHECK_CONTROL:
		if (prechecks->control != TD_CONTROL_NONE)
			dry_run_pod(check, td_control_pod_new(prechecks->answered_pod,
							      prechecks->control));
		break;
	case TD_CHECK_COUNT:
		break;
	}
}

void td_check_start(struct check *check, struct td_clock *clock)
{
	struct td_prechecks *prechecks = check->prechecks;
	const struct td_streak *errors = &check->result.errors;
	bool answers_locally = check->id == TD_CHECK_TOKEN && prechecks->token_file[0];
	int64_t recent_ms =
		errors->is_running ? errors->since_ms : clock->now_ms - TD_FRESH_CHECK_MS;

	check->sent_key = td_check_key(prechecks, check->id);
	check->sent_ms = clock->now_ms;
	check->api_server_works = prechecks->queue->success_ms > recent_ms;
	send_request(check);
	if (td_queue_is_busy(&check->call))
		return;
	if (!answers_locally) {
		/* No request was needed (for example, there is no pod to evict). Clear the old
		 * answer and mark the check as skipped. Keep stray_pods, so that the status still
		 * warns about pods that podSelector misses. */
		check->incoming.stray_pods = check->answer.stray_pods;
		store_answer(check, &(struct td_error){.code = TD_OK}, clock->now_ms);
		check->result =
			(struct td_check_result){.kind = TD_RESULT_SKIPPED, .key = check->sent_key};
	}
	clock->wake_ms = clock->now_ms;
}
