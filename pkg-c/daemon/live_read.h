/* Before a daemon takes over the drain of another pod, it reads the facts directly from the API
 * server. The informer caches are not enough, because a watch can be minutes behind without any
 * sign of it. This module reads the pod, its DrainRequest, and the pod of any daemon that is
 * already draining it. */
#ifndef TD_DAEMON_LIVE_READ_H
#define TD_DAEMON_LIVE_READ_H

#include "api/context.h"

struct td_live_read;

/* The objects that were read: the pod to drain, its DrainRequest, and the pod of the daemon that is
 * already draining it (helper). A member is NULL if its object does not exist. Access them with
 * td_pod_of() and td_drainrequest_of(). */
struct td_live_objects {
	struct td_kube_object *pod, *request, *helper;
};

/* The callback of a live read. objects is valid only during the call, and is NULL if a GET has
 * failed. The struct td_live_read frees itself afterwards, so the callback must not cancel it. */
typedef void (*td_live_read_fn)(const struct td_live_objects *objects, void *userdata);

struct td_live_read *td_live_read_start(const struct td_context *context, const char *pod,
					const char *request, td_live_read_fn done, void *userdata);

/* Cancels the read, without a callback. Accepts NULL, and returns NULL. */
struct td_live_read *td_live_read_cancel(struct td_live_read *read);

#endif
