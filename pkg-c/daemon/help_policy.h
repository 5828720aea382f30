/* Decides whether a pod must be drained from another pod, because its own sidecar cannot do it. The
 * code calls this "help", or a "remote drain". This module also says how long to wait for the pod's
 * own sidecar first. It does no I/O.
 *
 * The caller applies the rules twice: to the cached objects, and again to objects read from the API
 * server just before the drain begins. */
#ifndef TD_DAEMON_HELP_POLICY_H
#define TD_DAEMON_HELP_POLICY_H

#include "api/drainrequest.h"
#include "api/pod.h"
#include "daemon/sidecar_probe.h"

enum td_help_cause {
	TD_HELP_CAUSE_NONE,
	/* Resume an interrupted drain, for example after a restart. The DrainRequest shows that the
	 * local pod had already taken the drain over. */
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
	/* The pod's DrainRequest, or NULL. A terminating pod has a DrainRequest that records its
	 * termination. For a running pod, this is an unfinished request to drain it. */
	const struct td_drainrequest *object;
	/* The name of the pod in which this code runs. */
	const char *self;
	/* The pod that has already taken over the drain, according to the DrainRequest. NULL if the
	 * DrainRequest names no such pod, or if the named pod was not found. */
	const struct td_pod *helper;
	enum td_sidecar_port port;
	/* True if the pod's sidecar seemed to have failed, but has since taken its drain back. The
	 * sidecar is then known to be alive, even if its node looks lost or its port has never been
	 * reached. */
	bool has_taken_back;
};

enum td_help_cause td_help_cause(const struct td_help_input *input);

/* Returns how long a problem with a pod's sidecar must last before another pod takes over the
 * drain. Any write to the DrainRequest restarts the wait. */
int64_t td_help_patience_ms(enum td_help_cause cause);

const char *td_help_cause_name(enum td_help_cause cause);

/* True if `pod` is healthy enough to take over the drain of another pod. */
bool td_help_is_available(const struct td_pod *pod);

#endif
