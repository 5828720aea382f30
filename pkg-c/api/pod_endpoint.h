/* Decides at which port, and under which TLS name, the TiCDC of a pod is reached. A port or name
 * in the configuration always wins. Otherwise both come from the pod's spec. */
#ifndef TD_API_POD_ENDPOINT_H
#define TD_API_POD_ENDPOINT_H

#include "api/pod.h"
#include "ticdc/client.h"

/* The port that TiCDC uses by default. */
#define TD_TICDC_DEFAULT_PORT 8300

/* Backing storage for a td_ticdc_endpoint, which contains only pointers. */
struct td_pod_endpoint {
	char name[TD_ADDRESS_MAX];
	char address[TD_ADDRESS_MAX];
	struct td_ticdc_fallbacks fallbacks;
};

/* Returns the port that is tried first for the pod's TiCDC. Returns 0 if the pod may be on the host
 * network, and neither its spec nor the configuration tells the port. */
uint16_t td_pod_ticdc_port(const struct td_config *config, const struct td_ticdc_hints *hints);

/* Returns the port to try if the first port refuses the connection, or 0. A pod on the host
 * network gets no second port, because another pod's TiCDC could answer there. */
uint16_t td_pod_fallback_port(const struct td_config *config, const struct td_ticdc_hints *hints);

/* Fills in *storage for the TiCDC in the sidecar's own pod, and returns an endpoint that points
 * into it. A later call with the same storage updates all copies of that endpoint. pod_ip is "" if
 * it is not known. */
struct td_ticdc_endpoint td_local_endpoint(const struct td_config *config,
					   const struct td_ticdc_hints *hints, const char *pod_ip,
					   struct td_pod_endpoint *storage);

/* Fills in *storage for the TiCDC in another pod, and returns an endpoint that points into it. */
struct td_ticdc_endpoint td_remote_endpoint(const struct td_config *config,
					    const struct td_kube_object *pod,
					    struct td_pod_endpoint *storage);

/* Writes the "host:port" at which the pod's sidecar serves its probes and metrics. */
void td_sidecar_address(const struct td_config *config, const struct td_pod *pod,
			char into[TD_ADDRESS_MAX]);

#endif
