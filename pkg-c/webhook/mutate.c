/* See mutate.h. In the order of policies.yaml, with its names. */
#include "webhook/mutate.h"

#include "base/buf.h"
#include "base/json.h"

#include <string.h>

#define SIDECAR "ticdc-drain"
#define MADE_WITH "drain.ticdc.dev/made-with"
#define ROLLOUT "drain.ticdc.dev/rollout"
#define POD "$(POD)"
#define WORD_MAX 65536
#define USER 65532 /* the image's own */

/* A member of an object; borrowed. When there is none it is made of fresh, which is taken. */
static json_t *member(json_t *object, const char *name, json_t *fresh)
{
	json_t *there = json_object_get(object, name);

	if (there && !json_is_null(there)) {
		json_decref(fresh);
		return there;
	}
	(void)json_object_set_new(object, name, fresh);
	return fresh;
}

static void add_missing(json_t *spec, const char *list, const json_t *more)
{
	json_t *one;
	size_t i;

	json_array_foreach (more, i, one)
		if (!td_json_named(json_object_get(spec, list), td_json_text(one, "name")))
			(void)json_array_append(member(spec, list, json_array()), one);
}

static void set_hook(json_t *container, json_t *command)
{
	(void)json_object_set_new(member(container, "lifecycle", json_object()), "preStop",
				  json_pack("{s:{s:o}}", "exec", "command", command));
}

/* ---- a new pod ---- */

static const char *rollout_of(const json_t *text)
{
	return td_json_text_or(text, "rollout", "NewPods");
}

static bool is_wanted(const json_t *text, bool is_dry_run)
{
	const char *rollout = rollout_of(text);

	return strcmp(rollout, "NewPods") == 0 || strcmp(rollout, "AllPods") == 0 ||
	       (strcmp(rollout, "Look") == 0 && is_dry_run);
}

static bool is_for(const json_t *text, const json_t *pod)
{
	const json_t *labels = td_json_at(pod, "metadata.labels"), *containers = td_json_at(pod, "spec.containers");
	const char *label;
	json_t *value;

	json_object_foreach (td_json_at(text, "podLabels"), label, value)
		if (!json_equal(json_object_get(labels, label), value))
			return false;
	return td_json_named(containers, td_json_text(text, "containerName")) && !td_json_named(containers, SIDECAR) &&
	       !td_json_named(td_json_at(pod, "spec.initContainers"), SIDECAR);
}

const json_t *td_injection_find(const json_t *templates, const json_t *pod, bool is_dry_run)
{
	const json_t *one;
	size_t i;

	json_array_foreach (templates, i, one)
		if (is_for(td_json_at(one, "spec"), pod) && is_wanted(td_json_at(one, "spec"), is_dry_run))
			return td_json_at(one, "spec");
	return NULL;
}

/* A word of the hook's command, with "namespace/name" wherever it says $(POD). */
static json_t *expand(const char *word, const char *namespace_, const char *name)
{
	struct td_buf out;
	json_t *expanded;

	td_buf_init(&out, WORD_MAX);
	for (const char *at; (at = strstr(word, POD)) != NULL; word = at + strlen(POD)) {
		(void)td_buf_append(&out, word, (size_t)(at - word));
		(void)td_buf_append_format(&out, "%s/%s", namespace_, name);
	}
	(void)td_buf_append_text(&out, word);
	expanded = json_string(td_buf_text(&out));
	td_buf_done(&out);
	return expanded;
}

/* The container that is added. It refuses to run as root: in a pod that does, it gets a user of its own. Where the pod has resources for all of
 * its containers together, it asks for no more. */
static json_t *make_sidecar(const json_t *text, const json_t *spec)
{
	json_t *sidecar = json_deep_copy(td_json_at(text, "sidecar")), *security = td_json_at(sidecar, "securityContext");
	int64_t user;

	if (td_json_int(spec, "securityContext.runAsUser", &user) && user == 0 && security)
		(void)member(security, "runAsUser", json_integer(USER));
	if (td_json_at(spec, "resources"))
		(void)json_object_del(sidecar, "resources");
	return sidecar;
}

void td_injection_add(json_t *pod, const json_t *text, bool is_dry_run, const char *namespace_, const char *name)
{
	json_t *spec = td_json_at(pod, "spec"), *containers = td_json_at(spec, "containers"), *hook = json_array(), *word;
	json_t *annotations = member(td_json_at(pod, "metadata"), "annotations", json_object());
	int64_t grace_s = 0, wanted_s = 0;
	size_t i;

	(void)json_object_set(annotations, MADE_WITH, td_json_at(text, "madeWith"));
	if (is_dry_run)
		(void)json_object_set_new(annotations, ROLLOUT, json_string(rollout_of(text)));
	json_array_foreach (td_json_at(text, "hook"), i, word)
		(void)json_array_append_new(hook, expand(json_string_value(word), namespace_, name));
	set_hook(td_json_named(containers, td_json_text(text, "containerName")), hook);
	(void)json_array_append_new(containers, make_sidecar(text, spec));
	(void)td_json_int(spec, "terminationGracePeriodSeconds", &grace_s);
	if (td_json_int(text, "terminationGracePeriodSeconds", &wanted_s) && grace_s < wanted_s)
		(void)json_object_set_new(spec, "terminationGracePeriodSeconds", json_integer(wanted_s));
	add_missing(spec, "volumes", td_json_at(text, "volumes"));
	add_missing(spec, "imagePullSecrets", td_json_at(text, "imagePullSecrets"));
}

/* ---- a pod that is there ---- */

bool td_injection_keep(json_t *pod, const json_t *old)
{
	json_t *spec = td_json_at(pod, "spec"), *containers = td_json_at(spec, "containers");
	const json_t *was;
	size_t i;

	if (!json_object_get(td_json_at(old, "metadata.annotations"), MADE_WITH) || !spec)
		return false;
	(void)json_object_set(spec, "terminationGracePeriodSeconds", td_json_at(old, "spec.terminationGracePeriodSeconds"));
	json_array_foreach (td_json_at(old, "spec.containers"), i, was) {
		json_t *container = td_json_named(containers, td_json_text(was, "name")), *command;

		command = td_json_at(was, "lifecycle.preStop.exec.command");
		if (container && command)
			set_hook(container, json_incref(command));
	}
	return true;
}
