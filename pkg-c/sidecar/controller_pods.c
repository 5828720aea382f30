/* Implements controller_pods.h. */
#include "sidecar/controller_pods.h"

#include "api/pod.h"
#include "base/json.h"

#include <string.h>

static constexpr int64_t LIST_TIMEOUT_MS = 3000;

struct td_kube_call *td_controller_pods_list(const struct td_context *context, td_kube_done_fn done,
					     void *userdata)
{
	const char *const query[] = {"labelSelector", "app.kubernetes.io/component=preflight",
				     "limit", "50", NULL};
	const struct td_kube_request list = {.verb = TD_KUBE_LIST,
					     .resource = &td_pods,
					     .query = query,
					     .timeout_ms = LIST_TIMEOUT_MS};

	return td_kube_start(context->kube, &list, done, userdata);
}

/* A controller's variable has the form of the annotation made-with, which is "RELEASE/HASHES". */
static bool is_of_release(const json_t *pod, const char *release)
{
	const json_t *variables = json_object_get(td_pod_find_sidecar(pod), "env");
	const json_t *variable = td_json_find_by_name(variables, "TICDC_DRAIN_TEMPLATE");
	const char *made_with = td_json_get_string_or(variable, "value", "");
	size_t length = strlen(release);

	return strncmp(made_with, release, length) == 0 && made_with[length] == '/';
}

bool td_controller_pods_serve(const json_t *list, const char *release)
{
	const json_t *item;
	size_t i;

	json_array_foreach (json_object_get(list, "items"), i, item) {
		struct td_pod pod = {0};

		td_pod_from_json(item, &pod);
		if (pod.ready && !pod.deletion_deadline_wall_ms && is_of_release(item, release))
			return true;
	}
	return false;
}
