/* Implements relay.h. */
#include "view/relay.h"

#include <string.h>

static bool can_forward(const struct td_pod *pod)
{
	return td_pod_may_serve(pod) && pod->ip[0] && !pod->is_down;
}

static bool has_own_ticdc(const struct td_context *context)
{
	return context->is_remote || !context->config->preflight;
}

/* Returns the pod at this position among the others that can forward a request, or NULL. */
static const struct td_kube_object *find_pod(const struct td_context *context, unsigned position)
{
	const struct td_kube_object *pod;

	for (size_t i = 0; (pod = td_informer_at(context->pods, i)); i++) {
		bool is_own = has_own_ticdc(context) && strcmp(pod->name, context->pod_name) == 0;

		if (is_own || !can_forward(td_pod_of(pod)))
			continue;
		if (position == 0)
			return pod;
		position--;
	}
	return NULL;
}

const struct td_ticdc_endpoint *td_relay_pick(struct td_relay *relay,
					      const struct td_context *context)
{
	const struct td_kube_object *pod =
		relay->turns ? find_pod(context, relay->turns - 1) : NULL;

	if (!pod)
		relay->turns = 0;
	if (!pod && !has_own_ticdc(context)) {
		relay->turns = 1;
		pod = find_pod(context, 0);
	}
	(void)td_strlcpy_utf8(relay->pod, sizeof(relay->pod), pod ? pod->name : context->pod_name);
	if (!pod)
		return &context->process;
	relay->endpoint = td_remote_endpoint(context->config, pod, &relay->storage);
	return &relay->endpoint;
}

/* Returns the capture of the last pick if it still serves, and otherwise the next. */
static const char *choose_capture(const struct td_relay *relay, const struct td_strv *captures)
{
	for (size_t i = 0; i < captures->count; i++)
		if (strcmp(captures->at[i], relay->capture) == 0)
			return captures->at[(i + relay->has_capture_failed) % captures->count];
	return captures->count ? captures->at[0] : "";
}

const struct td_ticdc_endpoint *td_relay_pick_peer(struct td_relay *relay,
						   const struct td_context *context,
						   const struct td_strv *captures)
{
	const char *capture = choose_capture(relay, captures);

	if (strcmp(capture, relay->capture) != 0)
		relay->epoch++;
	(void)td_strlcpy_utf8(relay->capture, sizeof(relay->capture), capture);
	relay->has_capture_failed = false;
	if (capture[0]) {
		relay->endpoint = (struct td_ticdc_endpoint){.name = relay->capture};
		return &relay->endpoint;
	}
	if (!relay->turns)
		td_relay_advance(relay);
	return td_relay_pick(relay, context);
}

void td_relay_advance(struct td_relay *relay)
{
	relay->epoch++;
	if (relay->capture[0])
		relay->has_capture_failed = true;
	else
		relay->turns++;
}

void td_relay_note_failure(struct td_relay *relay, unsigned epoch)
{
	if (epoch == relay->epoch)
		td_relay_advance(relay);
}
