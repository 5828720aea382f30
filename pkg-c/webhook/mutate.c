/* See mutate.h. The functions follow policies.yaml, and have its names. */
#include "webhook/mutate.h"

#include "base/buf.h"
#include "base/json.h"
#include "base/text.h"

#include <inttypes.h>
#include <string.h>

#define SIDECAR "ticdc-drain"
#define MADE_WITH "drain.ticdc.dev/made-with"
#define ROLLOUT "drain.ticdc.dev/rollout"
#define INJECT "drain.ticdc.dev/inject"
#define LEFT_OUT "drain.ticdc.dev/left-out"
#define FORMER_GRACE "drain.ticdc.dev/former-grace-period-seconds"
#define MIRROR "kubernetes.io/config.mirror"
#define GRACE "terminationGracePeriodSeconds"
#define POD "$(POD)"
#define WORD_MAX 65536
#define GRACE_DIGITS_MAX 18
#define IMAGE_USER 65532

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

static const char *const container_lists[] = {"spec.containers", "spec.initContainers"};
static const char *const restarting_probes[] = {"livenessProbe", "startupProbe"};

/* Returns the member of parent, borrowed. If it is missing, create makes it. */
static json_t *ensure_member(json_t *parent, const char *name, json_t *(*create)(void))
{
	if (!td_json_get_path(parent, name))
		(void)json_object_set_new(parent, name, create());
	return json_object_get(parent, name);
}

static const char *annotation(const json_t *pod, const char *key)
{
	return td_json_get_map_value(pod, "metadata.annotations", key);
}

static void annotate(json_t *pod, const char *key, const char *value)
{
	json_t *annotations =
		ensure_member(td_json_get_path(pod, "metadata"), "annotations", json_object);

	(void)json_object_set_new(annotations, key, json_string(value));
}

static void set_hook(json_t *container, json_t *command)
{
	json_t *lifecycle = ensure_member(container, "lifecycle", json_object);

	(void)json_object_set_new(lifecycle, "preStop",
				  json_pack("{s:{s:O}}", "exec", "command", command));
}

/* ---- which new pods get the sidecar ---- */

/* True if the pod may be a TiCDC server. A sidecar would keep the pod of a Job from completing. A
 * mirror pod only displays a static pod, and may not refer to a Secret. */
static bool is_eligible(const json_t *pod)
{
	const char *inject = annotation(pod, INJECT);
	bool opts_out = inject && strcmp(inject, "false") == 0;
	bool is_meant_to_end =
		strcmp(td_json_get_string_or(pod, "spec.restartPolicy", "Always"), "Always") != 0;

	return !opts_out && !is_meant_to_end && !annotation(pod, MIRROR);
}

static bool has_sidecar(const json_t *pod)
{
	for (size_t i = 0; i < COUNT(container_lists); i++)
		if (td_json_find_by_name(td_json_get_path(pod, container_lists[i]), SIDECAR))
			return true;
	return false;
}

bool td_mutate_needs_templates(const json_t *pod)
{
	return is_eligible(pod) && !has_sidecar(pod);
}

static const char *rollout_mode(const json_t *template)
{
	return td_json_get_string_or(template, "spec.rollout", "NewPods");
}

static bool is_wanted(const json_t *template, bool is_dry_run)
{
	const char *mode = rollout_mode(template);

	if (strcmp(mode, "Look") == 0)
		return is_dry_run;
	return strcmp(mode, "NewPods") == 0 || strcmp(mode, "AllPods") == 0;
}

static bool has_the_labels(const json_t *pod, const json_t *template)
{
	const json_t *labels = td_json_get_path(pod, "metadata.labels");
	const char *label;
	json_t *value;

	json_object_foreach (td_json_get_path(template, "spec.podLabels"), label, value)
		if (!json_equal(json_object_get(labels, label), value))
			return false;
	return true;
}

static json_t *ticdc_container(const json_t *pod, const json_t *template)
{
	return td_json_find_by_name(td_json_get_path(pod, "spec.containers"),
				    td_json_get_string(template, "spec.containerName"));
}

/* True if the controller has found that the API server refuses this generation's sidecar. */
static bool is_refused(const json_t *template)
{
	return json_equal(td_json_get_path(template, "status.sidecarRefusedGeneration"),
			  td_json_get_path(template, "metadata.generation"));
}

/* ---- what they get ---- */

/* Returns a word of the hook's command, with "namespace/name" in place of each $(POD). */
static json_t *expand(const char *word, const struct td_mutate_request *request)
{
	struct td_buf out;
	json_t *expanded;

	td_buf_init(&out, WORD_MAX);
	for (const char *at; (at = strstr(word, POD)) != NULL; word = at + strlen(POD)) {
		(void)td_buf_append(&out, word, (size_t)(at - word));
		(void)td_buf_append_format(&out, "%s/%s", request->namespace_, request->name);
	}
	(void)td_buf_append_str(&out, word);
	expanded = json_string(td_buf_str(&out));
	td_buf_done(&out);
	return expanded;
}

static void add_hook(json_t *pod, const json_t *template, const struct td_mutate_request *request)
{
	json_t *command = json_array();
	const json_t *word;
	size_t i;

	json_array_foreach (td_json_get_path(template, "spec.hook"), i, word)
		if (json_is_string(word))
			(void)json_array_append_new(command,
						    expand(json_string_value(word), request));
	set_hook(ticdc_container(pod, template), command);
	json_decref(command);
}

/* The sidecar refuses to run as root, so in a pod of root it gets the image's user. If the pod has
 * resources for all of its containers together, the sidecar requests no more. */
static void add_sidecar(json_t *pod, const json_t *template)
{
	json_t *sidecar = json_deep_copy(td_json_get_path(template, "spec.sidecar"));
	json_t *security = td_json_get_path(sidecar, "securityContext");
	int64_t user;
	bool is_root = td_json_get_int(pod, "spec.securityContext.runAsUser", &user) && user == 0;

	if (is_root && !td_json_get_path(security, "runAsUser"))
		(void)json_object_set_new(security, "runAsUser", json_integer(IMAGE_USER));
	if (td_json_get_path(pod, "spec.resources"))
		(void)json_object_del(sidecar, "resources");
	(void)json_array_append_new(td_json_get_path(pod, "spec.containers"), sidecar);
}

static void raise_grace_period(json_t *pod, const json_t *template)
{
	int64_t former_s = 30; /* the API server's default */
	int64_t wanted_s = 0;
	char former[24];

	(void)td_json_get_int(pod, "spec." GRACE, &former_s);
	(void)td_json_get_int(template, "spec." GRACE, &wanted_s);
	if (former_s >= wanted_s)
		return;
	td_snprintf_utf8(former, sizeof(former), "%" PRId64, former_s);
	annotate(pod, FORMER_GRACE, former);
	(void)json_object_set_new(td_json_get_path(pod, "spec"), GRACE, json_integer(wanted_s));
}

/* Appends the items of the template's list whose names the pod's list does not have. */
static void add_missing(json_t *pod, const json_t *template, const char *list)
{
	json_t *spec = td_json_get_path(pod, "spec");
	json_t *item;
	size_t i;

	json_array_foreach (td_json_get_path(td_json_get_path(template, "spec"), list), i, item)
		if (!td_json_find_by_name(td_json_get_path(spec, list),
					  td_json_get_string(item, "name")))
			(void)json_array_append(ensure_member(spec, list, json_array), item);
}

static void inject(json_t *pod, const json_t *template, const struct td_mutate_request *request)
{
	annotate(pod, MADE_WITH, td_json_get_string_or(template, "spec.madeWith", ""));
	if (request->is_dry_run)
		annotate(pod, ROLLOUT, rollout_mode(template));
	(void)json_object_del(td_json_get_path(pod, "metadata.annotations"), LEFT_OUT);
	add_hook(pod, template, request);
	add_sidecar(pod, template);
	raise_grace_period(pod, template);
	add_missing(pod, template, "volumes");
	add_missing(pod, template, "imagePullSecrets");
}

static enum td_mutation apply_templates(json_t *pod, const json_t *templates,
					const struct td_mutate_request *request)
{
	bool is_left_out = false;
	const json_t *template;
	size_t i;

	json_array_foreach (templates, i, template) {
		bool matches = has_the_labels(pod, template) && ticdc_container(pod, template);

		if (!matches || !is_wanted(template, request->is_dry_run))
			continue;
		if (request->is_dry_run || !is_refused(template)) {
			inject(pod, template, request);
			return TD_MUTATION_INJECTED;
		}
		is_left_out = true;
	}
	if (!is_left_out || annotation(pod, LEFT_OUT))
		return TD_MUTATION_NONE;
	annotate(pod, LEFT_OUT, "refused with its sidecar");
	return TD_MUTATION_LEFT_OUT;
}

/* ---- probes ---- */

/* Sets the probe's grace period, unless it has its own. True if the probe has changed. */
static bool default_probe_grace(json_t *probe, int64_t grace_s)
{
	if (!json_is_object(probe) || td_json_get_path(probe, GRACE))
		return false;
	(void)json_object_set_new(probe, GRACE, json_integer(grace_s));
	return true;
}

static bool read_former_grace(const json_t *pod, int64_t *ret_s)
{
	const char *text = annotation(pod, FORMER_GRACE);

	if (!text || strlen(text) > GRACE_DIGITS_MAX || text[strspn(text, "0123456789")] != '\0')
		return false;
	return td_parse_int64(text, 0, INT64_MAX, ret_s);
}

/* After a failed probe the kubelet waits for the pod's grace period, unless the probe has its own.
 * So each probe gets the former period. It is read from the annotation, because a later call must
 * do the same for containers that other injectors have added. True if a probe has changed. */
static bool keep_probes_fast(json_t *pod)
{
	bool changed = false;
	int64_t grace_s;
	json_t *container;
	size_t i;

	if (!read_former_grace(pod, &grace_s))
		return false;
	if (grace_s == 0)
		grace_s = 1; /* the least that a probe may have */
	for (size_t list = 0; list < COUNT(container_lists); list++) {
		json_array_foreach (td_json_get_path(pod, container_lists[list]), i, container) {
			if (td_json_string_equals(container, "name", SIDECAR))
				continue;
			for (size_t probe = 0; probe < COUNT(restarting_probes); probe++)
				changed |= default_probe_grace(
					td_json_get_path(container, restarting_probes[probe]),
					grace_s);
		}
	}
	return changed;
}

enum td_mutation td_mutate_create(json_t *pod, const json_t *templates,
				  const struct td_mutate_request *request)
{
	enum td_mutation mutation;

	if (!is_eligible(pod))
		return TD_MUTATION_NONE;
	if (has_sidecar(pod))
		return keep_probes_fast(pod) ? TD_MUTATION_KEPT : TD_MUTATION_NONE;
	mutation = apply_templates(pod, templates, request);
	if (mutation == TD_MUTATION_INJECTED)
		(void)keep_probes_fast(pod);
	return mutation;
}

/* ---- updates ---- */

static void keep_container(json_t *container, const json_t *old)
{
	json_t *command = td_json_get_path(old, "lifecycle.preStop.exec.command");
	int64_t grace_s;

	if (command)
		set_hook(container, command);
	for (size_t i = 0; i < COUNT(restarting_probes); i++)
		if (td_json_get_int(td_json_get_path(old, restarting_probes[i]), GRACE, &grace_s))
			(void)default_probe_grace(td_json_get_path(container, restarting_probes[i]),
						  grace_s);
}

/* Containers are paired by position: the API server refuses an update that adds, removes or
 * reorders them. */
enum td_mutation td_mutate_update(json_t *pod, const json_t *old)
{
	json_t *spec = td_json_get_path(pod, "spec");
	json_t *container;
	size_t i;

	if (!annotation(old, MADE_WITH) || !spec)
		return TD_MUTATION_NONE;
	(void)json_object_set(spec, GRACE, td_json_get_path(old, "spec." GRACE));
	for (size_t list = 0; list < COUNT(container_lists); list++) {
		const json_t *old_containers = td_json_get_path(old, container_lists[list]);

		json_array_foreach (td_json_get_path(pod, container_lists[list]), i, container) {
			keep_container(container, json_array_get(old_containers, i));
		}
	}
	return TD_MUTATION_KEPT;
}
