/* What all parts of the daemon are given, once. All of it is borrowed, and outlives them. */
#ifndef TD_API_CONTEXT_H
#define TD_API_CONTEXT_H

#include "kube/informer.h"
#include "settings/config.h"
#include "ticdc/client.h"

struct td_context {
	const struct td_config *config;
	struct td_loop *loop;
	struct td_kube_client *kube;
	struct td_ticdc_client *ticdc;
	const struct td_informer *pods,
		*drains; /* of struct td_pod, and of struct td_drainrequest */
	const char *namespace_;
	/* Which pod it is about, and TiCDC's process in it: mine, or those of a pod that I help. */
	const char *pod_name, *pod_uid;
	struct td_ticdc_endpoint process;
	bool is_remote;
};

/* An Event of that pod, for `kubectl describe`. Written once: nobody decides by an Event. type:
 * "Normal" or "Warning"; reason: CamelCase. */
void td_event_record(const struct td_context *context, const char *type, const char *reason,
		     const char *message);

/* The same of another object in this namespace. */
struct td_object_reference {
	const char *api_version, *kind, *name, *uid;
};
void td_event_record_for(const struct td_context *context,
			 const struct td_object_reference *subject, const char *type,
			 const char *reason, const char *message);

extern const struct td_kube_resource td_events;

/* Returns the body of such an Event, with a random name, for a caller that sends it itself. */
json_t *td_event_new(const struct td_context *context, const struct td_object_reference *subject,
		     const char *type, const char *reason, const char *message);

/* Records a Warning that several daemons may notice. The Event's name follows from the subject's
 * uid and the reason, so the API server keeps the first and rejects the rest. */
void td_event_warn_once(const struct td_context *context, const struct td_object_reference *subject,
			const char *reason, const char *message);

#endif
