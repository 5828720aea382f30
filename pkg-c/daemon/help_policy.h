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
	/* The DrainRequest says that this daemon was already draining the pod, for example before
	 * the daemon restarted. */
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
	/* The DrainRequest that shows the pod's drain, or NULL. For a terminating pod it is the
	 * record of the termination. For any other pod it is an unfinished request to drain it. */
	const struct td_drainrequest *object;
	/* The name of this daemon's pod. */
	const char *self;
	/* The other pod whose daemon, according to the DrainRequest, is already draining `pod`.
	 * NULL if the DrainRequest names no such pod, or if that pod was not found. */
	const struct td_pod *helper;
	enum td_sidecar_port port;
	/* True if this daemon was draining the pod, and the pod's own sidecar then took the drain
	 * back. That proves the sidecar alive, even if its node looks lost or its port seems
	 * closed. */
	bool has_taken_back;
};

enum td_help_cause td_help_cause(const struct td_help_input *input);

/* Returns how long a problem with a pod's own sidecar must last before another pod's daemon takes
 * over the drain. Any write to the DrainRequest restarts the wait. */
int64_t td_help_patience_ms(enum td_help_cause cause);

const char *td_help_cause_name(enum td_help_cause cause);

/* True if this pod is healthy enough for its daemon to drain other pods. */
bool td_help_is_available(const struct td_pod *pod);

#endif
