/* The controller updates the TiCDC pods to match the Helm release's SidecarTemplate. It reports the
 * progress, and anything that blocks it, in the template's status. Its command-line flag and its
 * Deployment are named "preflight".
 *
 * A pod is drained by a DrainRequest and then evicted, so that PodDisruptionBudgets are respected.
 * Its owner creates a new pod, and the API server adds the sidecar. If only the sidecar's image
 * differs, the image is changed in the running pod.
 *
 * The controller may exit at any moment, and two controllers may run at once. So all state that
 * must survive is stored in Kubernetes objects. */
#ifndef TD_CONTROLLER_CONTROLLER_H
#define TD_CONTROLLER_CONTROLLER_H

#include "api/context.h"

struct td_controller;

/* Creates the controller. All arguments are borrowed. The context's pod informer must store a
 * struct td_pod_info for each pod.
 *
 * `made_with` identifies the only sidecar version that this controller rolls out, and begins with
 * the SidecarTemplate's name. That sidecar has the controller's own image, so a running controller
 * proves that the image can start.
 *
 * `token_file` is the path of the sidecars' ServiceAccount token, or "" if it is not mounted. The
 * controller tests whether the API server accepts that token. */
struct td_controller *td_controller_new(const struct td_context *context, const char *made_with,
					const char *token_file);

/* Queues a reconcile. Call it when a pod or a DrainRequest has changed. */
void td_controller_enqueue(struct td_controller *controller);

/* True if a TiCDC pod that is created now would wrongly get no sidecar, or if the controller can no
 * longer tell. */
bool td_controller_protection_lost(const struct td_controller *controller);

/* Returns the name of a pod that was created without the sidecar that the SidecarTemplate asked
 * for, or NULL if index is past the last such pod. */
const char *td_controller_lost_sidecar(const struct td_controller *controller, size_t index);

/* True before the controller has written its first status, and while it cannot keep that status
 * true. `into` then says why. So a Ready controller pod is the witness of a good status: Helm and
 * Flux wait for it, and the kubectl plugin believes no status without it. */
bool td_controller_is_not_ready(const struct td_controller *controller, char *into, size_t size);

#endif
