/* See pod_requests.h. */
#include "controller/pod_requests.h"

#include "base/json.h"

#include <string.h>

/* ---- the question ---- */

static void remove_own(json_t *spec, const char *list)
{
	json_t *items = json_object_get(spec, list);

	for (size_t i = json_array_size(items); i-- > 0;) {
		const char *name = td_json_text(json_array_get(items, i), "name");

		if (name && strncmp(name, TD_SIDECAR_NAME, strlen(TD_SIDECAR_NAME)) == 0)
			(void)json_array_remove(items, i);
	}
}

/* The old pod without what is this one's alone, and without all that a sidecar brought: its volumes are called ticdc-drain-... */
static json_t *copy_spec(const json_t *pod, const char *container)
{
	static const char *const own[] = {"nodeName", "ephemeralContainers", "priority", "preemptionPolicy"};
	json_t *spec = json_deep_copy(td_json_at(pod, "spec"));

	for (size_t i = 0; i < sizeof(own) / sizeof(own[0]); i++)
		(void)json_object_del(spec, own[i]);
	remove_own(spec, "containers");
	remove_own(spec, "initContainers");
	remove_own(spec, "volumes");
	(void)json_object_del(json_object_get(td_json_named(json_object_get(spec, "containers"), container), "lifecycle"),
			      "preStop");
	return spec;
}

/* A StatefulSet adds the volumes of its volumeClaimTemplates to each pod. */
static void add_claims(json_t *spec, const json_t *pod)
{
	json_t *volumes = json_object_get(spec, "volumes"), *volume;
	size_t i;

	if (!json_is_array(volumes)) {
		volumes = json_array();
		(void)json_object_set_new(spec, "volumes", volumes);
	}
	json_array_foreach (td_json_at(pod, "spec.volumes"), i, volume) {
		const char *name = td_json_text(volume, "name");

		if (name && td_json_at(volume, "persistentVolumeClaim") && !td_json_named(volumes, name))
			(void)json_array_append(volumes, volume);
	}
}

/* Policies may forbid pods without an owner. To block the owner's deletion would need a right of its own. */
static json_t *copy_owners(const json_t *pod)
{
	json_t *owners = json_deep_copy(td_json_at(pod, "metadata.ownerReferences"));

	for (size_t i = 0; i < json_array_size(owners); i++)
		(void)json_object_del(json_array_get(owners, i), "blockOwnerDeletion");
	return owners;
}

json_t *td_successor_new(const json_t *pod, const json_t *pod_template, const char *container)
{
	const json_t *like = pod_template ? pod_template : pod;
	json_t *annotations = json_deep_copy(td_json_at(like, "metadata.annotations")), *spec;

	if (pod_template) {
		spec = json_deep_copy(td_json_at(pod_template, "spec"));
		add_claims(spec, pod);
	} else {
		spec = copy_spec(pod, container);
		(void)json_object_del(annotations, TD_MADE_WITH);
		(void)json_object_del(annotations, TD_RENEWED);
	}
	/* The old pod still has its name. */
	return json_pack("{s:s, s:s, s:{s:o, s:O*, s:o*, s:o*}, s:o}", "apiVersion", "v1", "kind", "Pod", "metadata", "name",
			 json_sprintf("%.200s-new", td_json_text(pod, "metadata.name")), "labels",
			 td_json_at(like, "metadata.labels"), "annotations", annotations, "ownerReferences",
			 copy_owners(pod), "spec", spec);
}

json_t *td_successor_new_eviction(const char *name, const char *uid)
{
	return json_pack("{s:s, s:s, s:{s:s}, s:{s:{s:s}}}", "apiVersion", "policy/v1", "kind", "Eviction", "metadata",
			 "name", name, "deleteOptions", "preconditions", "uid", uid);
}

/* ---- a new image ---- */

/* The pod's own TEXT, with the template's IMAGE. */
static json_t *new_mark(const struct td_template *template, const char *old, bool is_alike)
{
	const char *hash = strrchr(template->made_with, '/'), *image = hash ? strchr(hash, '.') : NULL;
	const char *old_hash = strrchr(old, '/');

	if (is_alike || !old_hash || !image)
		return json_string(template->made_with);
	return json_sprintf("%.*s%s", (int)(old_hash - old + (ptrdiff_t)strcspn(old_hash, ".")), old, image);
}

json_t *td_successor_new_image(const struct td_template *template, const struct td_kube_object *object, bool is_alike)
{
	const struct td_rollout_pod *pod = td_rollout_pod_of(object);
	/* A sidecar that does not run starts with the new image and no restart is counted: then nothing is to wait for but its pod. */
	json_t *renewed =
		pod->pod.sidecar == TD_SIDECAR_RUNS ? json_sprintf("%lld", (long long)pod->sidecar_restarts) : json_null();

	return json_pack("{s:{s:s, s:{s:o, s:o}}, s:{s:[{s:s, s:s}]}}", "metadata", "uid", object->uid, "annotations",
			 TD_MADE_WITH, new_mark(template, pod->made_with, is_alike), TD_RENEWED, renewed, "spec",
			 pod->is_init ? "initContainers" : "containers", "name", TD_SIDECAR_NAME, "image", template->image);
}
