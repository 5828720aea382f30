/* What makes TiCDC pods, read off the API server's lists: how many pods there should be, and whether a pod that goes gets a successor. Pure. */
#ifndef TD_CONTROLLER_WORKLOADS_H
#define TD_CONTROLLER_WORKLOADS_H

#include "kube/client.h"

#include <jansson.h>
#include <stdint.h>

/* TiDB Operator v1 makes a StatefulSet, and v2 pods without one: by its TiCDCGroups, as long as their Cluster is not paused. */
enum td_maker_kind { TD_MAKER_STATEFULSETS, TD_MAKER_DEPLOYMENTS, TD_MAKER_GROUPS, TD_MAKER_CLUSTERS, TD_MAKER_KIND_COUNT };

extern const struct td_kube_resource td_maker_resources[TD_MAKER_KIND_COUNT];

struct td_makers {
	int64_t wanted;	   /* how many pods there should be; -1: not known */
	char stopped[256]; /* why no new pod would be made, and the command that ends it; "": one would */
	char scale[400];   /* the command that makes it two pods; "": not known */
};

/* lists: the answers to LIST in the pods' namespace; NULL: could not be read. A maker counts when its pods would have TiCDC's container and the labels of
 * pod_selector ("key=value,key=value"; other terms fit any pod). */
void td_makers_read(struct td_makers *ret, json_t *const lists[TD_MAKER_KIND_COUNT], const char *pod_selector,
		    const char *container);

/* The template {metadata, spec} that the successor of this pod would be made from, borrowed from the lists. NULL: none that is known; then the pod
 * itself is the best guess. */
const json_t *td_makers_template(json_t *const lists[TD_MAKER_KIND_COUNT], const json_t *pod);

#endif
