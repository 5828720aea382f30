/* Probes a sidecar's port by sending it TiCDC's status request. The sidecar does not serve that
 * request, but even its error response shows that it is alive. */
#include "remote/sidecar_probe.h"

#include "api/pod_endpoint.h"
#include "base/memory.h"

#include <errno.h>
#include <stdlib.h>

#define PERIOD_MS 3000

struct td_sidecar_probe {
	const struct td_context *context;
	char address[TD_ADDRESS_MAX];
	struct td_timer *timer;
	struct td_ticdc_call *call;
	bool was_open;
	bool refuses;
	void (*changed)(void *userdata);
	void *userdata;
};

static void on_response(const struct td_response *response, const struct td_error *err,
			void *userdata)
{
	struct td_sidecar_probe *probe = userdata;
	enum td_sidecar_port before = td_sidecar_probe_port(probe);

	(void)response;
	probe->call = NULL;
	probe->refuses = err->sys_errno == ECONNREFUSED;
	if (!probe->refuses && err->code != TD_ERR_TIMEOUT)
		probe->was_open = true;
	td_timer_arm(probe->timer, PERIOD_MS);
	if (td_sidecar_probe_port(probe) != before)
		probe->changed(probe->userdata);
}

static void send_probe(void *userdata)
{
	struct td_sidecar_probe *probe = userdata;
	const struct td_ticdc_endpoint peer = {.name = probe->address};

	probe->call = td_ticdc_get_status(probe->context->ticdc, &peer, on_response, probe);
}

struct td_sidecar_probe *td_sidecar_probe_new(const struct td_context *context,
					      const struct td_pod *pod,
					      void (*changed)(void *userdata), void *userdata)
{
	struct td_sidecar_probe *probe = td_alloc(sizeof(*probe));

	probe->context = context;
	probe->changed = changed;
	probe->userdata = userdata;
	/* The kubelet's readiness probe uses the same port. If the pod is Ready, the port must
	 * therefore have been open. */
	probe->was_open = pod->ready;
	td_sidecar_address(context->config, pod, probe->address);
	probe->timer = td_timer_new(context->loop, send_probe, probe);
	td_timer_arm(probe->timer, probe->was_open ? PERIOD_MS : 0);
	return probe;
}

struct td_sidecar_probe *td_sidecar_probe_free(struct td_sidecar_probe *probe)
{
	if (!probe)
		return NULL;
	td_ticdc_cancel(probe->call);
	td_timer_free(probe->timer);
	free(probe);
	return NULL;
}

void td_sidecar_probe_note_alive(struct td_sidecar_probe *probe)
{
	if (probe && !probe->refuses)
		probe->was_open = true;
}

enum td_sidecar_port td_sidecar_probe_port(const struct td_sidecar_probe *probe)
{
	if (!probe || !probe->refuses)
		return TD_PORT_OPEN;
	return probe->was_open ? TD_PORT_CLOSED : TD_PORT_NEVER_OPEN;
}
