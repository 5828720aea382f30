/* Reads the objects that decide about a remote drain from the API server, bypassing the caches: the
 * pod, its DrainRequest, and the pod of the daemon that the DrainRequest names as its helper. A
 * watch can be minutes behind without any sign of it. */
#ifndef TD_DAEMON_LIVE_READ_H
#define TD_DAEMON_LIVE_READ_H

#include "api/context.h"

struct td_live_read;

/* The objects that were read. A member is NULL if its object does not exist. The values of pod and
 * helper are a struct td_pod, and the value of request is a struct td_drainrequest. */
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
