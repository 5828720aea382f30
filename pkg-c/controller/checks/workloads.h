/* The workloads that create TiCDC pods: how many pods they want, and which pod they would create
 * next. Lists are read item by item, and only TiCDC's workloads are kept, so the controller's
 * memory does not grow with the other workloads of the namespace. This module does no I/O. */
#ifndef TD_CONTROLLER_WORKLOADS_H
#define TD_CONTROLLER_WORKLOADS_H

#include "controller/objects/pod_info.h"

/* TiDB Operator v1 creates a StatefulSet. v2 creates the pods of a TiCDCGroup itself. */
enum td_workload_kind {
	TD_WORKLOAD_STATEFULSETS,
	TD_WORKLOAD_DEPLOYMENTS,
	TD_WORKLOAD_GROUPS,
	TD_WORKLOAD_KIND_COUNT
};

extern const struct td_kube_resource td_workload_resources[TD_WORKLOAD_KIND_COUNT];

/* The Cluster resource of TiDB Operator v2. The controller's RBAC role allows get on it, but not
 * list. */
extern const struct td_kube_resource td_operator_clusters;

/* Identifies TiCDC's workloads: their pods match `selector` and have a container named
 * `container`. */
struct td_workload_filter {
	/* A label selector such as "a=b,c=d". Terms of any other form are ignored. */
	const char *selector;
	const char *container;
};

/* The workloads that were read from the API server. The struct starts zeroed. */
struct td_workload_cache {
	/* The listed workloads, as one JSON array for each kind. An entry is NULL if that kind
	 * could not be listed. */
	json_t *lists[TD_WORKLOAD_KIND_COUNT];
	/* The Cluster (TiDB Operator v2) that the TiCDC pods belong to, or NULL if none was
	 * read. */
	json_t *cluster;
};

/* Filters one page of a LIST of workloads, and appends the matches to the array `kept`.
 *
 * The first workload that has TiCDC's container is kept even if it does not match. If podSelector
 * matches nothing, the status can then suggest that workload's labels. */
void td_workloads_keep(json_t *kept, enum td_workload_kind kind, const json_t *page,
		       const struct td_workload_filter *filter);

/* Returns the name of the pod's Cluster resource (TiDB Operator v2), or NULL if it has none. If
 * `pod` is NULL, the name is read from the TiCDCGroup. */
const char *td_workloads_cluster_name(const struct td_workload_cache *cache,
				      const struct td_workload_filter *filter, const json_t *pod);

struct td_workloads {
	/* How many pods there should be. -1: not known. */
	int64_t replicas;
	/* The longest minReadySeconds of the workloads. */
	int64_t min_ready_s;
	/* True if one of the workloads is a TiCDCGroup. Its pods are created only while TiDB
	 * Operator runs. */
	bool needs_operator;
	/* The first workload whose replica count is not 0, borrowed from the cache, or NULL if
	 * there is none. A workload whose pods opt out of the sidecar is the last choice. */
	const json_t *first;
	enum td_workload_kind first_kind;
};
void td_workloads_summarize(struct td_workloads *ret, const struct td_workload_cache *cache,
			    const struct td_workload_filter *filter);

/* True if td_pod_would_lose_hook() holds for the pods of any selected workload. */
bool td_workloads_would_lose_hook(const struct td_workload_cache *cache,
				  const struct td_workload_filter *filter);

/* Returns labels to suggest to a user whose selector matches no pod: the matchLabels of a workload
 * that runs TiCDC's container. Returns NULL if there is no such workload. */
json_t *td_workloads_suggest_labels(const struct td_workload_cache *cache, const char *container);

/* Builds an approximation of the pod template that TiDB Operator uses for a TiCDCGroup. Returns
 * NULL if `selector` does not match the predicted pod labels, or needs a label that cannot be
 * predicted. */
json_t *td_workloads_group_template_new(const json_t *group, const char *selector);

/* Returns the workload whose current pod template would be used to recreate the pod. The result is
 * borrowed from the cache.
 *
 * Returns NULL if the owner is unknown. Also returns NULL where an older template might be used:
 * for a paused Deployment, and for a StatefulSet's pods below its partition. */
const json_t *td_workloads_owner(const struct td_workload_cache *cache, const json_t *pod);

#endif
