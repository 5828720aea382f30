/* See sidecartemplate.h. */
#include "controller/sidecartemplate.h"

#include "base/date.h"
#include "base/json.h"
#include "base/text.h"
#include "api/drainrequest.h"
#include "api/message.h"

#include <string.h>

const struct td_kube_resource td_sidecartemplates = {"drain.ticdc.dev", "v1alpha1", "sidecartemplates"};

static const char *const goals[TD_ROLLOUT_GOAL_COUNT] = {
	[TD_ROLLOUT_NEW_PODS] = "NewPods",
	[TD_ROLLOUT_LOOK] = "Look",
	[TD_ROLLOUT_ALL_PODS] = "AllPods",
	[TD_ROLLOUT_REMOVE] = "Remove",
};

static const char *const types[TD_CONDITION_COUNT] = {
	[TD_CONDITION_READY] = "Ready",
	[TD_CONDITION_STALLED] = "Stalled",
	[TD_CONDITION_PODS_FOUND] = "PodsFound",
	[TD_CONDITION_POD_ADMITTED] = "PodAdmitted",
	[TD_CONDITION_EVICTION_ALLOWED] = "EvictionAllowed",
	[TD_CONDITION_POD_RECREATED] = "PodRecreated",
	[TD_CONDITION_SIDECARS_AUTHORIZED] = "SidecarsAuthorized",
	[TD_CONDITION_PEERS_FOUND] = "PeersFound",
};

static const char *const truths[] = {
	[TD_TRUTH_OPEN] = "", [TD_TRUTH_TRUE] = "True", [TD_TRUTH_FALSE] = "False", [TD_TRUTH_UNKNOWN] = "Unknown"};

static size_t find_text(const char *const *texts, size_t count, const char *text, size_t otherwise)
{
	for (size_t i = 0; text && i < count; i++)
		if (strcmp(texts[i], text) == 0)
			return i;
	return otherwise;
}

const char *td_rollout_goal_name(enum td_rollout_goal goal)
{
	return goals[goal];
}

/* ---- reading ---- */

static void read_conditions(const json_t *object, struct td_template *ret)
{
	const json_t *condition;
	size_t i;

	json_array_foreach (td_json_at(object, "status.conditions"), i, condition) {
		size_t type = find_text(types, TD_CONDITION_COUNT, td_json_text(condition, "type"), TD_CONDITION_COUNT);

		if (type == TD_CONDITION_COUNT ||
		    !td_time_parse(td_json_text(condition, "lastTransitionTime"), &ret->since[type].wall_ms))
			continue;
		ret->since[type].truth = (enum td_truth)find_text(truths, sizeof(truths) / sizeof(truths[0]),
								  td_json_text(condition, "status"), TD_TRUTH_OPEN);
	}
}

void td_template_project(const json_t *object, void *value)
{
	const char *from = td_json_text_of(object, "metadata.labels", "drain.ticdc.dev/from");
	const json_t *token = td_json_named(td_json_at(object, "spec.volumes"), "ticdc-drain-token");
	struct td_template *ret = value;
	int64_t observed = 0;

	ret->goal = (enum td_rollout_goal)find_text(goals, TD_ROLLOUT_GOAL_COUNT, td_json_text(object, "spec.rollout"),
						    TD_ROLLOUT_NEW_PODS);
	(void)td_text_copy(ret->only, sizeof(ret->only), td_json_text(object, "spec.rolloutOnly"));
	(void)td_text_copy(ret->made_with, sizeof(ret->made_with), td_json_text(object, "spec.madeWith"));
	(void)td_text_copy(ret->image, sizeof(ret->image), td_json_text(object, "spec.sidecar.image"));
	(void)td_text_copy(ret->container, sizeof(ret->container), td_json_text(object, "spec.containerName"));
	(void)td_text_copy(ret->token, sizeof(ret->token), td_json_text(token, "secret.secretName"));
	(void)td_labels_read(td_json_at(object, "spec.podLabels"), ret->labels, TD_LABELS_MAX);
	(void)td_json_int(object, "spec.terminationGracePeriodSeconds", &ret->grace_s);
	(void)td_json_int(object, "metadata.generation", &ret->generation);
	ret->is_from_release = from && strcmp(from, "release") == 0;
	read_conditions(object, ret);
	if (!td_json_int(object, "status.observedGeneration", &observed) || observed != ret->generation)
		return;
	(void)td_json_int(object, "status.pods", &ret->pods);
	(void)td_json_int(object, "status.replaced", &ret->replaced);
	(void)td_text_copy(ret->reason, sizeof(ret->reason), td_json_text(object, "status.reason"));
	(void)td_text_copy(ret->pod, sizeof(ret->pod), td_json_text(object, "status.pod"));
	(void)td_text_copy(ret->pod_uid, sizeof(ret->pod_uid), td_json_text(object, "status.podUID"));
}

const struct td_template *td_template_of(const struct td_kube_object *object)
{
	return object->value;
}

bool td_template_adds(const struct td_template *template)
{
	return template->goal == TD_ROLLOUT_NEW_PODS || template->goal == TD_ROLLOUT_ALL_PODS;
}

/* ---- comparing ---- */

bool td_template_selects(const struct td_template *template, const struct td_rollout_pod *pod)
{
	for (size_t i = 0; i < TD_LABELS_MAX && template->labels[i]; i++)
		if (!td_rollout_pod_has_label(pod, template->labels[i]))
			return false;
	return template->labels[0] != 0;
}

bool td_template_has_selector(const struct td_template *template, const char *selector)
{
	uint64_t sum = 0; /* of the hashes, so that their order does not matter */
	char label[512];

	for (size_t i = 0; i < TD_LABELS_MAX; i++)
		sum += template->labels[i];
	for (const char *term = selector; *term; term += strcspn(term, ","), term += *term == ',') {
		td_text_format(label, sizeof(label), "%.*s", (int)strcspn(term, ","), term);
		sum -= td_drain_hash(label);
	}
	return sum == 0;
}

/* Where IMAGE begins in NAME/TEXT.IMAGE; NAME may have dots, too. NULL: there is none. */
static const char *find_image(const char *mark)
{
	const char *text = strrchr(mark, '/');

	return text ? strchr(text, '.') : NULL;
}

unsigned td_template_lacks(const struct td_template *template, const struct td_rollout_pod *pod)
{
	const char *its_image = find_image(pod->made_with), *image = find_image(template->made_with);

	if (pod->pod.sidecar == TD_SIDECAR_NONE)
		return template->goal == TD_ROLLOUT_REMOVE ? TD_LACKS_NOTHING : TD_LACKS_TEXT;
	if (!pod->made_with[0] || (template->goal != TD_ROLLOUT_REMOVE && strcmp(pod->made_with, template->made_with) == 0))
		return TD_LACKS_NOTHING;
	if (template->goal == TD_ROLLOUT_REMOVE || !image)
		return TD_LACKS_TEXT;
	if (!its_image)
		return TD_LACKS_COMPARISON;
	return (strcmp(its_image, image) != 0 ? TD_LACKS_IMAGE : 0u) |
	       (strncmp(pod->made_with, template->made_with, (size_t)(its_image - pod->made_with) + 1) ? TD_LACKS_TEXT : 0u);
}

/* ---- the status ---- */

static json_t *new_condition(const struct td_template_status *status, size_t type, struct td_since *since, int64_t wall_ms)
{
	const struct td_condition *condition = &status->conditions[type];
	bool is_own = type == TD_CONDITION_READY || type == TD_CONDITION_STALLED;
	char time[TD_TIME_TEXT_MAX];

	if (since->truth != condition->truth)
		*since = (struct td_since){condition->truth, wall_ms};
	td_time_format(since->wall_ms, time);
	return json_pack("{s:s, s:s, s:s, s:o, s:o*, s:s, s:I}", "type", types[type], "status", truths[condition->truth],
			 "reason", is_own ? status->reason : condition->reason, "message",
			 td_message_new(is_own ? status->message : condition->message, status->namespace_), "set",
			 condition->set[0] ? td_json_string(condition->set) : NULL, "lastTransitionTime", time,
			 "observedGeneration", (json_int_t)status->generation);
}

json_t *td_template_new_status(const struct td_template_status *status, struct td_since since[TD_CONDITION_COUNT],
			       int64_t wall_ms)
{
	json_t *conditions = json_array();

	for (size_t i = 0; i < TD_CONDITION_COUNT; i++)
		if (status->conditions[i].truth != TD_TRUTH_OPEN)
			(void)json_array_append_new(conditions, new_condition(status, i, &since[i], wall_ms));
	return json_pack("{s:{s:I, s:I, s:I, s:I, s:s, s:s, s:s, s:o, s:o}}", "status", "observedGeneration",
			 (json_int_t)status->generation, "pods", (json_int_t)status->pods, "updated",
			 (json_int_t)status->updated, "replaced", (json_int_t)status->replaced, "pod", status->pod, "podUID",
			 status->pod_uid, "reason", status->reason, "message",
			 td_message_new(status->message, status->namespace_), "conditions", conditions);
}
