/* Probes whether the sidecar of a terminating pod still runs, by connecting to its port. The pod's
 * status cannot tell, because the kubelet stops updating it while the pod terminates. */
#ifndef TD_REMOTE_SIDECAR_PROBE_H
#define TD_REMOTE_SIDECAR_PROBE_H

#include "api/context.h"
#include "api/pod.h"

struct td_sidecar_probe;

enum td_sidecar_port {
	/* Only a refused connection counts as closed. After a timeout the port still counts as
	 * open, because the sidecar may be alive. */
	TD_PORT_OPEN,
	TD_PORT_CLOSED,
	/* The port refuses connections, and no probe has ever reached it. */
	TD_PORT_NEVER_OPEN,
};

/* Starts to probe the pod's sidecar. The callback `changed` runs when the state of the port has
 * changed. */
struct td_sidecar_probe *td_sidecar_probe_new(const struct td_context *context,
					      const struct td_pod *pod,
					      void (*changed)(void *userdata), void *userdata);
struct td_sidecar_probe *td_sidecar_probe_free(struct td_sidecar_probe *probe);

/* Records that the sidecar has just written a status. If its port has only been silent until now,
 * as that of a frozen sidecar is, a later refusal means that the sidecar has died. NULL is fine. */
void td_sidecar_probe_note_alive(struct td_sidecar_probe *probe);

/* Returns the state of the sidecar's port. Returns TD_PORT_OPEN if probe is NULL. */
enum td_sidecar_port td_sidecar_probe_port(const struct td_sidecar_probe *probe);

#endif
