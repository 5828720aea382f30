/* The bodies of the controller's requests about pods: the dry run of a replacement, an eviction,
 * and a new image for a running sidecar. Pure. */
#ifndef TD_CONTROLLER_POD_REQUESTS_H
#define TD_CONTROLLER_POD_REQUESTS_H

#include "controller/sidecartemplate.h"
#include "controller/workloads.h"

/* The label by which the webhook's chart selects pods, unless its value `pods` names others. */
#define TD_DEFAULT_LABEL_KEY "app.kubernetes.io/component"
#define TD_DEFAULT_LABEL_VALUE "ticdc"

/* The pod that would replace this pod, before admission. It is made from the owner's pod template
 * where that is known, else from the pod itself. If pod is NULL, it is a pod of the first workload;
 * the result is NULL if no such pod can be guessed. */
json_t *td_replacement_pod_new(const json_t *pod, const struct td_workload_cache *cache,
			       const struct td_workload_filter *filter);

/* A "control", as in an experiment, is a second dry run whose pod differs from the first in one
 * respect. It shows whether that difference causes the result. */
enum td_control {
	TD_CONTROL_NONE,
	/* The pod opts out of the sidecar. This shows whether the API server rejects the
	 * sidecar. */
	TD_CONTROL_OPTED_OUT,
	/* The pod has the default label. This shows whether the webhook's selector misses the
	 * pod. */
	TD_CONTROL_DEFAULT_LABEL,
};
json_t *td_control_pod_new(const json_t *replacement, enum td_control control);

/* Evicts the pod of this name only if it still has this uid. */
json_t *td_eviction_new(const char *name, const char *uid);

/* A strategic merge patch that gives this very pod's sidecar the template's image. Only that
 * container restarts. */
json_t *td_image_patch_new(const struct td_sidecartemplate *template,
			   const struct td_kube_object *pod);

#endif
