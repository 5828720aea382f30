/* What stands around the pods as API objects, with the fields that a controller can have a use for. */
#include "world.h"

#include <string.h>

/* ---- reading ---- */

json_t *node_at(const json_t *object, const char *path)
{
	size_t len;
	json_t *node;

	if (!object)
		return NULL;
	len = (size_t)(strchrnul(path, '.') - path);
	node = json_object_getn(object, path, len);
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

void publish_owner(const struct owner *owner)
{
	json_t *spec = json_pack("{s:i, s:i}", "replicas", owner->replicas, "minReadySeconds", world.traits.min_ready_s);
	const char *plural = owner->kind == OWNER_STATEFULSET ? "statefulsets" : "deployments";

	if (owner->kind == OWNER_GROUP) {
		plural = "ticdcgroups";
		(void)json_object_set_new(spec, "cluster", json_pack("{s:s}", "name", TIDB_CLUSTER));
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
	apply("clusters", TIDB_CLUSTER, json_pack("{s:{s:b}}", "spec", "paused", has_fault(FAULT_PAUSED)));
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
