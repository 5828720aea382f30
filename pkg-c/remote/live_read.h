/* Reads a pod and its DrainRequest directly from the API server, to confirm that the pod's sidecar
 * has failed. The informer caches are not enough, because a watch can silently be minutes behind.
 *
 * If another pod has already taken over the drain, that pod is read too. */
#ifndef TD_REMOTE_LIVE_READ_H
#define TD_REMOTE_LIVE_READ_H

#include "api/context.h"

struct td_live_read;

/* The objects that were read. `pod` is the pod to drain, and `request` is its DrainRequest.
 * `helper` is a second pod that has already taken over the drain. A member is NULL if its object
 * does not exist. Access them with td_pod_of() and td_drainrequest_of(). */
struct td_live_objects {
	struct td_kube_object *pod, *request, *helper;
};

/* Receives the objects that were read from the API server. `objects` is valid only during the call,
 * and is NULL if a GET has failed. Do not call td_live_read_cancel() here: the read frees
 * itself. */
typedef void (*td_live_read_fn)(const struct td_live_objects *objects, void *userdata);

struct td_live_read *td_live_read_start(const struct td_context *context, const char *pod,
					const char *request, td_live_read_fn done, void *userdata);

/* Cancels the read, without a callback. Accepts NULL, and returns NULL. */
struct td_live_read *td_live_read_cancel(struct td_live_read *read);

#endif
