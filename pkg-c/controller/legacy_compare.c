/* See legacy_compare.h. */
#include "controller/legacy_compare.h"

#include "base/json.h"
#include "api/pod.h"
#include "controller/quota.h"

#include <math.h>
#include <string.h>

/* ---- values ---- */

static double read_amount(const json_t *value)
{
	return json_is_number(value) ? json_number_value(value) : td_quantity(json_string_value(value));
}

/* The API server writes quantities in a form of its own. */
static bool is_same(const json_t *want, const json_t *have)
{
	double amount = read_amount(want);

	return json_equal(want, have) || fabs(amount - read_amount(have)) <= 1e-9 * fabs(amount); /* never with a NAN */
}

static bool has_all(json_t *want, const json_t *have);

static bool is_among(json_t *want, const json_t *list)
{
	const json_t *item;
	size_t i;

	json_array_foreach (list, i, item)
		if (has_all(want, item))
			return true;
	return false;
}

/* Objects and lists may have more than is wanted. */
static bool has_all(json_t *want, const json_t *have)
{
	const char *key;
	json_t *part;
	size_t i;

	if (!want || json_is_null(want))
		return true;
	if (json_is_object(want)) {
		json_object_foreach (want, key, part)
			if (!has_all(part, json_object_get(have, key)))
				return false;
		return json_is_object(have) || json_object_size(want) == 0;
	}
	if (!json_is_array(want))
		return is_same(want, have);
	json_array_foreach (want, i, part)
		if (!is_among(part, have))
			return false;
	return true;
}

/* ---- the parts ---- */

/* These have other values in the settings file, which reaches running sidecars. */
static bool is_setting(const char *arg)
{
	static const char *const settings[] = {"--cluster=", "--pod-selector=", "--ticdc-address="};

	for (size_t i = 0; i < sizeof(settings) / sizeof(settings[0]); i++)
		if (strncmp(arg, settings[i], strlen(settings[i])) == 0)
			return true;
	return false;
}

/* What of the sidecar only a new pod can get. */
static json_t *fixed_part(const json_t *sidecar, const json_t *pod_spec)
{
	static const char *const loose[] = {"image", "imagePullPolicy", "readinessProbe", "livenessProbe", "startupProbe"};
	json_t *part = json_deep_copy(sidecar), *args = json_object_get(part, "args");

	for (size_t i = 0; i < sizeof(loose) / sizeof(loose[0]); i++)
		(void)json_object_del(part, loose[i]);
	if (td_json_at(pod_spec, "resources")) /* they are for all containers together, and the sidecar gets none */
		(void)json_object_del(part, "resources");
	for (size_t i = json_array_size(args); i-- > 0;)
		if (json_is_string(json_array_get(args, i)) && is_setting(json_string_value(json_array_get(args, i))))
			(void)json_array_remove(args, i);
	return part;
}

/* Behind $(POD) of the template's word, the pod's has its own name. */
static bool is_word(const char *want, const char *have)
{
	const char *mark = strstr(want, "$(POD)");

	return mark ? strncmp(want, have, (size_t)(mark - want)) == 0 : strcmp(want, have) == 0;
}

static bool has_hook(const json_t *spec, const json_t *pod)
{
	const json_t *container = td_json_named(td_json_at(pod, "spec.containers"), td_json_text(spec, "containerName"));
	const json_t *hook = td_json_at(spec, "hook"), *command = td_json_at(container, "lifecycle.preStop.exec.command");
	const json_t *word;
	size_t i;

	if (json_array_size(hook) != json_array_size(command))
		return false;
	json_array_foreach (hook, i, word) {
		const char *have = json_string_value(json_array_get(command, i));

		if (!json_is_string(word) || !have || !is_word(json_string_value(word), have))
			return false;
	}
	return true;
}

bool td_template_is_alike(const json_t *template, const json_t *pod)
{
	const json_t *spec = td_json_at(template, "spec"), *its_spec = td_json_at(pod, "spec");
	const json_t *sidecar = td_pod_find_sidecar(pod);
	int64_t grace_s = 0, its_grace_s = 0;
	json_t *part = fixed_part(td_json_at(spec, "sidecar"), its_spec);
	bool is_alike = sidecar && has_all(part, sidecar);

	json_decref(part);
	(void)td_json_int(spec, "terminationGracePeriodSeconds", &grace_s);
	(void)td_json_int(its_spec, "terminationGracePeriodSeconds", &its_grace_s);
	return is_alike && its_grace_s >= grace_s && has_hook(spec, pod) &&
	       has_all(td_json_at(spec, "volumes"), td_json_at(its_spec, "volumes")) &&
	       has_all(td_json_at(spec, "imagePullSecrets"), td_json_at(its_spec, "imagePullSecrets"));
}
