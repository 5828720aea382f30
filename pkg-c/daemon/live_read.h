/* Reads the objects that decide about a remote drain from the API server, bypassing the caches: the
 * pod, its DrainRequest, and the pod of the daemon that the DrainRequest names as its helper. A
 * watch can be minutes behind without any sign of it. */
#ifndef TD_DAEMON_LIVE_READ_H
#define TD_DAEMON_LIVE_READ_H

#include "api/context.h"

struct td_live_read;

/* An object that does not exist is NULL. The pods hold a struct td_pod, the request a struct
 * td_drainrequest. */
struct td_live_objects {
	struct td_kube_object *pod, *request, *helper;
};

/* objects is borrowed for the call. It is NULL if a read has failed. The handle is gone by then. */
typedef void (*td_live_read_fn)(const struct td_live_objects *objects, void *userdata);

struct td_live_read *td_live_read_start(const struct td_context *context, const char *pod,
					const char *request, td_live_read_fn done, void *userdata);

/* Cancels the read, without a callback. Accepts NULL, and returns NULL. */
struct td_live_read *td_live_read_cancel(struct td_live_read *read);

#endif
