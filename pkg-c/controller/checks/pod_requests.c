/* Builds the JSON bodies of the controller's requests about pods. The pod of a dry run imitates the
 * pod that the owner would create, because admission may depend on any of its fields. */
#include "controller/checks/pod_requests.h"

#include "base/json.h"
#include "base/text.h"
#include "controller/checks/pod_copy.h"

/* Returns the object's member of this name, borrowed. If it is missing, `empty` is added under that
 * name. Takes ownership of `empty`. */
static json_t *ensure_member(json_t *object, const char *name, json_t *empty)
{
	if (td_json_get_path(object, name))
		json_decref(empty);
	else
		(void)json_object_set_new(object, name, empty);
	return td_json_get_path(object, name);
}

/* ---- the replacement of a running pod ---- */

/* A StatefulSet gives each pod a volume for each of its volumeClaimTemplates. */
static void add_claims(json_t *spec, const json_t *workload, const char *pod_name)
{
	const json_t *claim;
	size_t i;

	json_array_foreach (td_json_get_path(workload, "spec.volumeClaimTemplates"), i, claim) {
		const char *name = td_json_get_string_or(claim, "metadata.name", "");
		json_t *volumes = ensure_member(spec, "volumes", json_array());
		json_t *source;

		if (td_json_find_by_name(volumes, name))
			continue;
		source = json_pack("{s:o}", "claimName", json_sprintf("%s-%s", name, pod_name));
		(void)json_array_append_new(volumes, json_pack("{s:s, s:o}", "name", name,
							       "persistentVolumeClaim", source));
	}
}

static json_t *template_from_workload(const json_t *workload, const char *pod_name)
{
	json_t *template = json_deep_copy(td_json_get_path(workload, "spec.template"));

	add_claims(td_json_get_path(template, "spec"), workload, pod_name);
	return template;
}

/* Builds a pod from a pod template, and takes ownership of template and owners. The pod gets
 * ownerReferences because admission policies may forbid pods without an owner. */
static json_t *pod_new(const char *old_name, json_t *template, json_t *owners)
{
	json_t *metadata = json_object();
	json_t *pod = json_pack("{s:s, s:s, s:o}", "apiVersion", "v1", "kind", "Pod", "metadata",
				metadata);

	/* blockOwnerDeletion is removed, because setting it can need an RBAC permission on the
	 * owner. */
	for (size_t i = 0; i < json_array_size(owners); i++)
		(void)json_object_del(json_array_get(owners, i), "blockOwnerDeletion");
	/* The old pod still exists, so the dry run needs another name. */
	(void)json_object_set_new(metadata, "name", json_sprintf("%.200s-new", old_name));
	(void)json_object_set(metadata, "labels", td_json_get_path(template, "metadata.labels"));
	(void)json_object_set(metadata, "annotations",
			      td_json_get_path(template, "metadata.annotations"));
	(void)json_object_set_new(metadata, "ownerReferences", owners);
	(void)json_object_set(pod, "spec", td_json_get_path(template, "spec"));
	json_decref(template);
	return pod;
}

/* ---- the replacement of a missing pod ---- */

static json_t *owner_references_new(const json_t *workload, enum td_workload_kind kind)
{
	static const char *const kinds[TD_WORKLOAD_KIND_COUNT] = {
		[TD_WORKLOAD_STATEFULSETS] = "StatefulSet",
		[TD_WORKLOAD_DEPLOYMENTS] = "Deployment",
		[TD_WORKLOAD_GROUPS] = "TiCDCGroup",
	};
	const struct td_kube_resource *resource = &td_workload_resources[kind];
	json_t *reference = json_pack("{s:s, s:b}", "kind", kinds[kind], "controller", true);

	(void)json_object_set_new(reference, "apiVersion",
				  json_sprintf("%s/%s", resource->group, resource->version));
	(void)json_object_set(reference, "name", td_json_get_path(workload, "metadata.name"));
	(void)json_object_set(reference, "uid", td_json_get_path(workload, "metadata.uid"));
	return json_pack("[o]", reference);
}

static json_t *missing_pod_new(const struct td_workload_cache *cache,
			       const struct td_workload_filter *filter)
{
	struct td_workloads workloads;
	const char *name;
	json_t *template;

	td_workloads_summarize(&workloads, cache, filter);
	name = td_json_get_string_or(workloads.first, "metadata.name", "");
	if (workloads.first_kind == TD_WORKLOAD_GROUPS)
		template = td_workloads_group_template_new(workloads.first, filter->selector);
	else
		template = template_from_workload(workloads.first, name);
	return template ? pod_new(name, template,
				  owner_references_new(workloads.first, workloads.first_kind))
			: NULL;
}

json_t *td_replacement_pod_new(const json_t *pod, const struct td_workload_cache *cache,
			       const struct td_workload_filter *filter)
{
	const char *name = td_json_get_string_or(pod, "metadata.name", "");
	const json_t *owner = td_workloads_owner(cache, pod);
	json_t *template;

	if (!pod)
		return missing_pod_new(cache, filter);
	template = owner ? template_from_workload(owner, name)
			 : td_pod_copy_as_sent(pod, filter->container);
	return pod_new(name, template,
		       json_deep_copy(td_json_get_path(pod, "metadata.ownerReferences")));
}

json_t *td_control_pod_new(const json_t *replacement, enum td_control control)
{
	json_t *pod = json_deep_copy(replacement);
	json_t *metadata = td_json_get_path(pod, "metadata");

	if (control == TD_CONTROL_OPTED_OUT)
		(void)json_object_set_new(ensure_member(metadata, "annotations", json_object()),
					  TD_INJECT, json_string("false"));
	if (control == TD_CONTROL_DEFAULT_LABEL)
		(void)json_object_set_new(ensure_member(metadata, "labels", json_object()),
					  TD_DEFAULT_LABEL_KEY,
					  json_string(TD_DEFAULT_LABEL_VALUE));
	return pod;
}

/* ---- changes to a running pod ---- */

json_t *td_eviction_new(const char *name, const char *uid)
{
	json_t *eviction = json_pack("{s:s, s:s}", "apiVersion", "policy/v1", "kind", "Eviction");

	(void)json_object_set_new(eviction, "metadata", json_pack("{s:s}", "name", name));
	(void)json_object_set_new(eviction, "deleteOptions",
				  json_pack("{s:{s:s}}", "preconditions", "uid", uid));
	return eviction;
}

/* Returns the pod's annotation drain.ticdc.dev/made-with as it must be after an image update. Its
 * format is "<template name>/<spec hash>.<image hash>", and only the image hash changes. */
static json_t *made_with_new(const struct td_sidecartemplate *template,
			     const struct td_pod_info *pod)
{
	int spec_len = (int)(td_made_with_image(pod->made_with) - pod->made_with);
	char text[2 * TD_MADE_WITH_MAX];

	td_snprintf_utf8(text, sizeof(text), "%.*s%s", spec_len, pod->made_with,
			 td_made_with_image(template->made_with));
	return td_json_string(text);
}

/* Returns the sidecar's restart count. The controller stores it in an annotation when it patches
 * the sidecar's image, to detect the restart that follows. Returns JSON null if the sidecar is not
 * running, because there is then no restart to wait for. */
static json_t *restart_count_new(const struct td_pod_info *pod)
{
	if (pod->pod.sidecar != TD_SIDECAR_RUNS)
		return json_null();
	return json_sprintf("%lld", (long long)pod->sidecar_restarts);
}

json_t *td_image_patch_new(const struct td_sidecartemplate *template,
			   const struct td_kube_object *pod)
{
	const struct td_pod_info *info = td_pod_info_of(pod);
	json_t *annotations = json_pack("{s:o, s:o}", TD_MADE_WITH, made_with_new(template, info),
					TD_RENEWED, restart_count_new(info));
	json_t *metadata = json_pack("{s:s, s:o}", "uid", pod->uid, "annotations", annotations);
	json_t *sidecar =
		json_pack("{s:s, s:s}", "name", TD_SIDECAR_NAME, "image", template->image);
	const char *list = info->is_init ? "initContainers" : "containers";

	return json_pack("{s:o, s:{s:[o]}}", "metadata", metadata, "spec", list, sidecar);
}
