/* Reads what the controller needs from a pod. A missing or malformed field counts as absent. */
#include "controller/objects/pod_info.h"

#include "base/date.h"
#include "base/hash.h"
#include "base/json.h"
#include "base/text.h"
#include "api/drainrequest.h"
#include "api/pod_tls.h"

#include <string.h>

/* The prefix of the controller's name in managedFields. The API server takes that name from the
 * User-Agent, which has this prefix in every release of the controller. */
#define OWN_MANAGER_PREFIX "ticdc-drain"

static const char *annotation(const json_t *object, const char *key)
{
	return td_json_get_map_value(object, "metadata.annotations", key);
}

/* ---- sets of hashes ---- */

static bool contains(const uint64_t *hashes, size_t max, uint64_t wanted)
{
	for (size_t i = 0; i < max && hashes[i]; i++)
		if (hashes[i] == wanted)
			return true;
	return false;
}

static bool contains_all(const uint64_t *hashes, const uint64_t *wanted, size_t max)
{
	for (size_t i = 0; i < max && wanted[i]; i++)
		if (!contains(hashes, max, wanted[i]))
			return false;
	return true;
}

static uint64_t hash_label(const char *key, const char *value)
{
	/* A label's key has at most 317 characters, and its value 63. */
	char text[512];

	td_snprintf_utf8(text, sizeof(text), "%s=%s", key, value);
	return td_hash_string(text);
}

void td_hash_labels(json_t *labels, uint64_t into[TD_LABELS_MAX])
{
	const char *key;
	json_t *value;
	size_t count = 0;

	json_object_foreach (labels, key, value)
		if (count < TD_LABELS_MAX && json_is_string(value))
			into[count++] = hash_label(key, json_string_value(value));
}

void td_hash_pull_secrets(const json_t *secrets, uint64_t into[TD_PULL_SECRETS_MAX])
{
	for (size_t i = 0; i < json_array_size(secrets) && i < TD_PULL_SECRETS_MAX; i++)
		into[i] = td_hash_string(
			td_json_get_string_or(json_array_get(secrets, i), "name", ""));
}

bool td_pod_info_has_labels(const struct td_pod_info *pod, const uint64_t labels[TD_LABELS_MAX])
{
	return contains_all(pod->labels, labels, TD_LABELS_MAX);
}

bool td_pod_info_has_pull_secrets(const struct td_pod_info *pod,
				  const uint64_t secrets[TD_PULL_SECRETS_MAX])
{
	return contains_all(pod->pull_secrets, secrets, TD_PULL_SECRETS_MAX);
}

/* ---- the pod's owner ---- */

const json_t *td_pod_owner_reference(const json_t *object)
{
	const json_t *references = td_json_get_path(object, "metadata.ownerReferences");
	const json_t *reference;
	size_t i;

	json_array_foreach (references, i, reference)
		if (json_is_true(td_json_get_path(reference, "controller")))
			return reference;
	return json_array_get(references, 0);
}

void td_pod_workload_name(const json_t *object, char into[TD_NAME_MAX])
{
	const json_t *owner = td_pod_owner_reference(object);
	char *dash;

	(void)td_strlcpy_utf8(into, TD_NAME_MAX, td_json_get_string(owner, "name"));
	/* A Deployment names its ReplicaSets NAME-HASH. */
	dash = strrchr(into, '-');
	if (dash && td_json_string_equals(owner, "kind", "ReplicaSet"))
		*dash = '\0';
}

static bool has_label(const struct td_pod_info *pod, const char *key, const char *value)
{
	return contains(pod->labels, TD_LABELS_MAX, hash_label(key, value));
}

/* True if TiDB Operator manages the pod for the TidbCluster of this name. The instance label alone
 * is not enough, because Helm charts set it to the name of their release. */
static bool is_of_tidb_cluster(const struct td_pod_info *pod, const char *name)
{
	return has_label(pod, "app.kubernetes.io/managed-by", "tidb-operator") &&
	       has_label(pod, "app.kubernetes.io/instance", name);
}

bool td_pod_info_has_owner(const struct td_pod_info *pod, const char *name)
{
	return pod->owner == td_hash_string(name) || is_of_tidb_cluster(pod, name) ||
	       has_label(pod, "pingcap.com/group", name);
}

/* ---- containers ---- */

static void read_containers(const json_t *object, struct td_pod_info *ret)
{
	const json_t *containers = td_json_get_path(object, "spec.containers");

	for (size_t i = 0; i < json_array_size(containers) && i < TD_CONTAINERS_MAX; i++) {
		const json_t *spec = json_array_get(containers, i);
		const char *name = td_json_get_string_or(spec, "name", "");
		const json_t *status = td_json_find_by_name(
			td_json_get_path(object, "status.containerStatuses"), name);
		struct td_container_info *container = &ret->containers[i];

		container->name = td_hash_string(name);
		container->restarts = -1;
		(void)td_json_get_int(status, "restartCount", &container->restarts);
		container->is_down = td_json_get_path(status, "state.waiting") ||
				     td_json_get_path(status, "state.terminated");
		container->has_hook = td_json_get_path(spec, "lifecycle.preStop") != NULL;
	}
}

const struct td_container_info *td_pod_info_container(const struct td_pod_info *pod,
						      const char *name)
{
	uint64_t wanted = td_hash_string(name);

	for (size_t i = 0; i < TD_CONTAINERS_MAX; i++)
		if (pod->containers[i].name == wanted)
			return &pod->containers[i];
	return NULL;
}

/* True if a client other than the controller has last set the sidecar's image, according to
 * managedFields. Admission does not appear in managedFields, so a webhook that injects or rewrites
 * the image is not such a client. */
static bool has_foreign_image(const json_t *object, bool is_init)
{
	const char *containers =
		is_init ? "fieldsV1.f:spec.f:initContainers" : "fieldsV1.f:spec.f:containers";
	const json_t *entry;
	size_t i;

	json_array_foreach (td_json_get_path(object, "metadata.managedFields"), i, entry) {
		const json_t *fields = json_object_get(td_json_get_path(entry, containers),
						       "k:{\"name\":\"" TD_SIDECAR_NAME "\"}");
		const char *manager = td_json_get_string_or(entry, "manager", "");

		if (json_object_get(fields, "f:image"))
			return strncmp(manager, OWN_MANAGER_PREFIX, strlen(OWN_MANAGER_PREFIX)) !=
			       0;
	}
	return false;
}

static void read_sidecar(const json_t *object, struct td_pod_info *ret)
{
	int64_t restarts_at_update;

	(void)td_strlcpy_utf8(ret->made_with, sizeof(ret->made_with),
			      annotation(object, TD_MADE_WITH));
	ret->sidecar_restarts = td_pod_sidecar_restarts(object);
	ret->is_init = td_json_find_by_name(td_json_get_path(object, "spec.initContainers"),
					    TD_SIDECAR_NAME) != NULL;
	if (td_parse_int64(annotation(object, TD_RENEWED), 0, INT32_MAX, &restarts_at_update))
		ret->image_update_pending = restarts_at_update == ret->sidecar_restarts;
	if (has_foreign_image(object, ret->is_init))
		ret->foreign_image = td_hash_string(
			td_json_get_string_or(td_pod_find_sidecar(object), "image", ""));
}

/* ---- why a pod is not Ready ---- */

/* Returns the status of the first container that is waiting because of an error, or NULL if there
 * is none. */
static const json_t *find_stuck_container(const json_t *statuses)
{
	const json_t *status;
	size_t i;

	json_array_foreach (statuses, i, status) {
		const char *reason = td_json_get_string(status, "state.waiting.reason");

		if (reason && !td_waiting_reason_is_startup(reason))
			return status;
	}
	return NULL;
}

static void read_not_ready_reason(const json_t *object, const struct td_pod *pod,
				  char into[TD_TEXT_MAX])
{
	const json_t *scheduled =
		td_json_find(td_json_get_path(object, "status.conditions"), "type", "PodScheduled");
	const json_t *stuck =
		find_stuck_container(td_json_get_path(object, "status.containerStatuses"));

	if (!stuck)
		stuck = find_stuck_container(
			td_json_get_path(object, "status.initContainerStatuses"));
	if (pod->is_node_lost)
		td_snprintf_utf8(
			into, TD_TEXT_MAX,
			"its node %.128s does not respond. If the node is shut down, give it the "
			"taint node.kubernetes.io/out-of-service=nodeshutdown:NoExecute, so that "
			"its pods are deleted",
			td_json_get_string_or(object, "spec.nodeName", ""));
	else if (stuck)
		td_snprintf_utf8(into, TD_TEXT_MAX, "container %s: %s",
				 td_json_get_string_or(stuck, "name", ""),
				 td_json_get_string(stuck, "state.waiting.reason"));
	else if (td_json_string_equals(scheduled, "status", "False"))
		td_snprintf_utf8(
			into, TD_TEXT_MAX, "%s",
			td_json_get_string_or(scheduled, "message", "it cannot be scheduled"));
}

/* ---- the TiDB cluster and its TLS Secrets ---- */

/* Returns the name of the Secret from which a projected volume takes this file, or NULL. TiDB
 * Operator v2 uses a projected volume if the CA and the key pair are in two Secrets. */
static const char *find_projected_secret(const json_t *volume, const char *file)
{
	const json_t *source;
	size_t i;

	json_array_foreach (td_json_get_path(volume, "projected.sources"), i, source)
		if (td_json_find(td_json_get_path(source, "secret.items"), "key", file))
			return td_json_get_string(source, "secret.name");
	return NULL;
}

static void read_origin(const json_t *object, const struct td_pod *pod, struct td_pod_origin *ret)
{
	const json_t *mount = td_find_tls_mount(td_pod_find_ticdc_spec(object));
	const json_t *volume = td_json_find_by_name(td_json_get_path(object, "spec.volumes"),
						    td_json_get_string_or(mount, "name", ""));
	const char *key_pair = find_projected_secret(volume, "tls.crt");
	const char *ca = find_projected_secret(volume, "ca.crt");

	ret->is_from_operator = pod->ticdc.is_from_operator;
	ret->has_tls_mount = mount != NULL;
	/* Prefer pingcap.com/cluster. TiDB Operator v2 also sets app.kubernetes.io/instance, but
	 * its source code marks that label for removal. */
	ret->cluster_label = "pingcap.com/cluster";
	if (!td_json_get_map_value(object, "metadata.labels", ret->cluster_label))
		ret->cluster_label = "app.kubernetes.io/instance";
	(void)td_strlcpy_utf8(ret->cluster, sizeof(ret->cluster),
			      td_json_get_map_value(object, "metadata.labels", ret->cluster_label));
	(void)td_strlcpy_utf8(ret->tls_secret, sizeof(ret->tls_secret),
			      td_json_get_string_or(volume, "secret.secretName", key_pair));
	if (ca && key_pair && strcmp(ca, key_pair) != 0)
		(void)td_strlcpy_utf8(ret->ca_secret, sizeof(ret->ca_secret), ca);
}

/* ---- the whole pod ---- */

bool td_pod_opts_out(const json_t *object)
{
	const char *inject = annotation(object, TD_INJECT);

	return inject && strcmp(inject, "false") == 0;
}

/* True of the hook [sh, -c, "true"], which only shows that the image has a shell for the exit
 * timer.
 */
static bool does_nothing(const json_t *command)
{
	const char *option = json_string_value(json_array_get(command, 1));
	const char *script = json_string_value(json_array_get(command, 2));

	return option && script && strcmp(option, "-c") == 0 && strcmp(script, "true") == 0;
}

/* The hook of TiDB Operator v2 runs its prestop-checker, which only drains TiCDC. v1 makes no hook.
 * Both let a user set one, so the operator's labels alone do not show whose it is. */
static bool is_hook_of_operator(const json_t *object, const json_t *command)
{
	const json_t *word;
	size_t i;

	json_array_foreach (command, i, word)
		if (json_is_string(word) && strstr(json_string_value(word), "/prestop-checker"))
			return td_pod_is_from_operator(object);
	return false;
}

bool td_pod_would_lose_hook(const json_t *object, const char *container)
{
	const json_t *ticdc =
		td_json_find_by_name(td_json_get_path(object, "spec.containers"), container);
	const json_t *hook = td_json_get_path(ticdc, "lifecycle.preStop");
	const json_t *command = td_json_get_path(hook, "exec.command");

	if (td_pod_opts_out(object) || td_pod_is_meant_to_end(object) ||
	    td_pod_find_sidecar(object))
		return false;
	return hook && !does_nothing(command) && !is_hook_of_operator(object, command);
}

bool td_pod_info_tls_differs(const struct td_pod_info *pod, bool sidecar_uses_tls)
{
	bool is_merged = pod->pod.sidecar != TD_SIDECAR_NONE && !pod->made_with[0];

	if (!pod->origin.is_from_operator || pod->opted_out || is_merged)
		return false;
	return pod->origin.has_tls_mount != sidecar_uses_tls;
}

bool td_pod_is_meant_to_end(const json_t *object)
{
	return strcmp(td_json_get_string_or(object, "spec.restartPolicy", "Always"), "Always") != 0;
}

void td_pod_info_from_json(const json_t *object, void *value)
{
	const json_t *ready =
		td_json_find(td_json_get_path(object, "status.conditions"), "type", "Ready");
	struct td_pod_info *ret = value;
	char owner[TD_NAME_MAX];

	td_pod_from_json(object, &ret->pod);
	if (!ret->pod.ready)
		read_not_ready_reason(object, &ret->pod, ret->not_ready_reason);
	td_pod_workload_name(object, owner);
	ret->owner = owner[0] ? td_hash_string(owner) : 0;
	td_hash_labels(td_json_get_path(object, "metadata.labels"), ret->labels);
	td_hash_pull_secrets(td_json_get_path(object, "spec.imagePullSecrets"), ret->pull_secrets);
	read_containers(object, ret);
	read_origin(object, &ret->pod, &ret->origin);
	(void)td_time_parse(td_json_get_string(ready, "lastTransitionTime"),
			    &ret->ready_changed_wall_ms);
	ret->opted_out = td_pod_opts_out(object);

	read_sidecar(object, ret);
}

const struct td_pod_info *td_pod_info_of(const struct td_kube_object *object)
{
	return object->value;
}
