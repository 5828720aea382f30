/* The controller's caches, filled once by a scripted API server. The lists are JSON items with ' for ". */
#ifndef CONTROLLER_CACHES_H
#define CONTROLLER_CACHES_H

#include "kube_peer.h"

#include "api/context.h"
#include "api/drainrequest.h"
#include "controller/objects/sidecartemplate.h"

struct caches {
	struct peer peer;
	const char *pod_items, *drain_items;
	struct td_informer *pods, *drains, *templates;
	struct td_context context;
};

static inline void caches_on_request(struct peer *peer, const struct peer_request *request)
{
	const struct caches *caches = peer->test;
	const char *items = strstr(request->uri, "/pods?") ? caches->pod_items : NULL;
	char *text;

	if (strstr(request->uri, "/drainrequests?"))
		items = caches->drain_items;
	text = strdup(items ? items : "");
	for (char *quote = text; (quote = strchr(quote, '\''));)
		*quote = '"';
	peer_reply_list(peer, request, text);
	free(text);
}

static inline void caches_on_change(void *userdata)
{
	(void)userdata;
}

static inline void caches_on_failure(const struct td_error *err, void *userdata)
{
	(void)userdata;
	fail_msg("%s", err->text);
}

static inline struct td_informer *caches_watch(struct caches *caches, const struct td_kube_resource *resource, size_t size,
					       void (*transform)(const json_t *object, void *value))
{
	const struct td_informer_options options = {.resource = resource,
						    .namespace_ = "ns",
						    .value_size = size,
						    .transform = transform,
						    .changed = caches_on_change,
						    .failed = caches_on_failure};

	return td_informer_new(caches->peer.loop, caches->peer.client, &options);
}

static inline void caches_start(struct caches *caches)
{
	static const struct td_config config = {.pod_name = (char *)"controller"};

	peer_start(&caches->peer, caches_on_request, caches);
	caches->pods = caches_watch(caches, &td_pods, sizeof(struct td_pod_info), td_pod_info_from_json);
	caches->drains = caches_watch(caches, &td_drainrequests, sizeof(struct td_drainrequest), td_drainrequest_from_json);
	caches->templates =
		caches_watch(caches, &td_sidecartemplates, sizeof(struct td_sidecartemplate), td_sidecartemplate_from_json);
	caches->context = (struct td_context){.config = &config,
					      .loop = caches->peer.loop,
					      .kube = caches->peer.client,
					      .namespace_ = "ns",
					      .pod_name = "controller",
					      .pod_uid = "u",
					      .pods = caches->pods,
					      .drains = caches->drains};
	peer_run_for(&caches->peer, 100);
	assert_non_null(td_informer_at(caches->pods, 0));
}

static inline void caches_stop(struct caches *caches)
{
	td_informer_free(caches->pods);
	td_informer_free(caches->drains);
	td_informer_free(caches->templates);
	peer_stop(&caches->peer);
}

#endif
