/* Sends a status request to all other TiCDC servers (the "peers") in parallel. The probe ends as
 * soon as any peer turns out to be alive. */
#include "drain/peer_probe.h"

#include "api/pod_endpoint.h"
#include "base/memory.h"
#include "core/shared_timing.h"
#include "drain/peers.h"
#include "view/view.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* The most peers that one probe asks. Any further peer is assumed to be alive. */
#define PEERS_MAX 100
/* How long a TiCDC container may take from its start to its first response. After that it counts as
 * lost. */
#define START_MS (2 * 60 * 1000)

struct td_prober {
	const struct td_context *context;
	char capture[TD_ID_MAX];
	struct td_peer_probe result;
	struct peer {
		struct td_prober *prober;
		struct td_reader status;
		/* The peer's TiCDC has never come up, so its port may still be closed. */
		bool is_new;
		/* The peer's TiCDC runs, and has not responded since its last start. Its port is
		 * open, but silent until it has reached PD and rebuilt its stores. */
		bool is_initializing;
		/* The peer's pod is terminating, so a replacement pod is expected. */
		bool is_terminating;
		/* The peer's pod no longer exists, so its DNS name may not resolve. */
		bool is_orphan;
	} peers[PEERS_MAX];
	size_t count, pending;
	bool has_lost_peer, has_drained_peer;
	struct td_timer *timer;
	void (*done)(const struct td_peer_probe *probe, void *userdata);
	void *userdata;
};

struct td_prober *td_prober_cancel(struct td_prober *prober)
{
	if (!prober)
		return NULL;
	for (size_t i = 0; i < prober->count; i++)
		td_reader_done(&prober->peers[i].status);
	td_timer_free(prober->timer);
	free(prober);
	return NULL;
}

static void finish(void *userdata)
{
	struct td_prober *prober = userdata;

	for (size_t i = 0; i < prober->count; i++)
		if (td_reader_waits(&prober->peers[i].status) && prober->peers[i].is_initializing)
			prober->result.starting = true;
	/* The other captures are drained, but their pods still run. Make the drain wait, in case a
	 * user restarts one of those pods so that it takes work again. */
	if (prober->has_drained_peer && !prober->has_lost_peer && !prober->pending)
		prober->result.starting = true;
	prober->done(&prober->result, prober->userdata);
	td_prober_cancel(prober);
}

static bool is_unreachable(const struct td_error *err)
{
	return err->sys_errno == EHOSTUNREACH || err->sys_errno == ENETUNREACH ||
	       err->sys_errno == ETIMEDOUT;
}

static void on_status(const struct td_reading *reading, void *userdata)
{
	const struct td_capture_status *status = reading->status;
	const struct td_error *err = &reading->err;
	struct peer *peer = userdata;
	struct td_prober *prober = peer->prober;
	struct td_peer_probe *result = &prober->result;
	/* The request may have reached the local capture instead of the peer, because pods on the
	 * host network can share an address. */
	bool is_local = status && strcmp(status->id, prober->capture) == 0;
	bool is_absent = is_local || err->sys_errno == ECONNREFUSED;
	bool is_drained = !is_local && status && status->liveness > TD_ALIVE;
	bool has_no_response = err->code != TD_OK && !err->http_status;

	prober->pending--;
	if ((is_absent && peer->is_new) || (peer->is_terminating && (is_absent || is_drained)))
		result->starting = true;
	else if (is_drained)
		prober->has_drained_peer = true;
	else if (is_absent || is_unreachable(err) || (peer->is_orphan && has_no_response))
		prober->has_lost_peer = true;
	else
		result->alive = true;
	if (result->alive || !prober->pending)
		finish(prober);
}

static void send_request(struct td_prober *prober, const struct td_ticdc_endpoint *endpoint,
			 struct peer facts)
{
	struct peer *peer;

	if (prober->count == PEERS_MAX) {
		prober->result.alive = true;
		return;
	}
	peer = &prober->peers[prober->count++];
	*peer = facts;
	peer->prober = prober;
	peer->status =
		(struct td_reader){.context = prober->context, .done = on_status, .userdata = peer};
	td_view_demand(&peer->status,
		       &(struct td_demand){.part = TD_VIEW_STATUS, .endpoint = endpoint});
	prober->pending++;
}

/* True if the pod's TiCDC is starting, so that a drain should wait for it. */
static bool is_starting(const struct td_prober_options *options, const struct td_kube_object *pod)
{
	int64_t started_wall_ms = td_pod_of(pod)->started_wall_ms;
	int64_t now_wall_ms = td_loop_wall_ms(options->context->loop);

	if (started_wall_ms && now_wall_ms - started_wall_ms >= START_MS)
		return false;
	return td_peers_may_be_starting(options->started, pod);
}

/* Returns the endpoint of the TiCDC in another pod. It connects to the pod's IP, because the DNS
 * name of a lost pod may no longer resolve. */
static struct td_ticdc_endpoint endpoint_of(const struct td_prober_options *options,
					    const struct td_kube_object *pod,
					    const char *local_address,
					    struct td_pod_endpoint *storage)
{
	for (size_t i = 0; i < options->nodes->count; i++) {
		const char *advertised = options->nodes->at[i].address;

		if (!td_pod_has_address(pod, advertised, local_address))
			continue;
		td_pod_address(td_pod_of(pod)->ip, advertised, storage->address);
		return (struct td_ticdc_endpoint){.name = advertised,
						  .connect_to = storage->address};
	}
	return td_remote_endpoint(options->context->config, pod, storage);
}

/* Sends a status request to the TiCDC in another pod. */
static void probe_pod(struct td_prober *prober, const struct td_prober_options *options,
		      const struct td_kube_object *pod, const char *local_address)
{
	bool starts = is_starting(options, pod);
	const struct peer facts = {.is_new = starts && td_pod_of(pod)->restarts <= 0,
				   .is_initializing = starts && td_pod_of(pod)->started_wall_ms,
				   .is_terminating = td_pod_is_terminating(pod)};
	struct td_pod_endpoint storage;
	struct td_ticdc_endpoint endpoint;

	if (!td_pod_of(pod)->ip[0]) {
		prober->result.starting |= facts.is_new || facts.is_terminating;
		return;
	}
	endpoint = endpoint_of(options, pod, local_address, &storage);
	send_request(prober, &endpoint, facts);
}

/* True if both addresses name pods of the same headless Service. */
static bool is_same_service(const char *a, const char *b)
{
	const char *a_service = strchr(a, '.');
	const char *b_service = strchr(b, '.');

	return a_service && b_service && strcmp(a_service, b_service) == 0;
}

struct td_prober *td_prober_start(const struct td_prober_options *options,
				  void (*done)(const struct td_peer_probe *probe, void *userdata),
				  void *userdata)
{
	const struct td_context *context = options->context;
	const struct td_node *local =
		td_node_find(options->nodes->at, options->nodes->count, options->capture);
	const char *local_address = local ? local->address : "";
	struct td_prober *prober = td_alloc(sizeof(*prober));
	const struct td_kube_object *pod;

	prober->context = context;
	prober->done = done;
	prober->userdata = userdata;
	(void)td_strlcpy_utf8(prober->capture, sizeof(prober->capture), options->capture);
	for (size_t i = 0; (pod = td_informer_at(context->pods, i)); i++)
		if (strcmp(pod->name, context->pod_name) != 0 && !td_pod_of(pod)->is_meant_to_end)
			probe_pod(prober, options, pod, local_address);
	for (size_t i = 0; i < options->nodes->count; i++) {
		const struct td_node *node = &options->nodes->at[i];
		const struct td_kube_object *host =
			td_pod_for_address(context->pods, node->address, local_address);

		if (node != local && (!host || strcmp(host->name, context->pod_name) == 0))
			send_request(prober, &(struct td_ticdc_endpoint){.name = node->address},
				     (struct peer){.is_orphan = is_same_service(node->address,
										local_address)});
	}
	/* If there was no other TiCDC to probe, report "alive", so that the drain does not give up.
	 * The drain then relies on TiCDC's list of captures instead. */
	if (!prober->count && !prober->result.starting)
		prober->result.alive = true;
	prober->timer = td_timer_new(context->loop, finish, prober);
	td_timer_arm(prober->timer, prober->pending ? TD_PROBE_MS : 0);
	return prober;
}
