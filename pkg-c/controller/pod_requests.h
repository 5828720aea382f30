/* The pod that would follow another one: as a question to the API server. And a new image for a pod that stays. */
#ifndef TD_CONTROLLER_POD_REQUESTS_H
#define TD_CONTROLLER_POD_REQUESTS_H

#include "controller/sidecartemplate.h"

/* The new pod as its owner makes it, before the API server adds anything: from the owner's pod template where that is known, else from the old pod
 * (template NULL). container: TiCDC's. */
json_t *td_successor_new(const json_t *pod, const json_t *pod_template, const char *container);

/* A request to evict the pod of this name, if it still has this uid. */
json_t *td_successor_new_eviction(const char *name, const char *uid);

/* What gives a running sidecar the template's image, as a strategic merge patch for the very pod: that container alone restarts. is_alike: the pod has all
 * of the template's text, though its mark does not say so. */
json_t *td_successor_new_image(const struct td_template *template, const struct td_kube_object *pod, bool is_alike);

#endif
