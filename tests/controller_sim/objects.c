/* The world's truth as API objects, with the fields that a controller can have a use for. */
#include "world.h"

#include <string.h>
#include <time.h>

#define CLUSTER "basic"

/* ---- reading ---- */

json_t *node_at(const json_t *object, const char *path)
{
	size_t len = strcspn(path, ".");
	json_t *node = json_object_getn(object, path, len);

	return path[len] && node ? node_at(node, path + len + 1) : node;
}

const char *text_at(const json_t *object, const char *path)
{
	const char *text = json_string_value(node_at(object, path));

	return text ? text : "";
}

bool is_equal(const char *a, const char *b)
{
	return strcmp(a, b) == 0;
}

json_t *item_with(const json_t *list, const char *key, const char *value)
{
	json_t *item;
	size_t i;

	json_array_foreach (list, i, item)
		if (is_equal(text_at(item, key), value))
			return item;
	return NULL;
}

const char *annotation_of(const json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(node_at(object, "metadata.annotations"), key));

	return text ? text : "";
}

/* ---- writing ---- */

json_t *date_new(int64_t at_ms)
{
	time_t seconds = (sim_wall_ms() - sim_now_ms() + at_ms) / 1000;
	char text[32];
	struct tm tm;

	(void)strftime(text, sizeof(text), "%Y-%m-%dT%H:%M:%SZ", gmtime_r(&seconds, &tm));
	return json_string(text);
}

/* Creates the object, or merges the fields into it. Takes them. */
static void apply(const char *plural, const char *name, json_t *fields)
{
	if (api_get(plural, name)) {
		(void)api_patch(plural, name, fields);
		return;
	}
	(void)json_object_set_new(fields, "metadata", json_pack("{s:s}", "name", name));
	(void)api_create(plural, fields);
}

/* ---- pods ---- */

static json_t *labels_new(const struct owner *owner)
{
	json_t *labels = json_pack("{s:s, s:s}", "app.kubernetes.io/component", "ticdc", "app.kubernetes.io/instance",
				   owner->kind == OWNER_GROUP ? CLUSTER : world.owners[0].name);

	if (owner->kind == OWNER_GROUP)
		(void)json_object_update_new(labels,
					     json_pack("{s:s, s:s, s:s, s:s}", "app.kubernetes.io/managed-by",
						       "tidb-operator", "pingcap.com/managed-by", "tidb-operator",
						       "pingcap.com/cluster", CLUSTER, "pingcap.com/group", owner->name));
	return labels;
}

static json_t *pod_template_new(const struct owner *owner, bool has_first_ticdc)
{
	bool is_staged = world.traits.has_staged_ticdc && !has_first_ticdc;
	json_t *annotations = owner->opts_out ? json_pack("{s:s}", "drain.ticdc.dev/inject", "false") : NULL;
	json_t *hook = NULL;

	if (world.traits.has_own_hooks)
		hook = json_pack("{s:{s:{s:[s]}}}", "preStop", "exec", "command", "/prestop-checker");
	return json_pack("{s:{s:o, s:o*}, s:{s:s, s:i, s:[{s:s, s:s, s:{s:{s:s}}, s:o*}]}}", "metadata", "labels",
			 labels_new(owner), "annotations", annotations, "spec", "restartPolicy", "Always",
			 "terminationGracePeriodSeconds", 30, "containers", "name", "ticdc", "image",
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
	return object;
}

json_t *image_manager_new(const char *manager)
{
	return json_pack("[{s:s, s:{s:{s:{s:{s:{}}}}}}]", "manager", manager, "fieldsV1", "f:spec", "f:containers",
			 "k:{\"name\":\"ticdc-drain\"}", "f:image");
}

/* Changes only the image, and not the annotation made-with. */
void publish_image(const struct pod *pod, int image)
{
	json_t *containers = json_deep_copy(node_at(api_get("pods", pod->name), "spec.containers"));

	(void)json_object_set_new(item_with(containers, "name", "ticdc-drain"), "image", json_sprintf("sidecar:%d", image));
	(void)api_patch("pods", pod->name,
			json_pack("{s:{s:o}, s:{s:o}}", "metadata", "managedFields", image_manager_new("kubectl-set"),
				  "spec", "containers", containers));
}

static json_t *container_status_new(const struct pod *pod, const char *name, bool runs, int restarts)
{
	json_t *state = runs ? json_pack("{s:{}}", "running")
			     : json_pack("{s:{s:s}}", "waiting", "reason",
					 pod->status.has_started ? "CrashLoopBackOff" : "ContainerCreating");

	return json_pack("{s:s, s:i, s:o}", "name", name, "restartCount", restarts, "state", state);
}

void publish_pod_status(const struct pod *pod)
{
	const struct pod_status *status = &pod->status;
	json_t *containers = json_array(), *conditions;

	conditions = json_pack("[{s:s, s:s, s:o}, {s:s, s:s}]", "type", "Ready", "status",
			       status->is_ready ? "True" : "False", "lastTransitionTime", date_new(pod->ready_since_ms),
			       "type", "ContainersReady", "status", status->are_containers_ready ? "True" : "False");
	if (status->is_unschedulable)
		(void)json_array_append_new(conditions,
					    json_pack("{s:s, s:s, s:s}", "type", "PodScheduled", "status", "False",
						      "message", "0/3 nodes are available: 3 Insufficient cpu."));
	else
		(void)json_array_append_new(containers,
					    container_status_new(pod, "ticdc", status->ticdc_runs, status->ticdc_restarts));
	if (!status->is_unschedulable && pod_has_sidecar(pod))
		(void)json_array_append_new(containers, container_status_new(pod, "ticdc-drain", status->sidecar_runs,
									     status->sidecar_restarts));
	(void)api_patch("pods", pod->name,
			json_pack("{s:{s:s, s:s*, s:o, s:o}}", "status", "phase",
				  status->has_started ? "Running" : "Pending", "podIP", status->has_started ? pod->ip : NULL,
				  "conditions", conditions, "containerStatuses", containers));
}

/* ---- what stands around them ---- */

void publish_owner(const struct owner *owner)
{
	json_t *spec = json_pack("{s:i, s:i}", "replicas", owner->replicas, "minReadySeconds", world.traits.min_ready_s);
	const char *plural = owner->kind == OWNER_STATEFULSET ? "statefulsets" : "deployments";

	if (owner->kind == OWNER_GROUP) {
		plural = "ticdcgroups";
		(void)json_object_set_new(spec, "cluster", json_pack("{s:s}", "name", CLUSTER));
	} else {
		(void)json_object_set_new(spec, "selector", json_pack("{s:o}", "matchLabels", labels_new(owner)));
		(void)json_object_set_new(spec, "template", pod_template_new(owner, false));
	}
	if (owner->kind == OWNER_STATEFULSET)
		(void)json_object_set_new(spec, "podManagementPolicy",
					  json_string(owner->is_ordered ? "OrderedReady" : "Parallel"));
	apply(plural, owner->name, json_pack("{s:o}", "spec", spec));
}

void publish_cluster(void)
{
	apply("clusters", CLUSTER, json_pack("{s:{s:b}}", "spec", "paused", has_fault(FAULT_PAUSED)));
}

void publish_quota(void)
{
	json_t *hard, *scopes;

	if (!quota_hard_millicpu()) {
		(void)api_delete("resourcequotas", "compute");
		return;
	}
	hard = json_pack("{s:o}", "requests.cpu", json_sprintf("%dm", quota_hard_millicpu()));
	scopes = world.traits.has_scoped_quota ? json_pack("[s]", "NotTerminating") : NULL;
	apply("resourcequotas", "compute",
	      json_pack("{s:{s:O, s:o*}, s:{s:o, s:{s:o}}}", "spec", "hard", hard, "scopes", scopes, "status", "hard", hard,
			"used", "requests.cpu", json_sprintf("%dm", quota_used_millicpu())));
}

void publish_bystanders(void)
{
	apply("statefulsets", BYSTANDER,
	      json_pack("{s:{s:i, s:{s:{s:{s:s}}, s:{s:[{s:s}]}}}}", "spec", "replicas", 3, "template", "metadata", "labels",
			"app.kubernetes.io/component", "tikv", "spec", "containers", "name", "tikv"));
	if (!world.traits.has_job)
		return;
	(void)api_create("pods",
			 json_pack("{s:{s:s, s:o}, s:{s:s, s:[{s:s}]}, s:{s:s, s:s}}", "metadata", "name", "ticdc-job",
				   "labels", labels_new(&world.owners[0]), "spec", "restartPolicy", "Never", "containers",
				   "name", "ticdc", "status", "phase", "Running", "podIP", "10.9.9.9"));
}
