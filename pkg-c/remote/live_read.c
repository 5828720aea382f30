/* Reads a pod and its DrainRequest from the API server, one GET after the other. The pod is read
 * last, so that its IP is as fresh as possible when the drain connects to it. */
#include "remote/live_read.h"

#include "api/drainrequest.h"
#include "api/pod.h"
#include "base/memory.h"
#include "base/text.h"
#include "messages/message.h"

#include <stdlib.h>

struct td_live_read {
	const struct td_context *context;
	char pod[TD_NAME_MAX];
	struct td_kube_call *call;
	struct td_live_objects objects;
	td_live_read_fn done;
	void *userdata;
};

static void get(struct td_live_read *read, const struct td_kube_resource *resource,
		const char *name, td_kube_done_fn done)
{
	const struct td_kube_request request = {
		.verb = TD_KUBE_GET, .resource = resource, .name = name};

	read->call = td_kube_start(read->context->kube, &request, done, read);
}

static void finish(struct td_live_read *read, bool is_complete)
{
	read->call = NULL;
	read->done(is_complete ? &read->objects : NULL, read->userdata);
	td_live_read_cancel(read);
}

/* Stores the object of a response in *into. Returns true if the response is a valid object or a
 * 404. After a 404, *into stays NULL. */
static bool store(const json_t *json, const struct td_error *err, size_t value_size,
		  void (*project)(const json_t *object, void *value), struct td_kube_object **into)
{
	struct td_error ignored;

	if (err->code != TD_OK)
		return err->http_status == 404;
	*into = td_kube_object_new(json, value_size, &ignored);
	if (*into)
		project(json, (*into)->value);
	return *into != NULL;
}

static void on_pod(json_t *json, const struct td_error *err, void *userdata)
{
	struct td_live_read *read = userdata;

	finish(read, store(json, err, sizeof(struct td_pod), td_pod_from_json, &read->objects.pod));
}

static void on_helper(json_t *json, const struct td_error *err, void *userdata)
{
	struct td_live_read *read = userdata;

	if (store(json, err, sizeof(struct td_pod), td_pod_from_json, &read->objects.helper))
		get(read, &td_pods, read->pod, on_pod);
	else
		finish(read, false);
}

static void on_request(json_t *json, const struct td_error *err, void *userdata)
{
	struct td_live_read *read = userdata;
	const char *helper = td_drainrequest_helper_name(json);

	if (!store(json, err, sizeof(struct td_drainrequest), td_drainrequest_from_json,
		   &read->objects.request))
		finish(read, false);
	else if (td_is_dns_name(helper))
		get(read, &td_pods, helper, on_helper);
	else
		get(read, &td_pods, read->pod, on_pod);
}

struct td_live_read *td_live_read_start(const struct td_context *context, const char *pod,
					const char *request, td_live_read_fn done, void *userdata)
{
	struct td_live_read *read = td_alloc(sizeof(*read));

	read->context = context;
	read->done = done;
	read->userdata = userdata;
	(void)td_strlcpy_utf8(read->pod, sizeof(read->pod), pod);
	get(read, &td_drainrequests, request, on_request);
	return read;
}

struct td_live_read *td_live_read_cancel(struct td_live_read *read)
{
	if (!read)
		return NULL;
	td_kube_cancel(read->call);
	free(read->objects.pod);
	free(read->objects.request);
	free(read->objects.helper);
	free(read);
	return NULL;
}
