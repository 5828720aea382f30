/* See workloads.h. The labels that TiDB Operator v2 gives its pods are read from its source: PodLabels in pkg/apiutil/core/v1alpha1/instance.go, newPod in
 * pkg/controllers/ticdc/tasks/pod.go. */
#include "controller/workloads.h"

#include "base/json.h"
#include "base/text.h"

#include <stdio.h>
#include <string.h>

const struct td_kube_resource td_maker_resources[TD_MAKER_KIND_COUNT] = {
	[TD_MAKER_STATEFULSETS] = {"apps", "v1", "statefulsets"},
	[TD_MAKER_DEPLOYMENTS] = {"apps", "v1", "deployments"},
	[TD_MAKER_GROUPS] = {"core.pingcap.com", "v1alpha1", "ticdcgroups"},
	[TD_MAKER_CLUSTERS] = {"core.pingcap.com", "v1alpha1", "clusters"},
};

static const json_t *find_item(const json_t *list, const char *name)
{
	return td_json_find(td_json_at(list, "items"), "metadata.name", name);
}

/* ---- would a maker's pods be selected? ---- */

/* The value of a label that its pods are known to get; NULL: none. The own labels of a group's template do not reach the pods. Those of its overlay do, above
 * all others. */
static const char *find_label(const json_t *maker, bool is_group, const char *key)
{
	const struct {
		const char *key, *value;
	} labels[] = {
		{"pingcap.com/managed-by", "tidb-operator"},
		{"pingcap.com/component", "ticdc"},
		{"pingcap.com/cluster", td_json_text(maker, "spec.cluster.name")},
		{"pingcap.com/group", td_json_text(maker, "metadata.name")},
		{"app.kubernetes.io/name", "tidb-cluster"},
		{"app.kubernetes.io/managed-by", "tidb-operator"},
		{"app.kubernetes.io/component", "ticdc"},
		{"app.kubernetes.io/instance", td_json_text(maker, "spec.cluster.name")},
	};
	const char *value = td_json_text_of(
		maker, is_group ? "spec.template.spec.overlay.pod.metadata.labels" : "spec.template.metadata.labels", key);

	for (size_t i = 0; is_group && !value && i < sizeof(labels) / sizeof(labels[0]); i++)
		if (strcmp(labels[i].key, key) == 0)
			value = labels[i].value;
	return value;
}

/* guesses: a label that is not known here may be among those that TiDB Operator gives the pods of a group. */
static bool is_selected(const char *selector, const json_t *maker, bool is_group, bool guesses)
{
	for (const char *term = selector; *term; term += strcspn(term, ","), term += *term == ',') {
		const char *label, *value;
		char key[318];
		int len = 0;

		if (sscanf(term, "%317[^=!, ]=%n", key, &len) != 1 || !len)
			continue;
		value = term + len + (term[len] == '=');
		label = find_label(maker, is_group, key);
		if (label ? strlen(label) != strcspn(value, ",") || strncmp(label, value, strlen(label)) != 0
			  : !(is_group && guesses))
			return false;
	}
	return true;
}

/* ---- how many, and does it make any? ---- */

/* False: it does not say. */
static bool add_replicas(struct td_makers *makers, const json_t *maker)
{
	int64_t replicas = 1; /* the default */

	if (td_json_at(maker, "spec.replicas") && !td_json_int(maker, "spec.replicas", &replicas))
		return false;
	if (replicas < 0 || replicas > INT32_MAX)
		return false;
	makers->wanted = replicas + (makers->wanted > 0 ? makers->wanted : 0);
	return true;
}

static void look_at_cluster(struct td_makers *makers, const json_t *cluster)
{
	const char *name = td_json_text(cluster, "metadata.name");
	bool is_paused = json_is_true(td_json_at(cluster, "spec.paused"));

	if (is_paused || json_is_true(td_json_at(cluster, "spec.suspendAction.suspendCompute")))
		(void)snprintf(makers->stopped, sizeof(makers->stopped),
			       "TiDB Operator creates no new pods while the Cluster %s is %s. To resume it: kubectl patch "
			       "clusters.core.pingcap.com %s --type=merge -p '{\"spec\":{%s}}'",
			       name, is_paused ? "paused" : "suspended", name,
			       is_paused ? "\"paused\":false" : "\"suspendAction\":null");
}

/* An operator would take back what is changed below it. */
static void say_how_to_scale(struct td_makers *makers, int kind, const json_t *maker)
{
	const json_t *cluster = td_json_find(td_json_at(maker, "metadata.ownerReferences"), "kind", "TidbCluster");

	if (cluster)
		td_text_format(makers->scale, sizeof(makers->scale),
			       "kubectl patch tidbcluster %s --type=merge -p '{\"spec\":{\"ticdc\":{\"replicas\":2}}}'",
			       td_json_text_or(cluster, "name", "NAME"));
	else
		td_text_format(makers->scale, sizeof(makers->scale),
			       "kubectl patch %s %s --type=merge -p '{\"spec\":{\"replicas\":2}}'",
			       td_maker_resources[kind].plural, td_json_text_or(maker, "metadata.name", "NAME"));
}

static void read_selected(struct td_makers *ret, json_t *const lists[TD_MAKER_KIND_COUNT], const char *pod_selector,
			  const char *container, bool guesses)
{
	bool is_known = true;

	*ret = (struct td_makers){.wanted = -1};
	for (int kind = TD_MAKER_STATEFULSETS; kind <= TD_MAKER_GROUPS; kind++) {
		bool is_group = kind == TD_MAKER_GROUPS;
		const json_t *maker, *cluster;
		size_t i;

		json_array_foreach (td_json_at(lists[kind], "items"), i, maker) {
			const char *name = is_group ? td_json_text(maker, "spec.cluster.name") : NULL;

			/* Others may have the labels, too: an exporter beside TiCDC, for example. */
			if (!is_selected(pod_selector, maker, is_group, guesses) ||
			    (!is_group && !td_json_named(td_json_at(maker, "spec.template.spec.containers"), container)))
				continue;
			is_known = add_replicas(ret, maker) && is_known;
			if (ret->wanted == 1 && !ret->scale[0])
				say_how_to_scale(ret, kind, maker);
			cluster = find_item(lists[TD_MAKER_CLUSTERS], name);
			if (cluster && !ret->stopped[0])
				look_at_cluster(ret, cluster);
		}
	}
	if (!is_known)
		ret->wanted = -1;
}

void td_makers_read(struct td_makers *ret, json_t *const lists[TD_MAKER_KIND_COUNT], const char *pod_selector,
		    const char *container)
{
	read_selected(ret, lists, pod_selector, container, false);
	if (ret->wanted < 0)
		read_selected(ret, lists, pod_selector, container, true);
}

/* ---- the template ---- */

/* While an update is held back (partition), pods with lower numbers come back as they were. */
static bool is_below_partition(const json_t *statefulset, const char *pod_name)
{
	const char *current = td_json_text(statefulset, "status.currentRevision"), *dash = strrchr(pod_name, '-');
	const char *update = td_json_text(statefulset, "status.updateRevision");
	int64_t number, start = 0, partition = 0;

	(void)td_json_int(statefulset, "spec.ordinals.start", &start);
	(void)td_json_int(statefulset, "spec.updateStrategy.rollingUpdate.partition", &partition);
	return current && update && strcmp(current, update) != 0 && dash &&
	       td_text_to_int64(dash + 1, 0, INT32_MAX, &number) && number - start < partition;
}

const json_t *td_makers_template(json_t *const lists[TD_MAKER_KIND_COUNT], const json_t *pod)
{
	const json_t *owner = json_array_get(td_json_at(pod, "metadata.ownerReferences"), 0), *maker;
	const char *pod_name = td_json_text(pod, "metadata.name"), *api = td_json_text(owner, "apiVersion");
	const char *kind = td_json_text(owner, "kind"), *name = td_json_text(owner, "name");

	/* Others have a StatefulSet of their own: apps.pingcap.com, apps.kruise.io. */
	if (!pod_name || !api || !kind || !name || strncmp(api, "apps/", 5) != 0)
		return NULL;
	if (strcmp(kind, "StatefulSet") == 0) {
		maker = find_item(lists[TD_MAKER_STATEFULSETS], name);
		return is_below_partition(maker, pod_name) ? NULL : td_json_at(maker, "spec.template");
	}
	if (strcmp(kind, "ReplicaSet") == 0 && strrchr(name, '-')) { /* its name is the Deployment's and a hash */
		char deployment[254];

		td_text_format(deployment, sizeof(deployment), "%.*s", (int)(strrchr(name, '-') - name), name);
		maker = find_item(lists[TD_MAKER_DEPLOYMENTS], deployment);
		return json_is_true(td_json_at(maker, "spec.paused")) ? NULL : td_json_at(maker, "spec.template");
	}
	return NULL;
}
