/* Does the sidecar of another pod still run? While a pod is stopping, the kubelet says nothing new of its containers; but the port of a sidecar that
 * has ended refuses. Any other answer, and none, is a sign of life. */
#ifndef TD_DAEMON_SIDECAR_PROBE_H
#define TD_DAEMON_SIDECAR_PROBE_H

#include "api/context.h"

struct td_pulse;

/* ip: of the pod; copied. Its sidecar listens where mine does. changed: the port has begun to refuse, or has ceased to. */
struct td_pulse *td_pulse_new(const struct td_context *context, const char *ip, void (*changed)(void *userdata),
			      void *userdata);
struct td_pulse *td_pulse_free(struct td_pulse *pulse); /* NULL is fine; returns NULL */

bool td_pulse_is_lost(const struct td_pulse *pulse); /* NULL: false */

#endif
