/* Sends the checks, keeps their responses, and turns these into conditions. */
#include "controller/prechecks.h"

#include "base/file.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text.h"
#include "controller/check_schedule.h"

#include <stdlib.h>
#include <string.h>

/* A policy or a webhook learns of a new spec a moment later than the controller. */
#define PROPAGATION_MS 10000
/* Longer than the API server waits for a webhook, so that its error arrives and names the webhook. */
#define DRY_RUN_TIMEOUT_MS 35000
#define WATCH_LAG_MS 10000
/* While a check fails, the pods are listed this often to show that the API server itself works. */
#define WITNESS_PERIOD_MS 10000

static const struct td_kube_resource services = {"", "v1", "services"};
static const struct td_kube_resource quotas = {"", "v1", "resourcequotas"};

/* What a streamed list has yielded. */
struct harvest {
	/* The subject pod, or the array of the kept workloads. */
	json_t *kept;
	/* A key of all pods and their versions. */
	uint64_t versions;
	int64_t stray_pods;
};

struct check {
	struct td_prechecks *prechecks;
	enum td_check id;
	struct td_check_result result;
	/* The last answer: the response, or the error that counts as an answer. */
	struct harvest answer;
	struct td_error answer_err;
	/* The last error that did not count as an answer, and whether such errors have lasted. */
	struct td_error err;
	bool err_lasts;

	/* The request in flight. */
	struct td_queue_call call;
	uint64_t sent_key;
	int64_t sent_ms;
	/* True if another request succeeded between this check's first error and this request. */
	bool has_witness;
	struct harvest harvest;
};

struct td_prechecks {
	struct td_queue *queue;
	const char *token_file;
	struct check checks[TD_CHECK_COUNT];
	int64_t action_ms;

	/* What the checks are about. */
	char template_name[TD_NAME_MAX];
	struct td_sidecartemplate template;
	struct td_workload_filter filter;
	uint64_t spec_key;
	int64_t spec_since_ms;
	uint64_t membership;
	/* Both "": there is no pod. */
	char pod_name[TD_NAME_MAX];
	char pod_uid[TD_UID_MAX];
	uint64_t pod_key;
	bool pod_is_terminating;
	bool pod_is_missing;

	/* The last subject pod that was listed. It stays when all pods are gone. */
	json_t *pod;
	/* The pod of the last dry run that was sent, and of the last that was answered. */
	json_t *sent_pod;
	json_t *answered_pod;
	/* The lists of the pods have differed from the watch. */
	struct td_streak watch_lag;

	/* Derived from the answers. */
	bool is_evaluated;
	uint64_t evaluated_key;
	/* Its members are borrowed from the answers. */
	struct td_workload_cache cache;
	struct td_workloads workloads;
	uint64_t owners_key;
	enum td_control control;
	struct td_streak sidecar_refusals;
	bool admission_is_unconfirmed;
	struct td_condition conditions[TD_CONDITION_COUNT];
};

static void replace_json(json_t **into, json_t *object)
{
	json_incref(object);
	json_decref(*into);
	*into = object;
}

static bool lists_workloads(enum td_check id)
{
	return id >= TD_CHECK_STATEFULSETS && id <= TD_CHECK_GROUPS;
}

static enum td_workload_kind kind_of(enum td_check id)
{
	return (enum td_workload_kind)(id - TD_CHECK_STATEFULSETS);
}

/* ---- validity ---- */

static uint64_t key_of(const struct td_prechecks *prechecks, enum td_check id)
{
	uint64_t pods = td_key_add(prechecks->spec_key, prechecks->membership);
	uint64_t subject = td_key_add(prechecks->spec_key, prechecks->pod_key);
	uint64_t replacement = td_key_add(td_key_add(pods, subject), prechecks->owners_key + prechecks->pod_is_missing);

	switch (id) {
	case TD_CHECK_TEMPLATE:
	case TD_CHECK_TOKEN:
	case TD_CHECK_COUNT:
		break;
	case TD_CHECK_PODS:
	case TD_CHECK_SERVICE:
		return subject;
	case TD_CHECK_STATEFULSETS:
	case TD_CHECK_DEPLOYMENTS:
	case TD_CHECK_GROUPS:
	case TD_CHECK_NAMESPACE:
		return pods;
	case TD_CHECK_EVICTION:
		return td_key_add(pods, subject);
	case TD_CHECK_CLUSTER:
	case TD_CHECK_ADMISSION:
		return replacement;
	case TD_CHECK_QUOTAS:
		return td_key_add(replacement, prechecks->checks[TD_CHECK_ADMISSION].answer_err.code);
	case TD_CHECK_CONTROL:
		return td_key_add(replacement, prechecks->control);
	}
	return prechecks->spec_key;
}

/* True if the checks from first to last all have a valid result. */
static bool are_valid(const struct td_prechecks *prechecks, enum td_check first, enum td_check last, int64_t now_ms)
{
	for (enum td_check id = first; id <= last; id++)
		if (!td_check_is_valid(&prechecks->checks[id].result, key_of(prechecks, id), now_ms))
			return false;
	return true;
}

static bool inputs_are_valid(const struct td_prechecks *prechecks, enum td_check id, int64_t now_ms)
{
	if (id >= TD_CHECK_CLUSTER && !are_valid(prechecks, TD_CHECK_TEMPLATE, TD_CHECK_GROUPS, now_ms))
		return false;
	return id <= TD_CHECK_ADMISSION || are_valid(prechecks, TD_CHECK_ADMISSION, id - 1, now_ms);
}

static bool is_answered(const struct td_prechecks *prechecks, enum td_check id)
{
	const struct td_check_result *result = &prechecks->checks[id].result;

	return result->kind == TD_RESULT_ANSWERED && result->key == key_of(prechecks, id);
}

static bool may_own_pods(const struct td_prechecks *prechecks, enum td_workload_kind kind)
{
	return prechecks->workloads.replicas < 0 || json_array_size(prechecks->cache.lists[kind]) > 0;
}

/* As in struct td_check_demand. */
static unsigned owner_kinds(const struct td_prechecks *prechecks, enum td_check id)
{
	unsigned count = 0;

	if (!lists_workloads(id) || !may_own_pods(prechecks, kind_of(id)))
		return 0;
	for (enum td_workload_kind kind = 0; kind < TD_WORKLOAD_KIND_COUNT; kind++)
		count += may_own_pods(prechecks, kind);
	return count;
}

/* ---- responses ---- */

static uint64_t version_key(const char *uid, const char *version)
{
	return td_key_add_text(td_key_add_text(0, uid), version);
}

static void on_pod(json_t *pod, void *userdata)
{
	struct check *check = userdata;
	const char *uid = td_json_text_or(pod, "metadata.uid", "");

	check->harvest.versions += version_key(uid, td_json_text_or(pod, "metadata.resourceVersion", ""));
	if (strcmp(uid, check->prechecks->pod_uid) == 0)
		replace_json(&check->harvest.kept, pod);
}

static void on_any_pod(json_t *pod, void *userdata)
{
	struct check *check = userdata;
	const struct td_prechecks *prechecks = check->prechecks;
	const char *made_with = td_json_text_of(pod, "metadata.annotations", TD_MADE_WITH);
	size_t name_len = strlen(prechecks->template_name);
	bool has_sidecar =
		made_with && strncmp(made_with, prechecks->template_name, name_len) == 0 && made_with[name_len] == '/';
	bool has_container = td_json_named(td_json_at(pod, "spec.containers"), prechecks->template.container);

	if (!td_pod_is_over(pod) && !td_pod_is_meant_to_end(pod))
		check->harvest.stray_pods += has_sidecar || has_container;
}

static void on_workload(json_t *workload, void *userdata)
{
	struct check *check = userdata;
	json_t *page = json_pack("{s:[O]}", "items", workload);

	td_workloads_keep(check->harvest.kept, kind_of(check->id), page, &check->prechecks->filter);
	json_decref(page);
}

/* True if the rollout can do without what the check would have said. */
static bool can_do_without(const struct check *check, const struct td_error *err)
{
	bool is_denied = !td_error_is_transient(err);

	if (check->id == TD_CHECK_TEMPLATE || check->id == TD_CHECK_PODS || check->id == TD_CHECK_NAMESPACE)
		return false;
	/* Without these answers the rollout would miss that an owner is paused or scaled. */
	if (check->id == TD_CHECK_CLUSTER)
		return is_denied;
	return !lists_workloads(check->id) || is_denied || json_array_size(check->answer.kept) == 0;
}

/* True if the error is a "no" that needs no confirmation. */
static bool is_definite(const struct check *check, const struct td_error *err)
{
	bool needs_optional_right = lists_workloads(check->id) || check->id == TD_CHECK_CLUSTER ||
				    check->id == TD_CHECK_SERVICE || check->id == TD_CHECK_QUOTAS;

	if (check->id == TD_CHECK_EVICTION && err->http_status == 404)
		return false; /* The pod is gone, which the watch will report. */
	if (needs_optional_right && err->http_status == 403 && !check->answer.kept && check->has_witness)
		return true;
	return td_error_patience_ms(err) == 0;
}

static void evaluate_owners(struct td_prechecks *prechecks)
{
	prechecks->owners_key = 0;
	for (enum td_check id = TD_CHECK_STATEFULSETS; id <= TD_CHECK_GROUPS; id++) {
		json_t *workloads = prechecks->checks[id].answer.kept;

		prechecks->cache.lists[kind_of(id)] = workloads;
		for (size_t i = 0; i < json_array_size(workloads); i++) {
			int64_t generation = 0;

			(void)td_json_int(json_array_get(workloads, i), "metadata.generation", &generation);
			prechecks->owners_key = td_key_add(prechecks->owners_key, (uint64_t)generation);
		}
	}
	prechecks->cache.cluster = prechecks->checks[TD_CHECK_CLUSTER].answer.kept;
	td_workloads_summarize(&prechecks->workloads, &prechecks->cache, &prechecks->filter);
}

static void store_answer(struct check *check, const struct td_error *err, int64_t now_ms)
{
	struct td_prechecks *prechecks = check->prechecks;

	json_decref(check->answer.kept);
	check->answer = check->harvest;
	check->harvest = (struct harvest){0};
	check->answer_err = *err;
	check->result.kind = TD_RESULT_ANSWERED;
	check->result.key = check->sent_key;
	td_query_answered(&check->result.time, check->sent_ms, now_ms);
	/* td_check_schedule() extends this, as far as the pace allows. */
	check->result.expires_ms = check->result.time.observed_ms + DRY_RUN_TIMEOUT_MS;
	if (check->id == TD_CHECK_PODS && check->answer.kept)
		replace_json(&prechecks->pod, check->answer.kept);
	if (check->id == TD_CHECK_PODS)
		td_streak_update(&prechecks->watch_lag, true, now_ms); /* until the watch has matched */
	if (check->id == TD_CHECK_ADMISSION)
		replace_json(&prechecks->answered_pod, prechecks->sent_pod);
	if (lists_workloads(check->id) || check->id == TD_CHECK_CLUSTER)
		evaluate_owners(prechecks);
	prechecks->is_evaluated = false;
}

static void handle_error(struct check *check, const struct td_error *err, int64_t now_ms)
{
	struct td_check_result *result = &check->result;
	bool is_answer = is_definite(check, err);

	json_decref(check->harvest.kept);
	check->harvest = (struct harvest){0};
	if (is_answer && can_do_without(check, err)) {
		td_streak_update(&result->errors, false, now_ms);
		store_answer(check, err, now_ms);
		return;
	}
	td_streak_update(&result->errors, true, now_ms);
	result->error_ms = now_ms;
	check->err = *err;
	check->err_lasts = check->has_witness && check->sent_ms - result->errors.since_ms >= td_error_patience_ms(err);
	if (check->err_lasts && can_do_without(check, err) && err->http_status != 404)
		store_answer(check, err, now_ms);
}

static void on_response(json_t *object, const struct td_error *err, void *userdata)
{
	struct check *check = userdata;
	int64_t now_ms = td_loop_now_ms(check->prechecks->queue->context->loop);
	int64_t generation = 0;
	struct td_error result = *err;

	(void)td_json_int(object, "metadata.generation", &generation);
	if (object && check->id == TD_CHECK_TEMPLATE && generation != check->prechecks->template.generation)
		(void)td_error_set(&result, TD_ERR_PROTOCOL, "the watch of the SidecarTemplate lags behind");
	if (result.code != TD_OK) {
		handle_error(check, &result, now_ms);
		return;
	}
	if (object)
		replace_json(&check->harvest.kept, object);
	td_streak_update(&check->result.errors, false, now_ms);
	store_answer(check, err, now_ms);
}

/* ---- requests ---- */

static void list(struct check *check, const struct td_kube_resource *resource, const char *const *query,
		 td_queue_item_fn on_item)
{
	const struct td_kube_request request = {
		.verb = TD_KUBE_LIST, .resource = resource, .query = query, .timeout_ms = DRY_RUN_TIMEOUT_MS};

	td_queue_list(check->prechecks->queue, &check->call, &request, on_item, on_response, check);
}

static void get(struct check *check, const struct td_kube_resource *resource, const char *name)
{
	const struct td_kube_request request = {.verb = TD_KUBE_GET, .resource = resource, .name = name};

	if (name && name[0])
		td_queue_send(check->prechecks->queue, &check->call, &request, on_response, check);
}

/* Takes the pod, which may be NULL. */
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
	const struct td_kube_request request = {.verb = TD_KUBE_CREATE,
						.resource = &td_pods,
						.name = prechecks->pod_name,
						.subresource = "eviction",
						.query = td_kube_dry_run,
						.body = td_eviction_new(prechecks->pod_name, prechecks->pod_uid)};

	td_queue_send(prechecks->queue, &check->call, &request, on_response, check);
}

/* Without a token the answer is there at once, as the error TD_ERR_INVALID. */
static void try_token(struct check *check)
{
	static const char *const query[] = {"limit", "1", NULL};
	struct td_error err;
	char *token = td_file_read(check->prechecks->token_file, &err);
	const struct td_kube_request request = {
		.verb = TD_KUBE_LIST, .resource = &td_drainrequests, .query = query, .token = token};

	if (token && token[0]) {
		td_queue_send(check->prechecks->queue, &check->call, &request, on_response, check);
	} else {
		(void)td_error_set(&err, TD_ERR_INVALID, "no token");
		store_answer(check, &err, check->sent_ms);
	}
	td_file_free(token);
}

/* Sends nothing if there is nothing to ask. */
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
		check->harvest.kept = json_array();
		list(check, &td_workload_resources[kind_of(check->id)], NULL, on_workload);
		break;
	case TD_CHECK_NAMESPACE:
		if (!prechecks->pod_uid[0])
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
		    td_workloads_cluster_name(&prechecks->cache, &prechecks->filter, prechecks->pod));
		break;
	case TD_CHECK_SERVICE:
		get(check, &services, td_json_text(prechecks->pod, "spec.subdomain"));
		break;
	case TD_CHECK_ADMISSION:
		json_decref(prechecks->sent_pod);
		prechecks->sent_pod = td_replacement_pod_new(prechecks->pod, &prechecks->cache, &prechecks->filter);
		dry_run_pod(check, json_incref(prechecks->sent_pod));
		break;
	case TD_CHECK_QUOTAS:
		if (prechecks->checks[TD_CHECK_ADMISSION].answer_err.code != TD_OK)
			list(check, &quotas, NULL, NULL);
		break;
	case TD_CHECK_CONTROL:
		if (prechecks->control != TD_CONTROL_NONE)
			dry_run_pod(check, td_control_pod_new(prechecks->answered_pod, prechecks->control));
		break;
	case TD_CHECK_COUNT:
		break;
	}
}

static void start_check(struct check *check, struct td_clock *clock)
{
	struct td_prechecks *prechecks = check->prechecks;
	const struct td_streak *errors = &check->result.errors;
	int64_t doubt_since_ms = errors->is_running ? errors->since_ms : clock->now_ms - TD_FRESH_CHECK_MS;

	check->sent_key = key_of(prechecks, check->id);
	check->sent_ms = clock->now_ms;
	check->has_witness = prechecks->queue->success_ms > doubt_since_ms;
	send_request(check);
	if (td_queue_is_busy(&check->call))
		return;
	if (check->id != TD_CHECK_TOKEN || !prechecks->token_file[0]) {
		store_answer(check, &(struct td_error){.code = TD_OK}, clock->now_ms);
		check->result = (struct td_check_result){.kind = TD_RESULT_SKIPPED, .key = check->sent_key};
	}
	clock->wake_ms = clock->now_ms;
}

/* When the pods must be listed for other reasons than their own schedule. INT64_MAX: no reason. */
static int64_t view_due_ms(const struct td_prechecks *prechecks, bool needs_view, bool watch_matches)
{
	const struct td_check_result *result = &prechecks->checks[TD_CHECK_PODS].result;

	if (result->errors.is_running)
		return INT64_MAX;
	if (prechecks->watch_lag.is_running)
		return td_streak_retry_ms(&prechecks->watch_lag, result->time.observed_ms);
	if (needs_view)
		return watch_matches ? result->time.observed_ms + TD_FRESH_CHECK_MS : TD_NEVER_MS;
	for (enum td_check id = 0; id < TD_CHECK_COUNT; id++)
		if (prechecks->checks[id].result.errors.is_running && !prechecks->checks[id].err_lasts)
			return result->time.observed_ms + WITNESS_PERIOD_MS;
	return INT64_MAX;
}

static bool watch_matches(const struct td_prechecks *prechecks)
{
	const struct check *check = &prechecks->checks[TD_CHECK_PODS];
	const struct td_kube_object *pod;
	uint64_t versions = 0;

	for (size_t i = 0; (pod = td_informer_at(prechecks->queue->context->pods, i)); i++)
		versions += version_key(pod->uid, pod->version);
	return check->result.kind == TD_RESULT_ANSWERED && versions == check->answer.versions;
}

void td_prechecks_run(struct td_prechecks *prechecks, enum td_pace pace, bool needs_view, struct td_clock *clock)
{
	int64_t view_ms = view_due_ms(prechecks, needs_view || pace == TD_PACE_ACTING, watch_matches(prechecks));

	for (enum td_check id = 0; id < TD_CHECK_COUNT; id++) {
		struct check *check = &prechecks->checks[id];
		const struct td_check_demand demand = {pace, prechecks->action_ms, owner_kinds(prechecks, id)};
		int64_t due_ms = td_check_schedule(id, &check->result, key_of(prechecks, id), &demand);

		if (id == TD_CHECK_PODS && view_ms < due_ms)
			due_ms = view_ms;
		if (td_queue_is_busy(&check->call) || !inputs_are_valid(prechecks, id, clock->now_ms))
			continue;
		if (td_clock_reached_or_wake(clock, due_ms))
			start_check(check, clock);
	}
}

void td_prechecks_action_ended(struct td_prechecks *prechecks, int64_t now_ms)
{
	prechecks->action_ms = now_ms;
}

/* ---- conditions ---- */

static struct td_dry_run describe_dry_run(const struct td_prechecks *prechecks)
{
	const struct check *checks = prechecks->checks;
	const json_t *sidecar = td_json_at(checks[TD_CHECK_TEMPLATE].answer.kept, "spec.sidecar");
	bool has_control = is_answered(prechecks, TD_CHECK_CONTROL);

	return (struct td_dry_run){
		.template = &prechecks->template,
		.old_pod = prechecks->pod_is_missing ? NULL : prechecks->pod,
		.request = prechecks->answered_pod,
		.response = checks[TD_CHECK_ADMISSION].answer.kept,
		.err = &checks[TD_CHECK_ADMISSION].answer_err,
		.control_response = has_control ? checks[TD_CHECK_CONTROL].answer.kept : NULL,
		.control_err = has_control ? &checks[TD_CHECK_CONTROL].answer_err : NULL,
		.quotas = checks[TD_CHECK_QUOTAS].answer.kept,
		.sidecar = sidecar,
		.selector = prechecks->filter.selector,
	};
}

/* Has the checks from first to last repeated soon, for as long as their condition is False. */
static void follow_refusal(struct td_prechecks *prechecks, enum td_check first, enum td_check last, bool is_refused,
			   int64_t now_ms)
{
	for (enum td_check id = first; id <= last; id++)
		td_streak_update(&prechecks->checks[id].result.refusals, is_refused, now_ms);
}

/* A wrong pod just after a new spec is no refusal. Nor is a rejected sidecar, until a dry run after
 * the control was rejected, too: another refusal may have ended between the first two requests. */
static bool needs_confirmation(const struct td_prechecks *prechecks, const struct td_condition *admitted)
{
	const struct check *check = &prechecks->checks[TD_CHECK_ADMISSION];
	int64_t sent_ms = check->result.time.sent_ms;

	if (admitted->status != TD_STATUS_FALSE)
		return false;
	if (admitted->cause == TD_CAUSE_SIDECAR_REFUSED)
		return !prechecks->sidecar_refusals.is_running || sent_ms <= prechecks->sidecar_refusals.since_ms;
	return check->answer.kept && sent_ms < prechecks->spec_since_ms + PROPAGATION_MS;
}

static void evaluate_admission(struct td_prechecks *prechecks, int64_t now_ms)
{
	struct td_condition *conditions = prechecks->conditions;
	struct td_dry_run dry_run = describe_dry_run(prechecks);
	bool was_sent = is_answered(prechecks, TD_CHECK_ADMISSION);
	struct td_condition admitted = {0};

	prechecks->control = was_sent ? td_dry_run_control(&dry_run) : TD_CONTROL_NONE;
	if (!are_valid(prechecks, TD_CHECK_ADMISSION, TD_CHECK_CONTROL, now_ms))
		return;
	dry_run = describe_dry_run(prechecks);
	if (was_sent)
		td_condition_pod_admitted(&admitted, &dry_run);
	follow_refusal(prechecks, TD_CHECK_ADMISSION, TD_CHECK_CONTROL, admitted.status == TD_STATUS_FALSE, now_ms);
	td_streak_update(&prechecks->sidecar_refusals, admitted.cause == TD_CAUSE_SIDECAR_REFUSED, now_ms);
	prechecks->admission_is_unconfirmed = needs_confirmation(prechecks, &admitted);
	if (prechecks->admission_is_unconfirmed)
		return;
	conditions[TD_CONDITION_POD_ADMITTED] = admitted;
	if (!was_sent)
		return;
	td_condition_ticdc_unchanged(&conditions[TD_CONDITION_TICDC_UNCHANGED], &dry_run,
				     td_workloads_owner(&prechecks->cache, prechecks->pod));
	td_condition_grace_period_kept(&conditions[TD_CONDITION_GRACE_PERIOD_KEPT], &dry_run);
}

static bool is_false(const struct td_prechecks *prechecks, enum td_condition_type type)
{
	return prechecks->conditions[type].status == TD_STATUS_FALSE;
}

/* Recomputes each condition whose checks are valid. The others keep their last value. */
static void evaluate(struct td_prechecks *prechecks, int64_t now_ms)
{
	struct td_condition *conditions = prechecks->conditions;
	const struct check *checks = prechecks->checks;
	const struct td_error *token_err = &checks[TD_CHECK_TOKEN].answer_err;

	if (is_answered(prechecks, TD_CHECK_TOKEN))
		td_condition_sidecars_authorized(&conditions[TD_CONDITION_SIDECARS_AUTHORIZED], prechecks->template.token,
						 token_err->code == TD_ERR_INVALID ? NULL : token_err);
	if (is_answered(prechecks, TD_CHECK_EVICTION))
		td_condition_eviction_allowed(&conditions[TD_CONDITION_EVICTION_ALLOWED],
					      &checks[TD_CHECK_EVICTION].answer_err);
	if (is_answered(prechecks, TD_CHECK_SERVICE))
		td_condition_peers_found(&conditions[TD_CONDITION_PEERS_FOUND], checks[TD_CHECK_SERVICE].answer.kept,
					 &checks[TD_CHECK_SERVICE].answer_err);
	if (are_valid(prechecks, TD_CHECK_CLUSTER, TD_CHECK_CLUSTER, now_ms))
		td_condition_pod_recreated(&conditions[TD_CONDITION_POD_RECREATED], &prechecks->cache, &prechecks->filter,
					   prechecks->pod);
	evaluate_admission(prechecks, now_ms);
	follow_refusal(prechecks, TD_CHECK_TOKEN, TD_CHECK_TOKEN, is_false(prechecks, TD_CONDITION_SIDECARS_AUTHORIZED),
		       now_ms);
	follow_refusal(prechecks, TD_CHECK_EVICTION, TD_CHECK_EVICTION, is_false(prechecks, TD_CONDITION_EVICTION_ALLOWED),
		       now_ms);
	follow_refusal(prechecks, TD_CHECK_CLUSTER, TD_CHECK_CLUSTER, is_false(prechecks, TD_CONDITION_POD_RECREATED),
		       now_ms);
	prechecks->is_evaluated = true;
}

static void evaluate_pods_found(struct td_prechecks *prechecks, const struct td_pods_found_input *given)
{
	struct td_pods_found_input input = *given;

	input.cache = &prechecks->cache;
	input.filter = &prechecks->filter;
	input.pod = prechecks->pod_uid[0] ? prechecks->pod : NULL;
	td_condition_pods_found(&prechecks->conditions[TD_CONDITION_PODS_FOUND], &input);
}

/* ---- the report ---- */

struct td_owners td_prechecks_set_template(struct td_prechecks *prechecks, const struct td_kube_object *template,
					   uint64_t membership, int64_t now_ms)
{
	uint64_t spec_key = td_key_add_text((uint64_t)td_sidecartemplate_of(template)->generation, template->uid);

	if (spec_key != prechecks->spec_key) {
		(void)td_text_copy(prechecks->template_name, sizeof(prechecks->template_name), template->name);
		prechecks->template = *td_sidecartemplate_of(template);
		prechecks->spec_key = spec_key;
		prechecks->spec_since_ms = now_ms;
		prechecks->sidecar_refusals = (struct td_streak){0};
		memset(prechecks->conditions, 0, sizeof(prechecks->conditions));
	}
	prechecks->membership = membership;
	return (struct td_owners){are_valid(prechecks, TD_CHECK_STATEFULSETS, TD_CHECK_GROUPS, now_ms),
				  prechecks->workloads};
}

static void set_subject(struct td_prechecks *prechecks, const struct td_prechecks_subject *subject)
{
	const struct td_pod_snapshot *pod = subject->pod;

	(void)td_text_copy(prechecks->pod_name, sizeof(prechecks->pod_name), pod ? pod->name : "");
	(void)td_text_copy(prechecks->pod_uid, sizeof(prechecks->pod_uid), pod ? pod->uid : "");
	prechecks->pod_key = td_key_add_text(0, prechecks->pod_uid);
	prechecks->pod_is_terminating = pod && pod->terminating;
	prechecks->pod_is_missing = subject->pod_is_missing;
}

static void report_results(const struct td_prechecks *prechecks, int64_t now_ms, struct td_check_snapshot *ret)
{
	for (enum td_check id = 0; id < TD_CHECK_COUNT; id++) {
		const struct check *check = &prechecks->checks[id];
		const struct td_check_result *result = &check->result;
		int64_t observed_ms = result->time.sent_ms < prechecks->action_ms ? TD_NEVER_MS : result->time.observed_ms;
		bool counts_for_age =
			result->kind == TD_RESULT_ANSWERED && td_check_guards_action(id, owner_kinds(prechecks, id));
		bool error_lasts = result->errors.is_running && check->err_lasts && !can_do_without(check, &check->err);

		if (counts_for_age && now_ms - observed_ms > ret->age_ms)
			ret->age_ms = now_ms - observed_ms;
		if (id == TD_CHECK_PODS)
			ret->watch_age_ms = now_ms - observed_ms;
		if (are_valid(prechecks, id, id, now_ms) && !error_lasts)
			continue;
		ret->complete = false;
		if (result->errors.is_running && !ret->error_lasts) {
			ret->error = check->err.text;
			ret->error_lasts = error_lasts;
		}
	}
}

static void report_conditions(const struct td_prechecks *prechecks, int64_t now_ms, struct td_check_snapshot *ret)
{
	static const struct {
		enum td_condition_type type;
		enum td_check first, last;
	} sources[] = {
		{TD_CONDITION_PODS_FOUND, TD_CHECK_PODS, TD_CHECK_GROUPS},
		{TD_CONDITION_SIDECARS_AUTHORIZED, TD_CHECK_TOKEN, TD_CHECK_TOKEN},
		{TD_CONDITION_EVICTION_ALLOWED, TD_CHECK_EVICTION, TD_CHECK_EVICTION},
		{TD_CONDITION_POD_RECREATED, TD_CHECK_CLUSTER, TD_CHECK_CLUSTER},
		{TD_CONDITION_POD_ADMITTED, TD_CHECK_ADMISSION, TD_CHECK_CONTROL},
		{TD_CONDITION_TICDC_UNCHANGED, TD_CHECK_ADMISSION, TD_CHECK_CONTROL},
		{TD_CONDITION_GRACE_PERIOD_KEPT, TD_CHECK_ADMISSION, TD_CHECK_CONTROL},
	};

	for (size_t i = 0; i < sizeof(sources) / sizeof(sources[0]); i++)
		if (are_valid(prechecks, sources[i].first, sources[i].last, now_ms))
			ret->conditions[sources[i].type] = &prechecks->conditions[sources[i].type];
	if (prechecks->admission_is_unconfirmed) {
		ret->conditions[TD_CONDITION_POD_ADMITTED] = NULL;
		ret->complete = false;
	}
}

void td_prechecks_report(struct td_prechecks *prechecks, const struct td_prechecks_subject *subject, int64_t now_ms,
			 struct td_check_snapshot *ret)
{
	set_subject(prechecks, subject);
	/* A key can return to an earlier value, and with it a result that was not evaluated. */
	if (!prechecks->is_evaluated || prechecks->evaluated_key != key_of(prechecks, TD_CHECK_ADMISSION))
		evaluate(prechecks, now_ms);
	prechecks->evaluated_key = key_of(prechecks, TD_CHECK_ADMISSION);
	if (are_valid(prechecks, TD_CHECK_PODS, TD_CHECK_GROUPS, now_ms))
		evaluate_pods_found(prechecks, &subject->pods_found);
	*ret = (struct td_check_snapshot){
		.complete = true,
		.watch_matches = watch_matches(prechecks),
		.stray_pods = is_answered(prechecks, TD_CHECK_NAMESPACE)
				      ? prechecks->checks[TD_CHECK_NAMESPACE].answer.stray_pods
				      : 0,
		.error = "",
	};
	if (ret->watch_matches)
		td_streak_update(&prechecks->watch_lag, false, now_ms);
	ret->watch_lags = prechecks->watch_lag.is_running && now_ms - prechecks->watch_lag.since_ms >= WATCH_LAG_MS;
	report_results(prechecks, now_ms, ret);
	report_conditions(prechecks, now_ms, ret);
}

const struct td_condition *td_prechecks_conditions(const struct td_prechecks *prechecks)
{
	return prechecks->conditions;
}

struct td_prechecks *td_prechecks_new(struct td_queue *queue, const char *token_file)
{
	struct td_prechecks *prechecks = td_alloc(sizeof(*prechecks));

	prechecks->queue = queue;
	prechecks->token_file = token_file;
	prechecks->action_ms = TD_NEVER_MS;
	prechecks->workloads.replicas = -1;
	prechecks->filter = (struct td_workload_filter){queue->context->config->pod_selector, prechecks->template.container};
	for (enum td_check id = 0; id < TD_CHECK_COUNT; id++) {
		prechecks->checks[id].prechecks = prechecks;
		prechecks->checks[id].id = id;
	}
	return prechecks;
}

struct td_prechecks *td_prechecks_free(struct td_prechecks *prechecks)
{
	for (enum td_check id = 0; id < TD_CHECK_COUNT; id++) {
		td_queue_cancel(&prechecks->checks[id].call);
		json_decref(prechecks->checks[id].answer.kept);
		json_decref(prechecks->checks[id].harvest.kept);
	}
	json_decref(prechecks->pod);
	json_decref(prechecks->sent_pod);
	json_decref(prechecks->answered_pod);
	free(prechecks);
	return NULL;
}
