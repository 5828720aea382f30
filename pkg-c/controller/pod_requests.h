/* The bodies of the controller's requests about pods: the dry run of a replacement, an eviction,
 * and a new image for a running sidecar. This module does no I/O. */
#ifndef TD_CONTROLLER_POD_REQUESTS_H
#define TD_CONTROLLER_POD_REQUESTS_H

#include "controller/sidecartemplate.h"
#include "controller/workloads.h"

/* By default the webhook is called only for pods with this label. The value `pods` of the webhook's
 * chart can name other labels. */
#define TD_DEFAULT_LABEL_KEY "app.kubernetes.io/component"
#define TD_DEFAULT_LABEL_VALUE "ticdc"

/* Builds the pod that the owner would create to replace `pod`, as it is before admission. It is
 * built from the owner's pod template if that is known, and otherwise from `pod` itself. If `pod`
 * is NULL, builds a pod of the first TiCDC workload, or returns NULL if that is not possible. */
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

/* Builds an Eviction that succeeds only if the pod of this name still has this uid. */
json_t *td_eviction_new(const char *name, const char *uid);

/* A strategic merge patch that gives this very pod's sidecar the template's image. Only that
 * container restarts. */
json_t *td_image_patch_new(const struct td_sidecartemplate *template,
			   const struct td_kube_object *pod);

#endif
