/* The workloads that create TiCDC pods: how many pods they want, and which pod they would create
 * next. Lists are read item by item, and only TiCDC's workloads are kept, so the controller's
 * memory does not grow with the other workloads of the namespace. Pure. */
#ifndef TD_CONTROLLER_WORKLOADS_H
#define TD_CONTROLLER_WORKLOADS_H

#include "controller/pod_info.h"

/* TiDB Operator v1 creates a StatefulSet. v2 creates the pods of a TiCDCGroup itself. */
enum td_workload_kind {
	TD_WORKLOAD_STATEFULSETS,
	TD_WORKLOAD_DEPLOYMENTS,
	TD_WORKLOAD_GROUPS,
	TD_WORKLOAD_KIND_COUNT
};

extern const struct td_kube_resource td_workload_resources[TD_WORKLOAD_KIND_COUNT];

/* The Clusters of TiDB Operator v2. The controller may get them by name, but not list them. */
extern const struct td_kube_resource td_operator_clusters;

/* A workload is TiCDC's if its pods match the selector and have the container. */
struct td_workload_filter {
	/* "key=value,key=value". Terms of other forms match every pod. */
	const char *selector;
	const char *container;
};

/* Starts zeroed, and owns its members. */
struct td_workload_cache {
	/* Arrays that td_workloads_keep() has filled. NULL: the kind could not be listed. */
	json_t *lists[TD_WORKLOAD_KIND_COUNT];
	/* The Cluster that td_workloads_cluster_name() names. NULL: none was read. */
	json_t *cluster;
};
void td_workload_cache_done(struct td_workload_cache *cache);

/* Appends TiCDC's workloads from one page of a LIST response to the array kept. It also keeps the
 * first workload that has only the container, because its labels may be the right selector. */
void td_workloads_keep(json_t *kept, enum td_workload_kind kind, const json_t *page,
		       const struct td_workload_filter *filter);

/* The Cluster that the pod belongs to; if pod is NULL, that of the TiCDCGroup. NULL: none. */
const char *td_workloads_cluster_name(const struct td_workload_cache *cache,
				      const struct td_workload_filter *filter, const json_t *pod);

struct td_workloads {
	/* How many pods there should be. -1: not known. */
	int64_t replicas;
	/* The longest minReadySeconds. */
	int64_t min_ready_s;
	/* True if a TiCDCGroup is among them: its pods are only created while the operator runs. */
	bool needs_operator;
	/* The first workload that wants pods, borrowed from the cache. NULL: none. */
	const json_t *first;
	enum td_workload_kind first_kind;
};
void td_workloads_summarize(struct td_workloads *ret, const struct td_workload_cache *cache,
			    const struct td_workload_filter *filter);

/* The matchLabels of a workload whose pods have TiCDC's container. NULL: there is none. */
json_t *td_workloads_suggest_labels(const struct td_workload_cache *cache, const char *container);

/* An approximate pod template for a TiCDCGroup: TiCDC's container, and the group's overlay. NULL:
 * the selector has a label whose value only the operator knows. */
json_t *td_workloads_group_template_new(const json_t *group, const char *selector);

/* Returns the workload whose current pod template this pod's replacement would get, borrowed from
 * the cache. Returns NULL if the owner is unknown, is paused, or keeps the pod below a partition.
 * Then the pod itself is the best model of its replacement. */
const json_t *td_workloads_owner(const struct td_workload_cache *cache, const json_t *pod);

#endif
