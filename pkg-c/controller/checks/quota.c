/* Computes a pod's use of a ResourceQuota in the same way as the API server. It follows the
 * Kubernetes source: plugin/pkg/admission/resourcequota for the error text, and
 * pkg/quota/v1/evaluator/core/pods.go for usage and scopes. */
#include "controller/checks/quota.h"

#include "base/date.h"
#include "base/error.h"
#include "base/json.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define RESOURCE_MAX 254
#define EXCEEDED "exceeded quota: "

/* Parses a quantity such as "2", "0.1", "100m", "1Gi" or "1e3". Returns NAN if the text is NULL or
 * malformed. */
static double parse_quantity(const char *text)
{
	static const struct {
		const char *suffix;
		double factor;
	} units[] = {{"", 1},	     {"n", 1e-9},    {"u", 1e-6},    {"m", 1e-3},
		     {"k", 1e3},     {"M", 1e6},     {"G", 1e9},     {"T", 1e12},
		     {"P", 1e15},    {"E", 1e18},    {"Ki", 0x1p10}, {"Mi", 0x1p20},
		     {"Gi", 0x1p30}, {"Ti", 0x1p40}, {"Pi", 0x1p50}, {"Ei", 0x1p60}};
	char *end;
	double number;

	if (!text)
		return NAN;
	number = strtod(text, &end);
	for (size_t i = 0; end != text && i < COUNT(units); i++)
		if (strcmp(end, units[i].suffix) == 0)
			return number * units[i].factor;
	return NAN;
}

/* True if amount does not exceed limit, apart from rounding errors. False if either is NAN. */
static bool is_within(double amount, double limit)
{
	return amount <= limit * (1 + 1e-12);
}

/* ---- a pod's usage ---- */

/* A missing or malformed quantity counts as 0. */
static double read_amount(const json_t *object, const char *path, const char *resource)
{
	double amount = parse_quantity(td_json_get_map_value(object, path, resource));

	return isnan(amount) ? 0 : amount;
}

/* Returns a container's request or limit. A missing request defaults to the limit: Kubernetes fills
 * that in for pods, but not for pod templates. */
static double container_amount(const json_t *container, const char *path, const char *resource)
{
	bool is_set = td_json_get_map_value(container, path, resource) != NULL;

	return read_amount(container, is_set ? path : "resources.limits", resource);
}

/* The most that the containers need at any time. Init containers run one at a time, before the
 * other containers. Restartable init containers keep running. */
static double containers_amount(const json_t *pod, const char *path, const char *resource)
{
	const json_t *container;
	double running = 0;
	double peak = 0;
	size_t i;

	json_array_foreach (td_json_get_path(pod, "spec.initContainers"), i, container) {
		double amount = container_amount(container, path, resource);

		peak = fmax(peak, running + amount);
		if (td_json_string_equals(container, "restartPolicy", "Always"))
			running += amount;
	}
	json_array_foreach (td_json_get_path(pod, "spec.containers"), i, container)
		running += container_amount(container, path, resource);
	return fmax(peak, running);
}

/* Returns a pod's request or limit. Pod-level resources take precedence over the containers'. */
static double pod_amount(const json_t *pod, const char *path, const char *resource)
{
	double amount = read_amount(td_json_get_path(pod, "spec"), path, resource);

	return amount > 0 ? amount : containers_amount(pod, path, resource);
}

static bool has_prefix(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* Returns how much the pod uses of a quota's resource, such as "pods", "memory" or "limits.cpu". */
static double pod_usage(const json_t *pod, const char *name)
{
	bool is_limit = has_prefix(name, "limits.");
	const char *resource =
		is_limit || has_prefix(name, "requests.") ? strchr(name, '.') + 1 : name;
	double amount;

	if (!pod)
		return 0;
	if (strcmp(name, "pods") == 0 || strcmp(name, "count/pods") == 0)
		return 1;
	amount = pod_amount(pod, is_limit ? "resources.limits" : "resources.requests", resource);
	if (is_limit && amount == 0)
		return 0;
	return amount + read_amount(pod, "spec.overhead", resource);
}

/* ---- the error "exceeded quota: NAME, requested: cpu=1,pods=1, used: ..., limited: ..." ---- */

/* Parses "RESOURCE=QUANTITY," and advances *list. False at the end of the list. */
static bool next_item(const char **list, char resource[RESOURCE_MAX], double *ret_amount)
{
	char quantity[40];
	int len;

	if (sscanf(*list, "%253[^ ,=]=%39[^ ,]%n", resource, quantity, &len) != 2)
		return false;
	*list += len;
	if (**list == ',')
		++*list;
	*ret_amount = parse_quantity(quantity);
	return true;
}

/* Returns the text after the first occurrence of `heading`, or "" if `heading` does not occur. */
static const char *after(const char *text, const char *heading)
{
	const char *found = strstr(text, heading);

	return found ? found + strlen(heading) : "";
}

/* Returns the quantity of a resource in a list such as "cpu=1,pods=1", or NAN if it is missing. */
static double find_amount(const char *list, const char *wanted)
{
	char resource[RESOURCE_MAX];
	double amount;

	while (next_item(&list, resource, &amount))
		if (strcmp(resource, wanted) == 0)
			return amount;
	return NAN;
}

bool td_quota_is_exceeded(const char *error_text)
{
	return strstr(error_text, EXCEEDED) != NULL;
}

bool td_quota_fits_after_delete(const char *error_text, const json_t *old_pod)
{
	bool is_truncated = strlen(error_text) >= sizeof(((struct td_error *)NULL)->text) - 1;
	const char *text = after(error_text, EXCEEDED);
	const char *list = after(text, ", requested: ");
	char resource[RESOURCE_MAX];
	double requested;

	if (is_truncated || !old_pod)
		return false;
	while (next_item(&list, resource, &requested)) {
		double used = find_amount(after(text, ", used: "), resource);
		double limit = find_amount(after(text, ", limited: "), resource);
		double freed = pod_usage(old_pod, resource);

		/* The new pod must fit once the old pod's usage (`freed`) is subtracted. If `freed`
		 * exceeds `used`, the quota cannot be counting the old pod, so evicting it frees
		 * nothing. */
		if (!is_within(freed, used) || !is_within(used - freed + requested, limit))
			return false;
	}
	return has_prefix(list, " used: ");
}

/* ---- the scopes of a ResourceQuota ---- */

static bool is_best_effort(const json_t *pod)
{
	static const char *const names[] = {"requests.cpu", "requests.memory", "limits.cpu",
					    "limits.memory"};

	for (size_t i = 0; i < COUNT(names); i++)
		if (pod_usage(pod, names[i]) > 0)
			return false;
	return true;
}

static bool has_cross_namespace_term(const json_t *affinity)
{
	static const char *const lists[] = {"requiredDuringSchedulingIgnoredDuringExecution",
					    "preferredDuringSchedulingIgnoredDuringExecution"};

	for (size_t list = 0; list < COUNT(lists); list++) {
		const json_t *item;
		size_t i;

		json_array_foreach (td_json_get_path(affinity, lists[list]), i, item) {
			const json_t *weighted = td_json_get_path(item, "podAffinityTerm");
			const json_t *term = weighted ? weighted : item;

			if (json_array_size(td_json_get_path(term, "namespaces")) ||
			    td_json_get_path(term, "namespaceSelector"))
				return true;
		}
	}
	return false;
}

static bool has_string(const json_t *array, const char *wanted)
{
	const json_t *item;
	size_t i;

	json_array_foreach (array, i, item)
		if (json_is_string(item) && strcmp(json_string_value(item), wanted) == 0)
			return true;
	return false;
}

/* True if the PriorityClass matches this expression of a scopeSelector. expression is NULL for a
 * scope in spec.scopes, which matches any pod that has a PriorityClass. */
static bool matches_priority_class(const json_t *expression, const char *priority_class)
{
	bool is_listed = has_string(td_json_get_path(expression, "values"), priority_class);

	if (td_json_string_equals(expression, "operator", "In"))
		return is_listed;
	if (td_json_string_equals(expression, "operator", "NotIn"))
		return !is_listed;
	if (td_json_string_equals(expression, "operator", "DoesNotExist"))
		return priority_class[0] == '\0';
	return priority_class[0] != '\0';
}

/* True if the pod is in this scope of a quota. An unknown scope matches, so that its quota is
 * checked. */
static bool matches_scope(const char *scope, const json_t *expression, const json_t *pod,
			  const char *priority_class)
{
	bool has_deadline = td_json_get_path(pod, "spec.activeDeadlineSeconds") != NULL;

	if (strcmp(scope, "Terminating") == 0)
		return has_deadline;
	if (strcmp(scope, "NotTerminating") == 0)
		return !has_deadline;
	if (strcmp(scope, "BestEffort") == 0)
		return is_best_effort(pod);
	if (strcmp(scope, "NotBestEffort") == 0)
		return !is_best_effort(pod);
	if (strcmp(scope, "PriorityClass") == 0)
		return matches_priority_class(expression, priority_class);
	if (strcmp(scope, "CrossNamespacePodAffinity") == 0)
		return has_cross_namespace_term(
			       td_json_get_path(pod, "spec.affinity.podAffinity")) ||
		       has_cross_namespace_term(
			       td_json_get_path(pod, "spec.affinity.podAntiAffinity"));
	return true;
}

/* True if the pod is in all scopes of the quota. */
static bool counts_pod(const json_t *quota, const json_t *pod, const char *priority_class)
{
	const json_t *item;
	size_t i;

	json_array_foreach (td_json_get_path(quota, "spec.scopes"), i, item)
		if (json_is_string(item) &&
		    !matches_scope(json_string_value(item), NULL, pod, priority_class))
			return false;
	json_array_foreach (td_json_get_path(quota, "spec.scopeSelector.matchExpressions"), i, item)
		if (!matches_scope(td_json_get_string_or(item, "scopeName", ""), item, pod,
				   priority_class))
			return false;
	return true;
}

const char *td_quota_exceeded_resource(const json_t *quota, const json_t *old_pod,
				       const json_t *new_pod)
{
	const char *old_class = td_json_get_string_or(old_pod, "spec.priorityClassName", "");
	/* A quota's scope can select pods by PriorityClass. The new pod may have no class yet,
	 * because admission sets the default. In that case, use the old pod's class. */
	const char *new_class = td_json_get_string_or(new_pod, "spec.priorityClassName", old_class);
	bool counts_old_pod = counts_pod(quota, old_pod, old_class);
	const char *resource;
	json_t *limit;

	if (!counts_pod(quota, new_pod, new_class))
		return NULL;
	json_object_foreach (td_json_get_path(quota, "status.hard"), resource, limit) {
		double requested = pod_usage(new_pod, resource);
		double used = read_amount(quota, "status.used", resource);
		double freed = counts_old_pod ? pod_usage(old_pod, resource) : 0;

		if (requested > 0 &&
		    !is_within(used - freed + requested, parse_quantity(json_string_value(limit))))
			return resource;
	}
	return NULL;
}

bool td_quota_is_about_to_free(const json_t *pod, int64_t wall_ms)
{
	const char *timestamp = td_json_get_string(pod, "metadata.deletionTimestamp");
	const json_t *grace = td_json_get_path(pod, "metadata.deletionGracePeriodSeconds");
	int64_t deletion_ms;

	if (!timestamp)
		return false;
	if (!td_time_parse(timestamp, &deletion_ms) || !json_is_integer(grace))
		return true;
	return (wall_ms - deletion_ms) / 1000 <= json_integer_value(grace);
}
