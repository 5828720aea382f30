/* See pod_info.h. */
#include "controller/pod_info.h"

#include "base/date.h"
#include "base/json.h"
#include "base/text.h"
#include "api/drainrequest.h"

#include <stdio.h>
#include <string.h>

/* ---- labels ---- */

uint64_t td_label_hash(const char *name, const char *value)
{
	char text[512]; /* a name has 317 characters at most, a value 63 */

	(void)snprintf(text, sizeof(text), "%s=%s", name, value);
	return td_drain_hash(text);
}

size_t td_labels_read(json_t *labels, uint64_t *into, size_t max)
{
	const char *name;
	json_t *value;
	size_t count = 0;

	json_object_foreach (labels, name, value)
		if (count < max && json_is_string(value))
			into[count++] = td_label_hash(name, json_string_value(value));
	return count;
}

static bool is_among(const uint64_t *hashes, size_t max, uint64_t wanted)
{
	for (size_t i = 0; i < max && hashes[i]; i++)
		if (hashes[i] == wanted)
			return true;
	return false;
}

bool td_rollout_pod_has_label(const struct td_rollout_pod *pod, uint64_t label)
{
	return is_among(pod->labels, TD_LABELS_MAX, label);
}

/* ---- containers ---- */

static void read_containers(const json_t *object, struct td_rollout_pod *ret)
{
	const json_t *container;
	size_t i;

	json_array_foreach (td_json_at(object, "spec.containers"), i, container) {
		const char *name = td_json_text(container, "name");

		if (name && i < TD_CONTAINERS_MAX)
			ret->containers[i] = td_drain_hash(name);
	}
}

bool td_rollout_pod_has_container(const struct td_rollout_pod *pod, const char *name)
{
	return is_among(pod->containers, TD_CONTAINERS_MAX, td_drain_hash(name));
}

/* ---- the owner ---- */

/* A ReplicaSet is its Deployment's: NAME-HASH. */
static uint64_t read_owner(const json_t *object)
{
	const json_t *owner = json_array_get(td_json_at(object, "metadata.ownerReferences"), 0);
	const char *kind = td_json_text(owner, "kind"), *name = td_json_text(owner, "name");
	char text[TD_NAME_MAX];

	if (!kind || !name || !td_text_copy(text, sizeof(text), name))
		return 0;
	if (strcmp(kind, "ReplicaSet") == 0 && strrchr(text, '-'))
		*strrchr(text, '-') = '\0';
	return td_drain_hash(text);
}

bool td_rollout_pod_is_of(const struct td_rollout_pod *pod, const char *name)
{
	return pod->owner == td_drain_hash(name) ||
	       td_rollout_pod_has_label(pod, td_label_hash("app.kubernetes.io/instance", name)) ||
	       td_rollout_pod_has_label(pod, td_label_hash("pingcap.com/group", name));
}

/* ---- why it is not Ready ---- */

static bool read_waiting(const json_t *statuses, struct td_rollout_pod *ret)
{
	const json_t *container;
	size_t i;

	json_array_foreach (statuses, i, container) {
		const char *name = td_json_text(container, "name"),
			   *reason = td_json_text(container, "state.waiting.reason");

		if (!name || !reason || td_pod_is_start(reason))
			continue;
		(void)snprintf(ret->trouble, sizeof(ret->trouble), "container %.63s: %.100s", name, reason);
		return true;
	}
	return false;
}

/* No node takes it: "0/3 nodes are available: 3 Insufficient cpu." */
static void read_scheduling(const json_t *object, struct td_rollout_pod *ret)
{
	const json_t *condition = td_json_find(td_json_at(object, "status.conditions"), "type", "PodScheduled");

	if (td_json_is(condition, "status", "False"))
		(void)td_text_copy(ret->trouble, 200, td_json_text_or(condition, "message", "no node takes it"));
}

/* ---- the whole ---- */

void td_rollout_pod_project(const json_t *object, void *value)
{
	const char *renewed = td_json_text_of(object, "metadata.annotations", TD_RENEWED);
	struct td_rollout_pod *ret = value;
	int64_t before;

	td_pod_project(object, &ret->pod);
	(void)td_text_copy(ret->made_with, sizeof(ret->made_with),
			   td_json_text_of(object, "metadata.annotations", TD_MADE_WITH));
	(void)td_time_parse(td_json_text(object, "metadata.creationTimestamp"), &ret->created_wall_ms);
	ret->owner = read_owner(object);
	read_containers(object, ret);
	(void)td_labels_read(td_json_at(object, "metadata.labels"), ret->labels, TD_LABELS_MAX);
	ret->is_over = td_pod_is_over(object);
	ret->sidecar_restarts = td_pod_sidecar_restarts(object);
	ret->is_init = td_json_named(td_json_at(object, "spec.initContainers"), TD_SIDECAR_NAME) != NULL;
	ret->renews = td_text_to_int64(renewed, 0, INT32_MAX, &before) && before == ret->sidecar_restarts;
	if (!ret->pod.ready && !read_waiting(td_json_at(object, "status.containerStatuses"), ret) &&
	    !read_waiting(td_json_at(object, "status.initContainerStatuses"), ret))
		read_scheduling(object, ret);
}

const struct td_rollout_pod *td_rollout_pod_of(const struct td_kube_object *object)
{
	return object->value;
}
