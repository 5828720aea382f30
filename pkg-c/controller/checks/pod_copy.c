/* An API server can refuse a copy of a pod that it has accepted. It adds to each new pod, and some
 * additions are invalid in a request, or fit only the rules of that time. So the copy loses these
 * additions, and its dry run gets those of today.
 *
 * The additions are those of pkg/registry/core/pod and of the default plugins in
 * plugin/pkg/admission, in the source of Kubernetes 1.37. What other webhooks have added stays,
 * except in the fields that remove_defaults() clears, such as tolerations and resources:
 * managedFields does not tell a webhook's additions from those of a plugin. */
#include "controller/checks/pod_copy.h"

#include "base/json.h"
#include "base/text.h"
#include "controller/objects/pod_info.h"

#include <string.h>

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define FORMER_GRACE_PERIOD "drain.ticdc.dev/former-grace-period-seconds"
/* Kubernetes 1.30 writes such an annotation for each container, and refuses a pod in which it names
 * no container. */
#define SIDECAR_APPARMOR ("container.apparmor.security.beta.kubernetes.io/" TD_SIDECAR_NAME)
#define TOKEN_VOLUME_PREFIX "kube-api-access-"
/* The size of a key in managedFields, such as "f:memory" or "k:{"name":"ticdc"}". */
#define FIELD_KEY_MAX 384

static const char *const container_lists[] = {"containers", "initContainers"};

static void remove_by_prefix(json_t *list, const char *prefix)
{
	for (size_t i = json_array_size(list); i-- > 0;) {
		const char *name = td_json_get_string_or(json_array_get(list, i), "name", "");

		if (strncmp(name, prefix, strlen(prefix)) == 0)
			(void)json_array_remove(list, i);
	}
}

/* Removes the volumes whose names begin with the prefix, and their mounts. */
static void remove_volumes(json_t *spec, const char *prefix)
{
	json_t *container;
	size_t i;

	remove_by_prefix(json_object_get(spec, "volumes"), prefix);
	for (size_t list = 0; list < COUNT(container_lists); list++) {
		json_array_foreach (json_object_get(spec, container_lists[list]), i, container) {
			remove_by_prefix(json_object_get(container, "volumeMounts"), prefix);
		}
	}
}

/* ---- what sidecar injection adds ---- */

/* The owner's own hook is lost, and may have been all that showed a shell. So a hook with the exit
 * timer leaves its shell behind, and the copy gets the timer as the next pod will. */
static void remove_hook(json_t *lifecycle)
{
	json_t *exec = td_json_get_path(lifecycle, "preStop.exec");
	const json_t *command = json_object_get(exec, "command");
	json_t *shell = json_array_get(command, 0);
	const char *script = json_string_value(json_array_get(command, 2));

	if (script && strstr(script, TD_EXIT_WITHIN))
		(void)json_object_set_new(exec, "command", json_pack("[Oss]", shell, "-c", "true"));
	else
		(void)json_object_del(lifecycle, "preStop");
}

static void undo_injection(json_t *pod, const char *container)
{
	static const char *const added[] = {TD_MADE_WITH, TD_RENEWED, TD_LEFT_OUT,
					    FORMER_GRACE_PERIOD, SIDECAR_APPARMOR};
	json_t *annotations = td_json_get_path(pod, "metadata.annotations");
	json_t *spec = json_object_get(pod, "spec");
	json_t *ticdc = td_json_find_by_name(json_object_get(spec, "containers"), container);
	const char *former = json_string_value(json_object_get(annotations, FORMER_GRACE_PERIOD));
	int64_t former_s;

	if (former && td_parse_int64(former, 0, INT64_MAX, &former_s))
		(void)json_object_set_new(spec, "terminationGracePeriodSeconds",
					  json_integer(former_s));
	for (size_t i = 0; i < COUNT(added); i++)
		(void)json_object_del(annotations, added[i]);
	if (td_pod_find_sidecar(pod))
		remove_hook(json_object_get(ticdc, "lifecycle"));
	for (size_t i = 0; i < COUNT(container_lists); i++)
		remove_by_prefix(json_object_get(spec, container_lists[i]), TD_SIDECAR_NAME);
	remove_volumes(spec, TD_SIDECAR_NAME);
}

/* ---- label keys that the API server merges into selectors ---- */

/* Removes the last requirement of the term's selector for each key in the term's list `keys`. The
 * API server has appended these requirements, and refuses a term that already has them. */
static void unmerge_keys(json_t *term, const char *keys)
{
	json_t *requirements = td_json_get_path(term, "labelSelector.matchExpressions");
	const json_t *key;
	size_t k;

	json_array_foreach (json_object_get(term, keys), k, key) {
		for (size_t i = json_array_size(requirements); i-- > 0;) {
			if (json_equal(json_object_get(json_array_get(requirements, i), "key"),
				       key)) {
				(void)json_array_remove(requirements, i);
				break;
			}
		}
	}
}

/* Takes a list of affinity terms, of weighted affinity terms, or of spread constraints. */
static void unmerge_terms(json_t *list)
{
	json_t *item;
	size_t i;

	json_array_foreach (list, i, item) {
		json_t *weighted = json_object_get(item, "podAffinityTerm");
		json_t *term = weighted ? weighted : item;

		unmerge_keys(term, "matchLabelKeys");
		unmerge_keys(term, "mismatchLabelKeys");
	}
}

static void unmerge_label_keys(json_t *spec)
{
	static const char *const lists[] = {
		"topologySpreadConstraints",
		"affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution",
		"affinity.podAffinity.preferredDuringSchedulingIgnoredDuringExecution",
		"affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution",
		"affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution",
	};

	for (size_t i = 0; i < COUNT(lists); i++)
		unmerge_terms(td_json_get_path(spec, lists[i]));
}

/* ---- defaults, which the owner could have set, too ----
 *
 * The API server records the fields of a request in managedFields before admission runs. So a field
 * that is not recorded there comes from admission. Each `sent` is a part of that record. */

/* Returns the fields that any client has set, as one tree. */
static json_t *sent_fields_new(const json_t *pod)
{
	json_t *sent = json_object();
	const json_t *entry;
	size_t i;

	json_array_foreach (td_json_get_path(pod, "metadata.managedFields"), i, entry) {
		json_t *fields = json_deep_copy(json_object_get(entry, "fieldsV1"));

		(void)json_object_update_recursive(sent, fields);
		json_decref(fields);
	}
	return sent;
}

static const json_t *sent_member(const json_t *sent, const char *name)
{
	char key[FIELD_KEY_MAX];

	td_snprintf_utf8(key, sizeof(key), "f:%s", name);
	return json_object_get(sent, key);
}

static const json_t *sent_container(const json_t *sent_spec, const char *list, const char *name)
{
	char key[FIELD_KEY_MAX];

	td_snprintf_utf8(key, sizeof(key), "k:{\"name\":\"%s\"}", name);
	return json_object_get(sent_member(sent_spec, list), key);
}

static void remove_unless_sent(json_t *object, const json_t *sent, const char *name)
{
	if (!sent_member(sent, name))
		(void)json_object_del(object, name);
}

/* Removes the requests and limits that a LimitRange has given to the container. */
static void remove_default_resources(json_t *container, const json_t *sent)
{
	const char *kind;
	json_t *amounts;

	json_object_foreach (json_object_get(container, "resources"), kind, amounts) {
		const json_t *sent_amounts = sent_member(sent_member(sent, "resources"), kind);
		const char *resource;
		json_t *amount;
		void *next;

		json_object_foreach_safe (amounts, next, resource, amount) {
			remove_unless_sent(amounts, sent_amounts, resource);
		}
	}
}

static void remove_container_defaults(json_t *spec, const json_t *sent_spec, const char *list)
{
	json_t *container;
	size_t i;

	json_array_foreach (json_object_get(spec, list), i, container) {
		const char *name = td_json_get_string_or(container, "name", "");
		const json_t *sent = sent_container(sent_spec, list, name);

		/* A container without a record comes from another webhook. */
		if (sent)
			remove_default_resources(container, sent);
	}
}

static void remove_defaults(json_t *pod, const json_t *sent)
{
	/* These come from the default PriorityClass, the RuntimeClass and the ServiceAccount. */
	static const char *const fields[] = {"priorityClassName", "nodeSelector", "tolerations",
					     "imagePullSecrets"};
	/* These come from the pod's node. */
	static const char *const labels[] = {"topology.kubernetes.io/zone",
					     "topology.kubernetes.io/region"};
	const json_t *sent_spec = sent_member(sent, "spec");
	json_t *spec = json_object_get(pod, "spec");

	for (size_t i = 0; i < COUNT(fields); i++)
		remove_unless_sent(spec, sent_spec, fields[i]);
	for (size_t i = 0; i < COUNT(labels); i++)
		remove_unless_sent(td_json_get_path(pod, "metadata.labels"),
				   td_json_get_path(sent, "f:metadata.f:labels"), labels[i]);
	for (size_t i = 0; i < COUNT(container_lists); i++)
		remove_container_defaults(spec, sent_spec, container_lists[i]);
}

/* True if the record has the request that created the pod. A client can erase managedFields. */
static bool records_creation(const json_t *sent, const char *container)
{
	const json_t *ticdc = sent_container(sent_member(sent, "spec"), "containers", container);

	return sent_member(ticdc, "name") != NULL;
}

json_t *td_pod_copy_as_sent(const json_t *pod, const char *container)
{
	/* Admission computes the first three fields. The others are set on a pod that exists. */
	static const char *const never_sent[] = {
		"priority", "preemptionPolicy",	   "overhead",
		"nodeName", "ephemeralContainers", "activeDeadlineSeconds"};
	json_t *copy = json_deep_copy(pod);
	json_t *spec = json_object_get(copy, "spec");
	json_t *sent = sent_fields_new(pod);

	undo_injection(copy, container);
	for (size_t i = 0; i < COUNT(never_sent); i++)
		(void)json_object_del(spec, never_sent[i]);
	remove_volumes(spec, TOKEN_VOLUME_PREFIX);
	unmerge_label_keys(spec);
	if (records_creation(sent, container))
		remove_defaults(copy, sent);
	json_decref(sent);
	return copy;
}
