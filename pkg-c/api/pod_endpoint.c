/* Chooses the port and the TLS name with which to reach a pod's TiCDC.
 *
 * If TiDB Operator made the pod, TiCDC always listens on the container port named "ticdc". In other
 * pods the declared port can be wrong, because Kubernetes never checks it. For those pods, TiCDC's
 * default port 8300 is tried first, and the declared port second.
 *
 * On the host network, Kubernetes reserves only the declared ports for the pod, and another
 * cluster's TiCDC can answer at any other. Nothing in its responses would show that. So no port is
 * guessed there, and without a declared or configured port no request is sent. */
#include "api/pod_endpoint.h"

#include "base/text.h"

#include <string.h>

#define LOOPBACK "127.0.0.1"

static bool is_loopback(const char *address)
{
	return strncmp(address, LOOPBACK ":", strlen(LOOPBACK ":")) == 0;
}

uint16_t td_pod_ticdc_port(const struct td_config *config, const struct td_ticdc_hints *hints)
{
	if (config->ticdc_address[0])
		return td_ticdc_address_port(config->ticdc_address);
	if (!hints->is_known && !td_pod_has_own_host_name(config->pod_name))
		return 0;
	if (hints->on_host_network)
		return hints->port;
	return hints->is_from_operator && hints->port ? hints->port : TD_TICDC_DEFAULT_PORT;
}

uint16_t td_pod_fallback_port(const struct td_config *config, const struct td_ticdc_hints *hints)
{
	if (config->ticdc_address[0])
		return 0;
	return hints->port == td_pod_ticdc_port(config, hints) ? 0 : hints->port;
}

/* True if TiCDC's port or TLS name is not configured, and must be read from the pod's spec. */
static bool needs_pod(const struct td_config *config)
{
	return !config->ticdc_address[0] || (config->ticdc_ca[0] && !config->ticdc_server_name[0]);
}

static void set_fallbacks(const struct td_config *config, const struct td_ticdc_hints *hints,
			  struct td_ticdc_fallbacks *ret)
{
	*ret = (struct td_ticdc_fallbacks){.port = td_pod_fallback_port(config, hints)};
	ret->is_guess = !hints->is_known && needs_pod(config);
	ret->lacks_port = td_pod_ticdc_port(config, hints) == 0;
	if (!config->ticdc_server_name[0])
		(void)td_strlcpy_utf8(ret->host, sizeof(ret->host), hints->host);
}

/* Adapts the configured TLS server name to the pod `pod_name`. For example, if this process runs in
 * the pod cdc-0, then "cdc-0.cdc-peer" becomes "cdc-1.cdc-peer" for the pod cdc-1. */
static void format_configured_name(const struct td_config *config, const char *pod_name,
				   uint16_t port, char into[TD_ADDRESS_MAX])
{
	const char *name = config->ticdc_server_name;
	const char *own_pod = strstr(name, config->pod_name);

	if (own_pod)
		td_snprintf_utf8(into, TD_ADDRESS_MAX, "%.*s%s%s", (int)(own_pod - name), name,
				 pod_name, own_pod + strlen(config->pod_name));
	else
		(void)td_strlcpy_utf8(into, TD_ADDRESS_MAX, name);
	/* The server name is a "host:port" that is also sent as the Host header. TiCDC makes
	 * internal requests to that address, so replace the chart's default port 8300 with the real
	 * port. */
	if (!config->ticdc_address[0] && td_ticdc_address_port(name) == TD_TICDC_DEFAULT_PORT)
		td_ticdc_address_set_port(into, port);
}

static void format_local_address(const struct td_config *config, uint16_t port,
				 char into[TD_ADDRESS_MAX])
{
	if (config->ticdc_address[0])
		(void)td_strlcpy_utf8(into, TD_ADDRESS_MAX, config->ticdc_address);
	else
		td_snprintf_utf8(into, TD_ADDRESS_MAX, LOOPBACK ":%u", port);
}

static struct td_ticdc_endpoint point_into(const struct td_pod_endpoint *storage)
{
	return (struct td_ticdc_endpoint){.name = storage->name,
					  .connect_to = storage->address,
					  .fallbacks = &storage->fallbacks};
}

struct td_ticdc_endpoint td_local_endpoint(const struct td_config *config,
					   const struct td_ticdc_hints *hints, const char *pod_ip,
					   struct td_pod_endpoint *storage)
{
	struct td_ticdc_endpoint endpoint = point_into(storage);
	uint16_t port = td_pod_ticdc_port(config, hints);

	format_local_address(config, port, storage->address);
	if (config->ticdc_server_name[0])
		format_configured_name(config, config->pod_name, port, storage->name);
	else
		memcpy(storage->name, storage->address, sizeof(storage->name));
	set_fallbacks(config, hints, &storage->fallbacks);
	/* A TiCDC that listens only at its pod's IP refuses connections on loopback. */
	if (is_loopback(storage->address))
		(void)td_strlcpy_utf8(storage->fallbacks.ip, sizeof(storage->fallbacks.ip), pod_ip);
	storage->fallbacks.ip_is_name = !config->ticdc_ca[0] && !config->ticdc_server_name[0];
	endpoint.require_local_ip = config->pod_ip;
	return endpoint;
}

struct td_ticdc_endpoint td_remote_endpoint(const struct td_config *config,
					    const struct td_kube_object *pod,
					    struct td_pod_endpoint *storage)
{
	const struct td_ticdc_hints *hints = &td_pod_of(pod)->ticdc;
	uint16_t port = td_pod_ticdc_port(config, hints);
	char local_address[TD_ADDRESS_MAX];

	format_local_address(config, port, local_address);
	td_pod_address(td_pod_of(pod)->ip, local_address, storage->address);
	/* Choose the name to verify the other pod's certificate against. The default is 127.0.0.1:
	 * the certificate lists it for that pod's own sidecar, but may not list the pod's IP. */
	if (config->ticdc_server_name[0])
		format_configured_name(config, pod->name, port, storage->name);
	else if (is_loopback(local_address))
		memcpy(storage->name, local_address, sizeof(storage->name));
	else
		memcpy(storage->name, storage->address, sizeof(storage->name));
	set_fallbacks(config, hints, &storage->fallbacks);
	return point_into(storage);
}

void td_sidecar_address(const struct td_config *config, const struct td_pod *pod,
			char into[TD_ADDRESS_MAX])
{
	char port[8];

	td_snprintf_utf8(port, sizeof(port), ":%u", pod->sidecar_port);
	td_pod_address(pod->ip, pod->sidecar_port ? port : config->listen, into);
}
