/* Decides whether a pod's sidecar has failed, and how long to wait for it to recover. After that
 * wait, another pod's sidecar or the controller takes over the drain. The code calls this "help",
 * or a "remote drain". This module does no I/O.
 *
 * The caller asks twice: first with cached objects, and then with objects fresh from the API
 * server, just before it takes over. */
#ifndef TD_REMOTE_HELP_POLICY_H
#define TD_REMOTE_HELP_POLICY_H

#include "api/drainrequest.h"
#include "api/pod.h"
#include "remote/sidecar_probe.h"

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
	/* The pod's DrainRequest, or NULL. For a running pod, it is a user's unfinished request.
	 * For a terminating pod, it is the DrainRequest that ticdc-drain creates to show the
	 * drain's status. */
	const struct td_drainrequest *object;
	/* The name of the pod in which this code runs. */
	const char *self;
	/* The pod that has already taken over the drain, according to the DrainRequest. NULL if the
	 * DrainRequest names no such pod, or if the named pod was not found. */
	const struct td_pod *helper;
	enum td_sidecar_port port;
	/* True if another pod took over the drain, but the pod's own sidecar has since written the
	 * DrainRequest's status again. The sidecar is then alive, even if its node looks lost or
	 * its port was never reached. */
	bool has_taken_back;
};

enum td_help_cause td_help_cause(const struct td_help_input *input);

/* Returns how long a problem with a pod's sidecar must last before another pod takes over the
 * drain. Any write to the DrainRequest restarts the wait. */
int64_t td_help_patience_ms(enum td_help_cause cause);

const char *td_help_cause_name(enum td_help_cause cause);

/* True if `pod` runs a sidecar or the controller, and is healthy enough to take over the drain of
 * another pod. A helper's replacement has the same name, but may have no sidecar. */
bool td_help_is_available(const struct td_pod *pod);

#endif
