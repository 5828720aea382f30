/* Tells a sidecar whether the controller of its Helm release runs. The cache of the pods has only
 * TiCDC's, so this takes a request. */
#ifndef TD_SIDECAR_CONTROLLER_PODS_H
#define TD_SIDECAR_CONTROLLER_PODS_H

#include "api/context.h"

/* Lists the pods of all controllers in the namespace. */
struct td_kube_call *td_controller_pods_list(const struct td_context *context, td_kube_done_fn done,
					     void *userdata);

/* True if that list has a controller of this release that is Ready, and is not terminating. `list`
 * is NULL if the request has failed. */
bool td_controller_pods_serve(const json_t *list, const char *release);

#endif
