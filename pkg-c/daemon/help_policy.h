/* Decides whether a pod needs "help", which is a remote drain by the daemon of another pod, and how
 * long to wait for its own sidecar first. It does no I/O. The rules are applied twice: to the
 * cached objects, and to freshly read objects just before the remote drain begins. */
#ifndef TD_DAEMON_HELP_POLICY_H
#define TD_DAEMON_HELP_POLICY_H

#include "api/drainrequest.h"
#include "api/pod.h"
#include "daemon/sidecar_probe.h"

enum td_help_cause {
	TD_HELP_CAUSE_NONE,
	/* The object already names this daemon as its writer. */
	TD_HELP_CAUSE_RESUME,
	TD_HELP_CAUSE_HELPER_LOST,
	TD_HELP_CAUSE_NO_SIDECAR,
	TD_HELP_CAUSE_HELP_WANTED,
	TD_HELP_CAUSE_NODE_LOST,
	TD_HELP_CAUSE_SIDECAR_DOWN,
	TD_HELP_CAUSE_NO_STATUS,
	TD_HELP_CAUSE_PORT_CLOSED,
	TD_HELP_CAUSE_PORT_NEVER_OPEN,
	TD_HELP_CAUSE_COUNT
};

struct td_help_input {
	const struct td_pod *pod;
	/* The pod's DrainRequest: its report if the pod is terminating, otherwise its open request.
	 * NULL if there is none. */
	const struct td_drainrequest *object;
	/* The name of this daemon's pod. */
	const char *self;
	/* The pod whose daemon already drains this pod remotely, according to the DrainRequest.
	 * NULL if there is none or it was not found. */
	const struct td_pod *helper;
	enum td_sidecar_port port;
	/* True if the pod's own sidecar has replaced this daemon as the writer of the DrainRequest.
	 * So that sidecar is alive, even if its node looks lost or its port was never open. */
	bool has_taken_back;
};

enum td_help_cause td_help_cause(const struct td_help_input *input);

/* Returns how long the cause must last before a remote drain begins. Any write to the DrainRequest
 * restarts that wait. */
int64_t td_help_patience_ms(enum td_help_cause cause);

const char *td_help_cause_name(enum td_help_cause cause);

/* True if the daemon in this pod may drain other pods remotely. */
bool td_help_is_available(const struct td_pod *pod);

#endif
