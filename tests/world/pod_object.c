/* A pod as the API server stores it, with the fields that a sidecar or a controller reads. */
#include "world.h"

#include "base/date.h"
#include "base/json.h"

static int64_t wall_ms_at(int64_t at_ms)
{
	return sim_wall_ms() - sim_now_ms() + at_ms;
}

static json_t *date(int64_t wall_ms)
{
	char text[TD_TIME_TEXT_MAX];

	td_time_format(wall_ms, text);
	return json_string(text);
}

/* ---- the spec ---- */

json_t *labels_new(const struct owner *owner)
{
	json_t *labels = json_pack("{s:s, s:s}", "app.kubernetes.io/component", "ticdc", "app.kubernetes.io/instance",
				   owner->kind == OWNER_GROUP ? TIDB_CLUSTER : world.owners[0].name);

	if (owner->kind == OWNER_GROUP)
		(void)json_object_update_new(labels, json_pack("{s:s, s:s, s:s, s:s}", "app.kubernetes.io/managed-by",
							       "tidb-operator", "pingcap.com/managed-by", "tidb-operator",
							       "pingcap.com/cluster", TIDB_CLUSTER, "pingcap.com/group",
							       owner->name));
	return labels;
}

json_t *pod_template_new(const struct owner *owner, bool has_first_ticdc)
{
	bool is_staged = world.traits.has_staged_ticdc && !has_first_ticdc;
	json_t *annotations = owner->opts_out ? json_pack("{s:s}", "drain.ticdc.dev/inject", "false") : NULL;
	json_t *hook = NULL;

	if (world.traits.has_own_hooks)
		hook = json_pack("{s:{s:{s:[s]}}}", "preStop", "exec", "command", "/prestop-checker");
	return json_pack("{s:{s:o, s:o*}, s:{s:s, s:i, s:[{s:s, s:s, s:{s:{s:s}}, s:o*}]}}", "metadata", "labels",
			 labels_new(owner), "annotations", annotations, "spec", "restartPolicy", "Always",
			 "terminationGracePeriodSeconds", OWN_GRACE_S, "containers", "name", "ticdc", "image",
			 is_staged ? "ticdc:next" : "ticdc:first", "resources", "requests", "cpu", "1", "lifecycle", hook);
}

static json_t *owner_reference_new(const struct pod *pod)
{
	static const char *const format = "{s:s, s:s, s:o, s:s, s:b}";
	const struct owner *owner = pod->owner;

	if (owner->kind == OWNER_GROUP)
		return json_pack(format, "apiVersion", "core.pingcap.com/v1alpha1", "kind", "TiCDC", "name",
				 json_string(pod->name), "uid", "instance", "controller", true);
	if (owner->kind == OWNER_DEPLOYMENT)
		return json_pack(format, "apiVersion", "apps/v1", "kind", "ReplicaSet", "name",
				 json_sprintf("%s-7d4b9c", owner->name), "uid", "replicaset", "controller", true);
	return json_pack(format, "apiVersion", "apps/v1", "kind", "StatefulSet", "name", json_string(owner->name), "uid",
			 text_at(api_get("statefulsets", owner->name), "metadata.uid"), "controller", true);
}

json_t *pod_object_new(const struct pod *pod)
{
	json_t *object = pod_template_new(pod->owner, pod->has_first_ticdc);
	json_t *metadata = json_object_get(object, "metadata");

	(void)json_object_set_new(metadata, "name", json_string(pod->name));
	(void)json_object_set_new(metadata, "ownerReferences", json_pack("[o]", owner_reference_new(pod)));
	if (pod->owner->kind == OWNER_STATEFULSET)
		(void)json_object_set_new(json_object_get(metadata, "labels"), "controller-revision-hash",
					  json_sprintf("%s-%lld", pod->owner->name, (long long)pod->owner->updated_ms));
	return object;
}

json_t *image_manager_new(const char *manager)
{
	return json_pack("[{s:s, s:{s:{s:{s:{s:{}}}}}}]", "manager", manager, "fieldsV1", "f:spec", "f:containers",
			 "k:{\"name\":\"ticdc-drain\"}", "f:image");
}

/* Changes only the image, and not the annotation made-with. */
json_t *pod_image_patch(const struct pod *pod, int image)
{
	json_t *containers = json_deep_copy(node_at(api_get("pods", pod->name), "spec.containers"));

	(void)json_object_set_new(item_with(containers, "name", "ticdc-drain"), "image", json_sprintf("sidecar:%d", image));
	return json_pack("{s:{s:o}, s:{s:o}}", "metadata", "managedFields", image_manager_new("kubectl-set"), "spec",
			 "containers", containers);
}

json_t *sidecar_ports_new(int port)
{
	return json_pack("[{s:s, s:i}]", "name", "drain", "containerPort", port);
}

json_t *controller_object_new(const char *name)
{
	json_t *env =
		json_pack("[{s:s, s:o}]", "name", "TICDC_DRAIN_TEMPLATE", "value", made_with_new(world.release.version));

	return json_pack("{s:{s:s, s:{s:s}}, s:{s:i, s:[{s:s, s:o, s:o}]}}", "metadata", "name", name, "labels",
			 "app.kubernetes.io/component", "preflight", "spec", "terminationGracePeriodSeconds", OWN_GRACE_S,
			 "containers", "name", "ticdc-drain", "env", env, "ports", sidecar_ports_new(METRICS_PORT));
}

/* ---- the status ---- */

static json_t *terminated(const struct container *container)
{
	return json_pack("{s:{s:o, s:o}}", "terminated", "startedAt", date(container->last_started_wall_ms), "finishedAt",
			 date(container->last_finished_wall_ms));
}

static json_t *container_state(const struct container *container)
{
	const char *reason = container->starts ? "CrashLoopBackOff" : "ContainerCreating";

	if (container->state == CONTAINER_TERMINATED)
		return terminated(container);
	if (container->state == CONTAINER_WAITING)
		return json_pack("{s:{s:s}}", "waiting", "reason", reason);
	return json_pack("{s:{s:o}}", "running", "startedAt", date(container->started_wall_ms));
}

static json_t *container_status(const struct container *container)
{
	bool has_last_state = container->last_finished_wall_ms && container->state != CONTAINER_TERMINATED;
	int restarts = container->starts ? container->starts - 1 : 0;

	if (!container->name)
		return NULL;
	return json_pack("{s:s, s:i, s:o, s:o*}", "name", container->name, "restartCount", restarts, "state",
			 container_state(container), "lastState", has_last_state ? terminated(container) : NULL);
}

static json_t *conditions(const struct pod *pod, bool are_containers_ready)
{
	const char *reason = are_containers_ready ? NULL : "ContainersNotReady";

	return json_pack("[{s:s, s:s, s:s*, s:o}, {s:s, s:s, s:s*}]", "type", "Ready", "status",
			 pod->is_shown_ready ? "True" : "False", "reason", reason, "lastTransitionTime",
			 date(wall_ms_at(pod->ready_since_ms)), "type", "ContainersReady", "status",
			 are_containers_ready ? "True" : "False", "reason", reason);
}

static const char *phase(const struct pod *pod)
{
	if (pod->ended_ms != NEVER)
		return "Failed";
	return pod->ticdc.starts || pod->sidecar.starts ? "Running" : "Pending";
}

json_t *pod_status_patch(const struct pod *pod)
{
	if (pod->is_unschedulable)
		return json_pack("{s:{s:s, s:[{s:s, s:s, s:s}]}}", "status", "phase", "Pending", "conditions", "type",
				 "PodScheduled", "status", "False", "message",
				 "0/3 nodes are available: 3 Insufficient cpu.");
	return json_pack("{s:{s:s, s:s, s:o, s:[o*, o*]}}", "status", "phase", phase(pod), "podIP", pod->ip, "conditions",
			 conditions(pod, pod->is_ready), "containerStatuses", container_status(&pod->ticdc),
			 container_status(&pod->sidecar));
}

/* The node controller changes only the condition Ready. */
json_t *pod_not_ready_patch(const struct pod *pod)
{
	const json_t *posted = td_json_get_path(api_get("pods", pod->name), "status.conditions");
	bool were_containers_ready =
		td_json_string_equals(td_json_find(posted, "type", "ContainersReady"), "status", "True");

	return json_pack("{s:{s:o}}", "status", "conditions", conditions(pod, were_containers_ready));
}

json_t *pod_deletion_patch(const struct pod *pod)
{
	return json_pack("{s:{s:o, s:I}}", "metadata", "deletionTimestamp",
			 date(wall_ms_at(pod->deleted_ms + pod->grace_ms)), "deletionGracePeriodSeconds",
			 (json_int_t)(pod->grace_ms / SECOND));
}
