/* The clients, caches and configuration that the modules of a running ticdc-drain share, and
 * functions that record Kubernetes Events. All pointers in a context are borrowed, and outlive the
 * modules that use it. */
#ifndef TD_API_CONTEXT_H
#define TD_API_CONTEXT_H

#include "api/event_sender.h"
#include "kube/informer.h"
#include "settings/config.h"
#include "ticdc/client.h"

struct td_context {
	const struct td_config *config;
	struct td_loop *loop;
	struct td_http_client *http;
	struct td_kube_client *kube;
	struct td_event_sender *events;
	struct td_ticdc_client *ticdc;
	/* All reads of TiCDC's captures, changefeeds and metrics go through it (view/view.h). */
	struct td_view *view;
	/* The caches. Their values are struct td_pod and struct td_drainrequest. */
	struct td_informer *pods, *drains;
	const char *namespace_;
	/* The pod to drain, and its TiCDC process. That is this program's own pod, unless is_remote
	 * is true. */
	const char *pod_name, *pod_uid;
	struct td_ticdc_endpoint process;
	bool is_remote;
};

/* Records an Event for the context's pod. type is "Normal" or "Warning", and reason is in
 * CamelCase. */
void td_event_record(const struct td_context *context, const char *type, const char *reason,
		     const char *message);

/* The object that an Event is about. It is in this program's own namespace. */
struct td_object_reference {
	const char *api_version, *kind, *name, *uid;
};
void td_event_record_for(const struct td_context *context,
			 const struct td_object_reference *subject, const char *type,
			 const char *reason, const char *message);

/* Records a Warning Event only once, even if several pods try to. The Event's name is derived from
 * the object's uid and the reason, so the API server stores the first Event and rejects the
 * duplicates. */
void td_event_warn_once(const struct td_context *context, const struct td_object_reference *subject,
			const char *reason, const char *message);

/* Like td_event_warn_once(), but once for each capture that runs in the pod. */
void td_event_warn_once_for_capture(const struct td_context *context,
				    const struct td_object_reference *pod, const char *capture,
				    const char *reason, const char *message);

/* Like td_event_warn_once(), for an Event that no other may displace or delay. */
void td_event_warn_urgently(const struct td_context *context,
			    const struct td_object_reference *subject, const char *reason,
			    const char *message);

#endif
