/* See quota.h. The text is that of Kubernetes's plugin/pkg/admission/resourcequota, and a pod's share is counted as in
 * pkg/quota/v1/evaluator/core/pods.go. */
#include "controller/quota.h"

#include "base/error.h"
#include "base/json.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

double td_quantity(const char *text)
{
	static const struct {
		const char *suffix;
		double factor;
	} units[] = {{"", 1},	     {"n", 1e-9},    {"u", 1e-6},    {"m", 1e-3},   {"k", 1e3},	    {"M", 1e6},
		     {"G", 1e9},     {"T", 1e12},    {"P", 1e15},    {"E", 1e18},   {"Ki", 0x1p10}, {"Mi", 0x1p20},
		     {"Gi", 0x1p30}, {"Ti", 0x1p40}, {"Pi", 0x1p50}, {"Ei", 0x1p60}};
	char *end;
	double number;

	if (!text)
		return NAN;
	number = strtod(text, &end);
	for (size_t i = 0; end != text && i < sizeof(units) / sizeof(units[0]); i++)
		if (strcmp(end, units[i].suffix) == 0)
			return number * units[i].factor;
	return NAN;
}

/* ---- the old pod's share ---- */

/* What is missing or cannot be read counts as nothing: then less becomes free, and no more than that is believed. */
static double read_amount(const json_t *object, const char *list, const char *resource)
{
	double amount = td_quantity(td_json_text_of(object, list, resource));

	return isnan(amount) ? 0 : amount;
}

/* Kubernetes sets a missing request to the limit in a pod, but not in a pod template. */
static double read_container(const json_t *container, const char *list, const char *resource)
{
	return read_amount(container, td_json_text_of(container, list, resource) ? list : "resources.limits", resource);
}

/* Init containers run one after the other, and before the others; those that restart run on. */
static double add_containers(const json_t *pod, const char *list, const char *resource)
{
	double sum = 0, running = 0, most = 0;
	const json_t *container;
	size_t i;

	json_array_foreach (td_json_at(pod, "spec.containers"), i, container)
		sum += read_container(container, list, resource);
	json_array_foreach (td_json_at(pod, "spec.initContainers"), i, container) {
		double amount = read_container(container, list, resource);

		most = running + amount > most ? running + amount : most;
		if (td_json_is(container, "restartPolicy", "Always")) {
			sum += amount;
			running += amount;
		}
	}
	return sum > most ? sum : most;
}

static double count_share(const json_t *pod, const char *resource)
{
	bool is_limit = strncmp(resource, "limits.", 7) == 0;
	const char *list = is_limit ? "resources.limits" : "resources.requests";
	double share;

	if (strcmp(resource, "pods") == 0 || strcmp(resource, "count/pods") == 0)
		return 1;
	if (is_limit || strncmp(resource, "requests.", 9) == 0)
		resource = strchr(resource, '.') + 1;
	share = read_amount(td_json_at(pod, "spec"), list, resource); /* for all containers together */
	if (share == 0)
		share = add_containers(pod, list, resource);
	return share > 0 || !is_limit ? share + read_amount(pod, "spec.overhead", resource) : 0;
}

/* ---- the refusal: "exceeded quota: NAME, requested: limits.cpu=1100m,pods=1, used: ..." ---- */

#define RESOURCE_MAX 254

/* Takes one off the list's front. */
static bool next_item(const char **list, char resource[RESOURCE_MAX], double *ret)
{
	char value[40];
	int len;

	if (sscanf(*list, "%253[^ ,=]=%39[^ ,]%n", resource, value, &len) != 2)
		return false;
	*list += len;
	*list += **list == ',';
	*ret = td_quantity(value);
	return true;
}

/* NAN: the list behind this word does not have it. */
static double find_amount(const char *text, const char *word, const char *wanted)
{
	const char *list = strstr(text, word);
	char resource[RESOURCE_MAX];
	double amount;

	for (list += list ? strlen(word) : 0; list && next_item(&list, resource, &amount);)
		if (strcmp(resource, wanted) == 0)
			return amount;
	return NAN;
}

/* But for what a double cannot tell apart. Never with a NAN. */
static bool is_within(double amount, double limit)
{
	return amount <= limit * (1 + 1e-12);
}

bool td_quota_fits_in_place(const char *refusal, const json_t *old_pod)
{
	static const char word[] = ", requested: ";
	const char *text = strstr(refusal, "exceeded quota: "), *requested = text ? strstr(text, word) : NULL;
	char resource[RESOURCE_MAX];
	double wants;

	if (!requested || strlen(refusal) >= sizeof(((struct td_error *)NULL)->text) - 1)
		return false;
	for (requested += strlen(word); next_item(&requested, resource, &wants);) {
		double uses = find_amount(text, ", used: ", resource), limit = find_amount(text, ", limited: ", resource);
		double share = count_share(old_pod, resource);

		/* A quota that counts less than this pod does not count this pod (its scopes). */
		if (!is_within(share, uses) || !is_within(uses - share + wants, limit))
			return false;
	}
	return requested[0] == ' '; /* all of them were read */
}

/* ---- the quotas that the refusal does not name ---- */

const char *td_quota_lacks(const json_t *quota, const json_t *old_pod, const json_t *new_pod)
{
	const char *resource;
	json_t *limit;

	if (json_array_size(td_json_at(quota, "spec.scopes")) || td_json_at(quota, "spec.scopeSelector"))
		return NULL;
	json_object_foreach (td_json_at(quota, "status.hard"), resource, limit) {
		double wants = count_share(new_pod, resource);
		double others = read_amount(quota, "status.used", resource) - count_share(old_pod, resource);

		if (wants > 0 && !is_within(others + wants, td_quantity(json_string_value(limit))))
			return resource;
	}
	return NULL;
}
