/* Implements live_pods.h. */
#include "drain/live_pods.h"

#include "api/pod.h"
#include "base/json.h"

/* The most pods in one list, which bounds its memory. With more pods it confirms nothing. */
#define LIST_LIMIT "50"
#define LIST_TIMEOUT_MS 3000

struct td_kube_call *td_live_pods_list(const struct td_context *context, td_kube_done_fn done,
				       void *userdata)
{
	const char *const query[] = {"labelSelector", context->config->pod_selector, "limit",
				     LIST_LIMIT, NULL};
	const struct td_kube_request list = {.verb = TD_KUBE_LIST,
					     .resource = &td_pods,
					     .query = query,
					     .timeout_ms = LIST_TIMEOUT_MS};

	return td_kube_start(context->kube, &list, done, userdata);
}

static bool is_cached(const struct td_informer *pods, const json_t *item)
{
	const char *uid = td_json_get_string_or(item, "metadata.uid", "");
	const struct td_kube_object *cached = td_pod_find_by_uid(pods, uid);
	struct td_pod live = {0};

	td_pod_from_json(item, &live);
	return cached &&
	       td_pod_of(cached)->deletion_deadline_wall_ms == live.deletion_deadline_wall_ms;
}

enum td_pod_cache td_live_pods_compare(const struct td_informer *pods, const json_t *list)
{
	const json_t *items = json_object_get(list, "items");
	bool is_partial = td_json_get_string_or(list, "metadata.continue", "")[0] != '\0';
	bool has_more_cached = td_informer_at(pods, json_array_size(items)) != NULL;
	const json_t *item;
	size_t i;

	json_array_foreach (items, i, item) {
		if (!is_cached(pods, item))
			return TD_POD_CACHE_BEHIND;
	}
	if (!json_is_array(items) || is_partial)
		return TD_POD_CACHE_UNCHECKED;
	return has_more_cached ? TD_POD_CACHE_BEHIND : TD_POD_CACHE_CURRENT;
}
