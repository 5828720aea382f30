/* Informers of pods and DrainRequests, as the daemon has them, for whoever is tested with a context. */
#ifndef INFORMERS_H
#define INFORMERS_H

#include "api/context.h"
#include "api/drainrequest.h"
#include "api/pod.h"

/* options: the handlers. The caller frees both. */
static inline void follow(struct td_context *context, struct td_informer_options options, struct td_informer **ret_pods,
			  struct td_informer **ret_drains)
{
	options.namespace_ = context->namespace_;
	options.resource = &td_pods;
	options.value_size = sizeof(struct td_pod);
	options.transform = td_pod_from_json;
	context->pods = *ret_pods = td_informer_new(context->loop, context->kube, &options);
	options.resource = &td_drainrequests;
	options.value_size = sizeof(struct td_drainrequest);
	options.transform = td_drainrequest_from_json;
	context->drains = *ret_drains = td_informer_new(context->loop, context->kube, &options);
}

#endif
