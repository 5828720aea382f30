/* Implements forwarder.h. */
#include "drain/forwarder.h"

#include <string.h>

/* Returns the chosen capture if it still serves, else the next that can take work, else NULL. */
static const struct td_node *choose_node(const struct td_forwarder *forwarder,
					 const struct td_nodes *nodes, const char *own_capture)
{
	const struct td_node *chosen = td_node_find(nodes->at, nodes->count, forwarder->node.id);
	size_t first = chosen ? (size_t)(chosen - nodes->at) + forwarder->has_failed : 0;

	for (size_t i = 0; i < nodes->count; i++) {
		const struct td_node *node = &nodes->at[(first + i) % nodes->count];

		if (node->liveness == TD_ALIVE && strcmp(node->id, own_capture) != 0)
			return node;
	}
	return NULL;
}

/* True if `pod` is not the drained pod, and its TiCDC can forward a request. */
static bool can_forward(const struct td_context *context, const struct td_kube_object *pod)
{
	return td_pod_of(pod)->ip[0] && !td_pod_of(pod)->is_meant_to_end &&
	       strcmp(pod->uid, context->pod_uid) != 0;
}

/* Returns the chosen pod if it still serves, else the next that can forward. After the last pod it
 * returns NULL once, and then begins again. */
static const struct td_kube_object *choose_pod(struct td_forwarder *forwarder,
					       const struct td_context *context)
{
	const struct td_kube_object *pod;

	forwarder->pod_index += forwarder->has_failed;
	for (; (pod = td_informer_at(context->pods, forwarder->pod_index)); forwarder->pod_index++)
		if (can_forward(context, pod))
			return pod;
	forwarder->pod_index = 0;
	return NULL;
}

struct td_ticdc_endpoint td_forwarder_choose(struct td_forwarder *forwarder,
					     const struct td_context *context,
					     const struct td_nodes *nodes, const char *own_capture,
					     enum td_request_kind kind)
{
	const struct td_node *node = choose_node(forwarder, nodes, own_capture);
	const struct td_kube_object *pod = node ? NULL : choose_pod(forwarder, context);
	bool is_new_node = node && strcmp(node->id, forwarder->node.id) != 0;

	/* The requests in flight say nothing about the next TiCDC. */
	if (forwarder->has_failed || is_new_node)
		memset(forwarder->is_pending, 0, sizeof(forwarder->is_pending));
	forwarder->has_failed = false;
	if (!node && !pod)
		return context->process;
	forwarder->is_pending[kind] = true;
	if (pod)
		return td_remote_endpoint(context->config, pod, &forwarder->pod_endpoint);
	forwarder->node = *node;
	return (struct td_ticdc_endpoint){.name = forwarder->node.address};
}

void td_forwarder_note_end(struct td_forwarder *forwarder, enum td_request_kind kind,
			   bool has_failed)
{
	forwarder->has_failed |= has_failed && forwarder->is_pending[kind];
	forwarder->is_pending[kind] = false;
}
