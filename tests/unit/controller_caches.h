/* The controller's caches, filled once by a scripted API server. The lists are JSON items with ' for ". */
#ifndef CONTROLLER_CACHES_H
#define CONTROLLER_CACHES_H

#include "informers.h"
#include "kube_peer.h"

#include "base/memory.h"
#include "controller/objects/sidecartemplate.h"

struct caches {
	struct peer peer;
	const char *pod_items, *drain_items, *template_items;
	struct informers informers;
	struct td_informer *templates;
	struct td_context context;
	size_t events;
	json_t *last_event;
};

static inline void caches_on_request(struct peer *peer, const struct peer_request *request)
{
	struct caches *caches = peer->test;
	const char *items = strstr(request->uri, "/pods?") ? caches->pod_items : NULL;
	char *text;

	if (strstr(request->uri, "/events")) {
		caches->events++;
		json_decref(caches->last_event);
		caches->last_event = json_loads(request->body, 0, NULL);
		peer_reply(request, 201, "{}");
		return;
	}
	if (strstr(request->uri, "/drainrequests?"))
		items = caches->drain_items;
	if (strstr(request->uri, "/sidecartemplates?"))
		items = caches->template_items;
	text = td_strdup(items ? items : "");
	for (char *quote = text; (quote = strchr(quote, '\''));)
		*quote = '"';
	peer_reply_list(peer, request, text);
	free(text);
}

static inline void caches_start(struct caches *caches)
{
	static const struct td_config config = {.pod_name = (char *)"controller", .ticdc_ca = (char *)""};
	const struct td_informer_options pods = {.value_size = sizeof(struct td_pod_info),
						 .transform = td_pod_info_from_json};
	const struct td_informer_options templates = {.resource = &td_sidecartemplates,
						      .value_size = sizeof(struct td_sidecartemplate),
						      .transform = td_sidecartemplate_from_json};

	peer_start(&caches->peer, caches_on_request, caches);
	caches->context = (struct td_context){.config = &config,
					      .loop = caches->peer.loop,
					      .kube = caches->peer.client,
					      .events = peer_event_sender(&caches->peer),
					      .namespace_ = "ns",
					      .pod_name = "controller",
					      .pod_uid = "u"};
	informers_start(&caches->informers, &caches->context, pods);
	caches->templates = informer_start(&caches->context, templates);
	peer_run_for(&caches->peer, 100);
	assert_non_null(td_informer_at(caches->context.pods, 0));
}

static inline void caches_stop(struct caches *caches)
{
	informers_stop(&caches->informers);
	KEEP_UNTIL_EXIT(caches->templates);
	json_decref(caches->last_event);
	peer_stop(&caches->peer);
}

#endif
