/* Implements clients.h. */
#include "api/clients.h"

#include "api/drainrequest.h"

struct td_ticdc_options td_ticdc_options_of(const struct td_config *config,
					    struct td_login_pause *pause)
{
	return (struct td_ticdc_options){
		.tls = {td_null_if_empty(config->ticdc_ca), td_null_if_empty(config->ticdc_cert),
			td_null_if_empty(config->ticdc_key)},
		.user = td_null_if_empty(config->ticdc_user),
		.user_file = td_null_if_empty(config->ticdc_user_file),
		.password_file = td_null_if_empty(config->ticdc_password_file),
		.pause = pause};
}

void td_context_start_caches(struct td_context *context, struct td_informer_options options)
{
	options.namespace_ = context->namespace_;
	options.resource = &td_pods;
	options.label_selector = context->config->pod_selector;
	context->pods = td_informer_new(context->loop, context->kube, &options);

	options.resource = &td_drainrequests;
	options.label_selector = NULL;
	options.value_size = sizeof(struct td_drainrequest);
	options.transform = td_drainrequest_from_json;
	context->drains = td_informer_new(context->loop, context->kube, &options);
}
