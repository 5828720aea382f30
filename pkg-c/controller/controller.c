/* See controller.h. Whatever happens leads to the same look: gather the facts (observe.c), decide (plan.c), tell it (status.c), and only then ask or do something
 * (prechecks.c). So the status never lags behind what is done, and where it cannot be written nothing is done. */
#include "controller/controller.h"

#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "controller/pod_requests.h"
#include "controller/observe.h"
#include "controller/conditions.h"
#include "controller/status.h"

#include <stdlib.h>
#include <string.h>

#define FRESH_MS 60000 /* so old may answers be: a webhook may go away, and no object tells */
#define HEARD_MS 1000
#define BLIND_MS 180000 /* an informer that has heard nothing for so long knows too little */

struct td_rollout {
	struct td_errand errand;
	const char *made_with;
	char name[TD_NAME_MAX]; /* of the template */
	struct td_informer *templates;
	struct td_facts facts;
	struct td_questions questions;
	struct td_notice notice;

	/* Of the template that all this is about. */
	char uid[TD_UID_MAX];
	int64_t generation, replaced; /* replaced: pods, for this spec */

	enum td_step step;	    /* the last one */
	int64_t step_not_before_ms; /* the next one: after a failure, and until the informers have heard of the last one */
};

/* True: it is another spec than before. */
static bool turn_to(struct td_rollout *rollout, const struct td_kube_object *object)
{
	const struct td_template *template = td_template_of(object);

	if (strcmp(rollout->uid, object->uid) == 0 && rollout->generation == template->generation)
		return false;
	(void)td_text_copy(rollout->uid, sizeof(rollout->uid), object->uid);
	rollout->generation = template->generation;
	rollout->replaced = template->replaced;
	rollout->facts.last = rollout->facts.replaced = (struct td_touched){0};
	td_questions_forget(&rollout->questions);
	return true;
}

/* ---- the status ---- */

/* A look that is being repeated says nothing new. */
static void find_pods(struct td_rollout *rollout, const struct td_template *template, int64_t count)
{
	struct td_condition *found = &rollout->questions.conditions[TD_CONDITION_PODS_FOUND];
	const struct td_config *config = rollout->errand.context->config;

	if (count == 0 || (rollout->questions.pod && (!rollout->facts.is_looking || found->truth != TD_TRUTH_FALSE)))
		td_find_pods(found, &(struct td_pods_seen){.template = template,
							   .selector = config->pod_selector,
							   .count = count,
							   .there = (int64_t)rollout->facts.plan.count,
							   .scale = rollout->questions.makers.scale,
							   .pod = rollout->questions.pod,
							   .makers = rollout->questions.lists,
							   .ticdc_address = config->ticdc_address,
							   .has_neighbours = td_informer_at(rollout->templates, 1),
							   .is_silent = rollout->facts.is_silent});
}

static bool tell(struct td_rollout *rollout, const struct td_kube_object *template, const struct td_plan *plan)
{
	struct td_template_status status = {
		.generation = rollout->generation,
		.namespace_ = rollout->errand.context->namespace_,
		.pods = plan->pods,
		.updated = plan->updated,
		.replaced = rollout->replaced,
		.pod = "",
		.pod_uid = "",
		.reason = plan->reason,
		.message = plan->message,
	};

	if (plan->pod != SIZE_MAX && !plan->is_ready) {
		status.pod = rollout->facts.pods[plan->pod].name;
		status.pod_uid = rollout->facts.seen[plan->pod].uid;
	} else if (plan->pod == SIZE_MAX && rollout->facts.missing_since_ms) {
		status.pod = rollout->facts.replaced.pod;
		status.pod_uid = rollout->facts.replaced.uid;
	}
	find_pods(rollout, td_template_of(template), plan->pods);
	memcpy(status.conditions, rollout->questions.conditions, sizeof(status.conditions));
	status.conditions[TD_CONDITION_READY].truth = plan->is_ready ? TD_TRUTH_TRUE : TD_TRUTH_FALSE;
	status.conditions[TD_CONDITION_STALLED].truth = plan->is_stalled ? TD_TRUTH_TRUE : TD_TRUTH_FALSE;
	return td_notice_tell(&rollout->notice, template, &status);
}

/* ---- the step ---- */

static void on_step(json_t *object, const struct td_error *err, void *userdata)
{
	static const char *const names[] = {[TD_STEP_NEW_IMAGE] = "new_image",
					    [TD_STEP_DRAIN] = "drain_asked_for",
					    [TD_STEP_FORGET_DRAIN] = "drained_again",
					    [TD_STEP_EVICT] = "evicted"};
	struct td_rollout *rollout = userdata;
	struct td_facts *facts = &rollout->facts;
	bool is_done = err->code == TD_OK;
	/* Silence is no refusal, nor is a pod that is gone. */
	bool is_refused = !is_done && !td_finding_is_silence(err) && err->http_status != 404;

	(void)object;
	(void)td_text_copy(facts->refusal, sizeof(facts->refusal), is_refused ? err->text : "");
	rollout->step_not_before_ms =
		td_loop_now_ms(rollout->errand.context->loop) + (is_done ? HEARD_MS : TD_ERRAND_RETRY_MS);
	td_log(is_done ? TD_LOG_INFO : TD_LOG_WARN, is_done ? "rollout_step" : "rollout_step_failed", "pod", facts->last.pod,
	       "step", names[rollout->step], is_done ? NULL : "error", err->text, NULL);
	for (size_t i = 0; is_done && rollout->step == TD_STEP_FORGET_DRAIN && i < facts->plan.count; i++)
		if (strcmp(facts->seen[i].uid, facts->last.uid) == 0)
			facts->seen[i].has_begun = true;
	if (!is_done || rollout->step != TD_STEP_EVICT)
		return;
	rollout->replaced++;
	facts->replaced = facts->last;
}

static void start(struct td_rollout *rollout, enum td_step step, const struct td_template *template,
		  const struct td_kube_object *object, const struct td_plan_pod *pod)
{
	struct td_kube_request request = {.verb = TD_KUBE_CREATE, .resource = &td_pods, .name = object->name};

	rollout->step = step;
	(void)td_text_copy(rollout->facts.last.pod, TD_NAME_MAX, object->name);
	(void)td_text_copy(rollout->facts.last.uid, TD_UID_MAX, object->uid);
	if (step == TD_STEP_NEW_IMAGE) {
		request.verb = TD_KUBE_MERGE;
		request.body = td_successor_new_image(template, object, !(pod->lacks & TD_LACKS_TEXT));
	} else if (step == TD_STEP_DRAIN) {
		request.resource = &td_drainrequests;
		request.name = NULL;
		request.body = td_drain_new_rollout(pod->request, pod->name, template->grace_s, TD_DRAIN_KEPT_S);
	} else if (step == TD_STEP_FORGET_DRAIN) {
		request.verb = TD_KUBE_DELETE;
		request.resource = &td_drainrequests;
		request.name = pod->request;
	} else {
		request.subresource = "eviction";
		request.body = td_successor_new_eviction(object->name, object->uid);
	}
	td_errand_send(&rollout->errand, &request, on_step, rollout);
}

static void perform(struct td_rollout *rollout, const struct td_kube_object *template, const struct td_plan *plan)
{
	const struct td_context *o = rollout->errand.context;
	const struct td_kube_object *pod = plan->pod == SIZE_MAX ? NULL : rollout->facts.seen[plan->pod].object;

	if (plan->step == TD_STEP_ASK)
		(void)td_questions_ask(&rollout->questions, template, pod,
				       plan->is_ready && !rollout->facts.missing_since_ms ? FRESH_MS : TD_ERRAND_RETRY_MS);
	if (!pod || plan->step == TD_STEP_NONE || plan->step == TD_STEP_ASK ||
	    !td_errand_is_past(&rollout->errand, rollout->step_not_before_ms))
		return;
	if (td_informer_staleness_ms(o->pods) > BLIND_MS || td_informer_staleness_ms(o->drains) > BLIND_MS ||
	    td_informer_staleness_ms(rollout->templates) > BLIND_MS) {
		/* Nothing else leads here again where no object has changed meanwhile. */
		td_errand_look_at(&rollout->errand, td_loop_now_ms(o->loop) + TD_ERRAND_RETRY_MS);
		return;
	}
	if (plan->step != TD_STEP_NEW_IMAGE && !td_questions_ask(&rollout->questions, template, pod, FRESH_MS))
		return;
	rollout->facts.plan.was_done = false;
	start(rollout, plan->step, td_template_of(template), pod, &rollout->facts.pods[plan->pod]);
}

/* madeWith does not cover the labels, and `helm upgrade` does not update a SidecarTemplate that the plugin has created. */
static bool is_current(const struct td_rollout *rollout, const struct td_template *template)
{
	return strcmp(template->made_with, rollout->made_with) == 0 &&
	       (template->is_from_release ||
		td_template_has_selector(template, rollout->errand.context->config->pod_selector));
}

static void look(void *userdata)
{
	struct td_rollout *rollout = userdata;
	const struct td_context *o = rollout->errand.context;
	const struct td_kube_object *template = td_informer_get(rollout->templates, rollout->name);
	struct td_plan plan;

	rollout->errand.look_ms = INT64_MAX;
	if (!template || td_informer_staleness_ms(o->pods) < 0 || td_informer_staleness_ms(o->drains) < 0 ||
	    rollout->errand.call)
		return;
	td_facts_gather(&rollout->facts, template, turn_to(rollout, template));
	rollout->facts.plan.is_current = is_current(rollout, td_template_of(template));
	td_plan_make(&rollout->facts.plan, &plan);
	if (plan.is_ready) { /* pods that come later on are not the rollout's successors */
		rollout->facts.plan.was_done = true;
		rollout->facts.last = rollout->facts.replaced = (struct td_touched){0};
	}
	if (tell(rollout, template, &plan))
		perform(rollout, template, &plan);
}

/* ---- the whole ---- */

void td_rollout_changed(struct td_rollout *rollout)
{
	td_errand_look_at(&rollout->errand, 0);
}

static void on_template(void *userdata)
{
	td_rollout_changed(userdata);
}

/* Without the kind or the right there is no rollout. All else passes by itself. */
static void on_failed(const struct td_error *err, void *userdata)
{
	struct td_rollout *rollout = userdata;

	if (err->http_status == 403 || err->http_status == 404)
		td_notice_complain(&rollout->notice, err);
}

bool td_rollout_wants_sidecars(const struct td_rollout *rollout)
{
	const struct td_kube_object *template = td_informer_get(rollout->templates, rollout->name);

	if (td_informer_staleness_ms(rollout->templates) < 0)
		return false;
	return !template || td_template_adds(td_template_of(template));
}

struct td_rollout *td_rollout_new(const struct td_context *context, const char *made_with, const char *token_file)
{
	struct td_rollout *rollout = td_alloc(sizeof(*rollout));

	rollout->made_with = made_with;
	(void)td_text_copy(rollout->name, sizeof(rollout->name), made_with);
	rollout->name[strcspn(rollout->name, "/")] = '\0';
	rollout->errand = (struct td_errand){
		.context = context, .timer = td_timer_new(context->loop, look, rollout), .look_ms = INT64_MAX};
	rollout->questions =
		(struct td_questions){.errand = &rollout->errand, .token_file = token_file, .makers = {.wanted = -1}};
	rollout->notice.errand = &rollout->errand;
	rollout->templates = td_informer_new(context->loop, context->kube,
					     &(struct td_informer_options){.resource = &td_sidecartemplates,
									   .namespace_ = context->namespace_,
									   .value_size = sizeof(struct td_template),
									   .project = td_template_project,
									   .changed = on_template,
									   .failed = on_failed,
									   .userdata = rollout});
	rollout->facts = (struct td_facts){
		.errand = &rollout->errand, .templates = rollout->templates, .questions = &rollout->questions};
	return rollout;
}

struct td_rollout *td_rollout_free(struct td_rollout *rollout)
{
	td_kube_cancel(rollout->errand.call);
	td_informer_free(rollout->templates);
	td_notice_done(&rollout->notice);
	td_questions_done(&rollout->questions);
	td_facts_done(&rollout->facts);
	td_timer_free(rollout->errand.timer);
	free(rollout);
	return NULL;
}
