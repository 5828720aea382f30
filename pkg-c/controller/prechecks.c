/* See prechecks.h. */
#include "controller/prechecks.h"

#include "base/file.h"
#include "base/json.h"
#include "base/text.h"
#include "controller/legacy_compare.h"
#include "controller/pod_requests.h"
#include "controller/conditions.h"

#include <string.h>

/* A policy or a webhook hears of a new spec a moment later than we do: a wrong answer counts only after that. */
#define HEARD_MS 10000
#define AGAIN_MS 1000
#define TRIES 3 /* for what is good to know, and not needed */

/* In this order. */
enum question {
	READ_POD,
	READ_TEMPLATE,
	READ_MAKERS, /* and the next ones, as enum td_maker_kind */
	READ_SERVICE = READ_MAKERS + TD_MAKER_KIND_COUNT,
	READ_QUOTAS,
	TRY_TOKEN,
	TRY_POD,
	TRY_EVICTION,
	QUESTION_COUNT
};

static const struct td_kube_resource services = {"", "v1", "services"}, quotas = {"", "v1", "resourcequotas"};
static const char *const one[] = {"limit", "1", NULL};

static void on_done(json_t *object, const struct td_error *err, void *userdata);

/* ---- asking ---- */

static json_t *new_successor(const struct td_questions *questions)
{
	return td_successor_new(questions->pod, td_makers_template(questions->lists, questions->pod),
				questions->template.container);
}

/* With the sidecars' own token. */
static bool try_token(struct td_questions *questions)
{
	struct td_error err;
	char *token = questions->token_file[0] ? td_file_read(questions->token_file, &err) : NULL;
	bool is_there = token && token[0];

	if (is_there)
		td_errand_send(questions->errand,
			       &(struct td_kube_request){
				       .verb = TD_KUBE_LIST, .resource = &td_drainrequests, .query = one, .token = token},
			       on_done, questions);
	else if (questions->token_file[0])
		td_find_token(&questions->conditions[TD_CONDITION_SIDECARS_AUTHORIZED], questions->template.token, NULL);
	td_file_free(token);
	return is_there;
}

/* False: there is nothing to ask. */
static bool ask(struct td_questions *questions)
{
	const json_t *pod = questions->pod;
	struct td_kube_request request = {.verb = TD_KUBE_GET, .resource = &td_pods, .name = questions->name};
	/* TiDB Operator v2 writes its Cluster onto each pod. The right is to get one, not to list them. */
	bool is_cluster = questions->next == READ_MAKERS + TD_MAKER_CLUSTERS;

	if (questions->next == TRY_TOKEN)
		return try_token(questions);
	if (questions->next == READ_TEMPLATE) {
		request.resource = &td_sidecartemplates;
		request.name = pod ? questions->template_name : NULL;
	} else if (questions->next >= READ_MAKERS && questions->next < READ_SERVICE) {
		request.resource = &td_maker_resources[questions->next - READ_MAKERS];
		request.verb = is_cluster ? TD_KUBE_GET : TD_KUBE_LIST;
		request.name = is_cluster ? td_json_text_of(pod, "metadata.labels", "pingcap.com/cluster") : NULL;
	} else if (questions->next == READ_SERVICE) {
		request.resource = &services;
		request.name = td_json_text(pod, "spec.subdomain");
	} else if (questions->next == READ_QUOTAS && pod) {
		request = (struct td_kube_request){.verb = TD_KUBE_LIST, .resource = &quotas};
	} else if (questions->next >= TRY_POD && pod) {
		request.verb = TD_KUBE_CREATE;
		request.query = td_kube_dry_run;
		request.subresource = questions->next == TRY_POD ? NULL : "eviction";
		request.body = questions->next == TRY_POD ? new_successor(questions)
							  : td_successor_new_eviction(questions->name, questions->uid);
		request.name = questions->next == TRY_POD ? NULL : questions->name;
	}
	if (request.verb == TD_KUBE_GET && (!request.name || !request.name[0]))
		return false;
	td_errand_send(questions->errand, &request, on_done, questions);
	return true;
}

/* ---- answers ---- */

static void keep(json_t **into, json_t *object)
{
	json_decref(*into);
	*into = json_incref(object);
}

/* What was read earlier holds while there is no answer. */
static void take_maker(struct td_questions *questions, json_t *object, const struct td_error *err)
{
	size_t kind = (size_t)questions->next - READ_MAKERS;
	json_t *list = object && kind == TD_MAKER_CLUSTERS ? json_pack("{s:[O]}", "items", object) : json_incref(object);

	if (!td_finding_is_silence(err))
		keep(&questions->lists[kind], list);
	json_decref(list);
}

static void take_template(struct td_questions *questions, json_t *object)
{
	questions->is_alike = td_template_is_alike(object, questions->pod) ? TD_TRUTH_TRUE : TD_TRUTH_FALSE;
	keep(&questions->sidecar, questions->template.goal == TD_ROLLOUT_REMOVE ? NULL : td_json_at(object, "spec.sidecar"));
}

static void take_admission(struct td_questions *questions, const struct td_condition *admission)
{
	struct td_condition *condition = &questions->conditions[TD_CONDITION_POD_ADMITTED];
	json_t *successor;

	*condition = *admission;
	if (admission->truth != TD_TRUTH_UNKNOWN)
		return;
	successor = new_successor(questions);
	(void)json_array_append(td_json_at(successor, "spec.containers"), questions->sidecar);
	td_find_quotas(condition, questions->quotas, questions->pod, successor);
	json_decref(successor);
}

static void take(struct td_questions *questions, json_t *object, const struct td_error *err,
		 const struct td_condition *admission)
{
	struct td_condition *conditions = questions->conditions;

	if (questions->next == READ_POD)
		keep(&questions->pod, object);
	else if (questions->next == READ_TEMPLATE)
		take_template(questions, object);
	else if (questions->next < READ_SERVICE)
		take_maker(questions, object, err);
	else if (questions->next == READ_SERVICE)
		td_find_peers(&conditions[TD_CONDITION_PEERS_FOUND], object, err);
	else if (questions->next == READ_QUOTAS)
		keep(&questions->quotas, object);
	else if (questions->next == TRY_TOKEN)
		td_find_token(&conditions[TD_CONDITION_SIDECARS_AUTHORIZED], questions->template.token, err);
	else if (questions->next == TRY_POD)
		take_admission(questions, admission);
	else
		td_find_eviction(&conditions[TD_CONDITION_EVICTION_ALLOWED], err);
}

/* To the next question. What is known of the owners is read off their lists together. */
static void go_on(struct td_questions *questions)
{
	questions->failures = 0;
	questions->next++;
	if (questions->next == READ_SERVICE) {
		td_makers_read(&questions->makers, questions->lists, questions->errand->context->config->pod_selector,
			       questions->template.container);
		td_find_maker(&questions->conditions[TD_CONDITION_POD_RECREATED], &questions->makers, questions->pod);
	}
	if (questions->next == QUESTION_COUNT) {
		questions->done_ms = td_loop_now_ms(questions->errand->context->loop);
		questions->is_complete = true;
	}
}

static void on_done(json_t *object, const struct td_error *err, void *userdata)
{
	struct td_questions *questions = userdata;
	struct td_condition admission = {0};
	int64_t now_ms = td_loop_now_ms(questions->errand->context->loop);
	bool is_optional = questions->next >= READ_MAKERS && questions->next <= TRY_TOKEN;
	/* Without the pod or the template there is nothing to say. The informers tell what has become of it. */
	bool is_gone = questions->next < READ_MAKERS || (questions->next == TRY_EVICTION && err->http_status == 404);

	questions->silence[0] = '\0';
	if (questions->next == TRY_POD)
		td_find_admission(&admission, &questions->template, questions->pod, object, err);
	if ((td_finding_is_silence(err) && !(is_optional && ++questions->failures >= TRIES)) ||
	    (is_gone && err->code != TD_OK)) {
		(void)td_text_copy(questions->silence, sizeof(questions->silence), err->text);
		questions->not_before_ms = now_ms + TD_ERRAND_RETRY_MS;
	} else if (object && admission.truth == TD_TRUTH_FALSE && now_ms - questions->since_ms < HEARD_MS) {
		questions->not_before_ms = now_ms + AGAIN_MS;
	} else {
		take(questions, object, err, &admission);
		go_on(questions);
	}
}

/* ---- the whole ---- */

void td_questions_forget(struct td_questions *questions)
{
	memset(questions->conditions, 0, sizeof(questions->conditions));
	questions->since_ms = td_loop_now_ms(questions->errand->context->loop);
	questions->has_begun = questions->is_complete = false;
}

static void turn_to(struct td_questions *questions, const struct td_kube_object *template, const struct td_kube_object *pod)
{
	questions->template = *td_template_of(template);
	(void)td_text_copy(questions->template_name, sizeof(questions->template_name), template->name);
	(void)td_text_copy(questions->name, sizeof(questions->name), pod ? pod->name : "");
	(void)td_text_copy(questions->uid, sizeof(questions->uid), pod ? pod->uid : "");
	questions->is_alike = TD_TRUTH_OPEN;
	questions->silence[0] = '\0';
	questions->has_begun = true;
	questions->is_complete = false;
	keep(&questions->pod, NULL);
	questions->next = READ_POD;
	questions->not_before_ms = 0;
}

bool td_questions_ask(struct td_questions *questions, const struct td_kube_object *template,
		      const struct td_kube_object *pod, int64_t max_age_ms)
{
	if (!questions->has_begun || strcmp(questions->uid, pod ? pod->uid : "") != 0)
		turn_to(questions, template, pod);
	if (questions->next == QUESTION_COUNT) {
		if (!td_errand_is_past(questions->errand, questions->done_ms + max_age_ms))
			return true;
		questions->next = READ_POD;
	}
	if (!td_errand_is_past(questions->errand, questions->not_before_ms))
		return false;
	while (questions->next < QUESTION_COUNT && !ask(questions))
		go_on(questions);
	if (questions->next == QUESTION_COUNT)
		td_errand_look_at(questions->errand, 0);
	return false;
}

void td_questions_done(struct td_questions *questions)
{
	for (size_t i = 0; i < TD_MAKER_KIND_COUNT; i++)
		json_decref(questions->lists[i]);
	json_decref(questions->quotas);
	json_decref(questions->sidecar);
	json_decref(questions->pod);
}
