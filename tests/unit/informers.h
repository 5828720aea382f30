/* The informers of a daemon, for the tests of code that takes a struct td_context. */
#ifndef INFORMERS_H
#define INFORMERS_H

#include "base_test.h"

#include "api/context.h"
#include "api/drainrequest.h"
#include "api/pod.h"

struct informers {
	struct td_informer *pods, *drains;
};

static inline void informer_ignore_change(void *userdata)
{
	(void)userdata;
}

static inline void informer_ignore_failure(const struct td_error *err, void *userdata)
{
	(void)err;
	(void)userdata;
}

static inline void informer_fail_test(const struct td_error *err, void *userdata)
{
	(void)userdata;
	fail_msg("%s", err->text);
}

/* Starts an informer in the context's namespace. Unless the options have handlers, a change is ignored, and a failure
 * fails the test. */
static inline struct td_informer *informer_start(const struct td_context *context, struct td_informer_options options)
{
	options.namespace_ = context->namespace_;
	if (!options.changed)
		options.changed = informer_ignore_change;
	if (!options.failed)
		options.failed = informer_fail_test;
	return td_informer_new(context->loop, context->kube, &options);
}

/* Gives the context its caches of pods and DrainRequests. The handlers of the options serve both. A pod is cached as a
 * struct td_pod, unless the options have another transform and value_size. */
static inline void informers_start(struct informers *informers, struct td_context *context,
				   struct td_informer_options options)
{
	options.resource = &td_pods;
	if (!options.transform) {
		options.value_size = sizeof(struct td_pod);
		options.transform = td_pod_from_json;
	}
	context->pods = informers->pods = informer_start(context, options);

	options.resource = &td_drainrequests;
	options.value_size = sizeof(struct td_drainrequest);
	options.transform = td_drainrequest_from_json;
	context->drains = informers->drains = informer_start(context, options);
}

static inline void informers_stop(struct informers *informers)
{
	KEEP_UNTIL_EXIT(informers->pods);
	KEEP_UNTIL_EXIT(informers->drains);
}

#endif
