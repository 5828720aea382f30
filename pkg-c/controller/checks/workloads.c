/* Finds the workloads whose pods would match the selector.
 *
 * For TiDB Operator v2, the pods' labels follow the operator's source: PodLabels in
 * pkg/apiutil/core/v1alpha1/instance.go, and newPod in pkg/controllers/ticdc/tasks/pod.go. */
#include "controller/checks/workloads.h"

#include "base/json.h"
#include "base/text.h"

#include <stdio.h>
#include <string.h>

#define GROUP_OVERLAY "spec.template.spec.overlay.pod"

const struct td_kube_resource td_workload_resources[TD_WORKLOAD_KIND_COUNT] = {
	[TD_WORKLOAD_STATEFULSETS] = {"apps", "v1", "statefulsets"},
	[TD_WORKLOAD_DEPLOYMENTS] = {"apps", "v1", "deployments"},
	[TD_WORKLOAD_GROUPS] = {"core.pingcap.com", "v1alpha1", "ticdcgroups"},
};

const struct td_kube_resource td_operator_clusters = {"core.pingcap.com", "v1alpha1", "clusters"};

/* ---- deciding whether a workload runs TiCDC ---- */

/* Whether a workload's pods match the selector. The values are compared with <, so their order
 * matters. */
enum match {
	MATCH_NO,
	/* The selector uses a label that is not in the workload's spec, but that TiDB Operator may
	 * add when it creates the pods, such as the cluster's ID. */
	MATCH_MAYBE,
	MATCH_YES,
};

/* Returns the labels that TiDB Operator gives the pods of a TiCDCGroup, as far as they can be
 * predicted. They are the operator's fixed labels, overridden by the labels in the group's
 * overlay.pod. The operator does not copy the labels of spec.template to the pods. */
static json_t *group_pod_labels_new(const json_t *group)
{
	const char *cluster = td_json_get_string(group, "spec.cluster.name");
	const struct {
		const char *key;
		const char *value;
	} known[] = {
		{"pingcap.com/managed-by", "tidb-operator"},
		{"pingcap.com/component", "ticdc"},
		{"pingcap.com/cluster", cluster},
		{"pingcap.com/group", td_json_get_string(group, "metadata.name")},
		{"app.kubernetes.io/name", "tidb-cluster"},
		{"app.kubernetes.io/managed-by", "tidb-operator"},
		{"app.kubernetes.io/component", "ticdc"},
		{"app.kubernetes.io/instance", cluster},
	};
	json_t *labels = json_object();

	for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++)
		(void)json_object_set_new(labels, known[i].key, json_string(known[i].value));
	(void)json_object_update(labels, td_json_get_path(group, GROUP_OVERLAY ".metadata.labels"));
	return labels;
}

/* Tests the labels against one "key=value" term of a selector. `term` points to the start of that
 * term. Returns if_absent if the labels lack the key. */
static enum match match_term(const json_t *labels, const char *term, enum match if_absent)
{
	char key[318];
	char wanted[64] = "";
	const char *value;
	int len = 0;

	if (sscanf(term, "%317[^=!, ]=%n", key, &len) != 1 || len == 0)
		return MATCH_YES;
	(void)sscanf(term + len + strspn(term + len, "="), "%63[^,]", wanted);
	value = json_string_value(json_object_get(labels, key));
	if (!value)
		return if_absent;
	return strcmp(value, wanted) == 0 ? MATCH_YES : MATCH_NO;
}

static enum match match_selector(const json_t *labels, const char *selector, enum match if_absent)
{
	enum match weakest = MATCH_YES;

	while (*selector) {
		enum match result = match_term(labels, selector, if_absent);

		if (result < weakest)
			weakest = result;
		selector += strcspn(selector, ",");
		selector += strspn(selector, ",");
	}
	return weakest;
}

static enum match match_group(const json_t *group, const char *selector)
{
	json_t *labels = group_pod_labels_new(group);
	enum match result = match_selector(labels, selector, MATCH_MAYBE);

	json_decref(labels);
	return result;
}

static bool has_container(const json_t *workload, const char *container)
{
	return td_json_find_by_name(td_json_get_path(workload, "spec.template.spec.containers"),
				    container) != NULL;
}

static enum match match(const json_t *workload, enum td_workload_kind kind,
			const struct td_workload_filter *filter)
{
	if (kind == TD_WORKLOAD_GROUPS)
		return match_group(workload, filter->selector);
	/* Labels alone are not enough, because another workload, such as a metrics exporter, may
	 * have the same labels as TiCDC. */
	if (!has_container(workload, filter->container))
		return MATCH_NO;
	return match_selector(td_json_get_path(workload, "spec.template.metadata.labels"),
			      filter->selector, MATCH_NO);
}

/* ---- caching the listed workloads ---- */

/* Returns spec.replicas, which defaults to 1, or -1 if it is invalid. */
static int64_t read_replicas(const json_t *workload)
{
	int64_t replicas = 1;

	if (td_json_get_path(workload, "spec.replicas") &&
	    !td_json_get_int(workload, "spec.replicas", &replicas))
		return -1;
	return replicas >= 0 && replicas <= INT32_MAX ? replicas : -1;
}

static bool runs_container(const json_t *workload, const char *container)
{
	return has_container(workload, container) && read_replicas(workload) != 0;
}

static json_t *find_running_container(const json_t *workloads, const char *container)
{
	json_t *workload;
	size_t i;

	json_array_foreach (workloads, i, workload)
		if (runs_container(workload, container))
			return workload;
	return NULL;
}

void td_workloads_keep(json_t *kept, enum td_workload_kind kind, const json_t *page,
		       const struct td_workload_filter *filter)
{
	json_t *workload;
	size_t i;

	json_array_foreach (td_json_get_path(page, "items"), i, workload) {
		bool is_first_with_container = runs_container(workload, filter->container) &&
					       !find_running_container(kept, filter->container);

		if (is_first_with_container || match(workload, kind, filter) != MATCH_NO)
			(void)json_array_append(kept, workload);
	}
}

json_t *td_workloads_suggest_labels(const struct td_workload_cache *cache, const char *container)
{
	const json_t *workload =
		find_running_container(cache->lists[TD_WORKLOAD_STATEFULSETS], container);

	if (!workload)
		workload = find_running_container(cache->lists[TD_WORKLOAD_DEPLOYMENTS], container);
	return td_json_get_path(workload, "spec.selector.matchLabels");
}

/* ---- the pod templates ---- */

/* Returns the part of the workload's pods that its user writes. */
static const json_t *template_of(const json_t *workload, enum td_workload_kind kind)
{
	return td_json_get_path(workload,
				kind == TD_WORKLOAD_GROUPS ? GROUP_OVERLAY : "spec.template");
}

bool td_workloads_would_lose_hook(const struct td_workload_cache *cache,
				  const struct td_workload_filter *filter)
{
	const json_t *workload;
	size_t i;

	for (enum td_workload_kind kind = 0; kind < TD_WORKLOAD_KIND_COUNT; kind++) {
		json_array_foreach (cache->lists[kind], i, workload) {
			if (match(workload, kind, filter) == MATCH_YES &&
			    read_replicas(workload) != 0 &&
			    td_pod_would_lose_hook(template_of(workload, kind), filter->container))
				return true;
		}
	}
	return false;
}

/* ---- summing up the workloads' replica counts and settings ---- */

static bool opts_out(const json_t *workload, enum td_workload_kind kind)
{
	return td_pod_opts_out(template_of(workload, kind));
}

static void add_workload(struct td_workloads *summary, const json_t *workload,
			 enum td_workload_kind kind)
{
	int64_t replicas = read_replicas(workload);
	int64_t min_ready_s = 0;

	if (replicas < 0 || summary->replicas < 0)
		summary->replicas = -1;
	else
		summary->replicas += replicas;
	if (replicas == 0)
		return;
	(void)td_json_get_int(workload, "spec.minReadySeconds", &min_ready_s);
	if (min_ready_s > summary->min_ready_s && min_ready_s <= INT32_MAX)
		summary->min_ready_s = min_ready_s;
	if (kind == TD_WORKLOAD_GROUPS)
		summary->needs_operator = true;
	if (!summary->first || opts_out(summary->first, summary->first_kind)) {
		summary->first = workload;
		summary->first_kind = kind;
	}
}

/* Adds to the summary the workloads that certainly match the selector (degree MATCH_YES), or those
 * that possibly match (MATCH_MAYBE). Returns false if there are none. */
static bool add_matching(struct td_workloads *summary, const struct td_workload_cache *cache,
			 const struct td_workload_filter *filter, enum match degree)
{
	bool found = false;

	for (enum td_workload_kind kind = 0; kind < TD_WORKLOAD_KIND_COUNT; kind++) {
		const json_t *workload;
		size_t i;

		json_array_foreach (cache->lists[kind], i, workload) {
			if (match(workload, kind, filter) != degree)
				continue;
			add_workload(summary, workload, kind);
			found = true;
		}
	}
	return found;
}

void td_workloads_summarize(struct td_workloads *ret, const struct td_workload_cache *cache,
			    const struct td_workload_filter *filter)
{
	*ret = (struct td_workloads){0};
	if (!add_matching(ret, cache, filter, MATCH_YES) &&
	    !add_matching(ret, cache, filter, MATCH_MAYBE))
		ret->replicas = -1;
}

const char *td_workloads_cluster_name(const struct td_workload_cache *cache,
				      const struct td_workload_filter *filter, const json_t *pod)
{
	struct td_workloads workloads;

	if (pod)
		return td_json_get_map_value(pod, "metadata.labels", "pingcap.com/cluster");
	td_workloads_summarize(&workloads, cache, filter);
	return td_json_get_string(workloads.first, "spec.cluster.name");
}

/* ---- the pods of a TiCDCGroup ---- */

/* Builds the TiCDC container of a TiCDCGroup's pod. The operator uses the group's resources as both
 * requests and limits. Setting the limits is enough here, because requests default to limits. */
static json_t *group_container_new(const json_t *group)
{
	const char *image =
		td_json_get_string_or(group, "spec.template.spec.image", "pingcap/ticdc");
	const char *version = td_json_get_string_or(group, "spec.template.spec.version", "latest");
	bool has_tag = strchr(basename(image), ':') != NULL;
	json_t *limits = json_deep_copy(td_json_get_path(group, "spec.template.spec.resources"));
	json_t *container =
		json_pack("{s:s, s:{s:o*}}", "name", "ticdc", "resources", "limits", limits);

	(void)json_object_set_new(container, "image",
				  has_tag ? json_string(image)
					  : json_sprintf("%s:%s", image, version));
	return container;
}

json_t *td_workloads_group_template_new(const json_t *group, const char *selector)
{
	json_t *overlay = td_json_get_path(group, GROUP_OVERLAY);
	json_t *template;
	json_t *container;

	if (match_group(group, selector) != MATCH_YES)
		return NULL;
	container = group_container_new(group);
	(void)json_object_update_recursive(
		container,
		td_json_find_by_name(td_json_get_path(overlay, "spec.containers"), "ticdc"));
	template = json_pack("{s:{s:o}, s:{}}", "metadata", "labels", group_pod_labels_new(group),
			     "spec");
	(void)json_object_update_recursive(template, overlay);
	(void)json_object_set_new(td_json_get_path(template, "spec"), "containers",
				  json_pack("[o]", container));
	/* Drop the init containers that came from the TiCDCGroup's overlay. They may be partial
	 * patches for TiDB Operator's own init containers, and would then make the pod invalid. */
	(void)json_object_del(td_json_get_path(template, "spec"), "initContainers");
	return template;
}

/* ---- a pod's owner ---- */

/* True if the StatefulSet would recreate this pod from its previous revision. */
static bool is_below_partition(const json_t *statefulset, const char *pod_name)
{
	const char *update_revision = td_json_get_string(statefulset, "status.updateRevision");
	const char *dash = strrchr(pod_name, '-');
	int64_t start = 0;
	int64_t partition = 0;
	int64_t ordinal;

	if (!update_revision ||
	    td_json_string_equals(statefulset, "status.currentRevision", update_revision))
		return false;
	if (!dash || !td_parse_int64(dash + 1, 0, INT32_MAX, &ordinal))
		return false;
	(void)td_json_get_int(statefulset, "spec.ordinals.start", &start);
	(void)td_json_get_int(statefulset, "spec.updateStrategy.rollingUpdate.partition",
			      &partition);
	return start >= 0 && ordinal - start < partition;
}

const json_t *td_workloads_owner(const struct td_workload_cache *cache, const json_t *pod)
{
	const json_t *reference = td_pod_owner_reference(pod);
	const json_t *workload;
	char name[TD_NAME_MAX];

	/* apps.pingcap.com and apps.kruise.io have a kind StatefulSet, too. */
	if (!td_json_string_equals(reference, "apiVersion", "apps/v1"))
		return NULL;
	td_pod_workload_name(pod, name);
	if (td_json_string_equals(reference, "kind", "StatefulSet")) {
		workload =
			td_json_find(cache->lists[TD_WORKLOAD_STATEFULSETS], "metadata.name", name);
		return is_below_partition(workload, td_json_get_string_or(pod, "metadata.name", ""))
			       ? NULL
			       : workload;
	}
	if (td_json_string_equals(reference, "kind", "ReplicaSet")) {
		workload =
			td_json_find(cache->lists[TD_WORKLOAD_DEPLOYMENTS], "metadata.name", name);
		return json_is_true(td_json_get_path(workload, "spec.paused")) ? NULL : workload;
	}
	return NULL;
}
