/* Probes whether the sidecar of a terminating pod still runs. The kubelet reports nothing new about
 * such a pod's containers, but the port of a sidecar that has ended refuses connections. */
#ifndef TD_DAEMON_SIDECAR_PROBE_H
#define TD_DAEMON_SIDECAR_PROBE_H

#include "api/context.h"
#include "api/pod.h"

struct td_sidecar_probe;

enum td_sidecar_port {
	TD_PORT_OPEN, /* or it is not known: only a refusal counts against a sidecar */
	TD_PORT_CLOSED,
	TD_PORT_NEVER_OPEN, /* it refuses, and no probe has ever reached it */
};

/* changed is called when the state of the port has changed. */
struct td_sidecar_probe *td_sidecar_probe_new(const struct td_context *context,
					      const struct td_pod *pod,
					      void (*changed)(void *userdata), void *userdata);
struct td_sidecar_probe *td_sidecar_probe_free(struct td_sidecar_probe *probe);

enum td_sidecar_port td_sidecar_probe_port(const struct td_sidecar_probe *probe); /* NULL is fine */

#endif
