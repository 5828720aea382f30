/* Decides whether a pod needs "help", which is a remote drain by the daemon of another pod, and how
 * long to wait for its own sidecar first. It does no I/O. The same rules judge the cached objects
 * and, before help begins, freshly read objects. */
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
	/* The report of a terminating pod, or the request of a pod that stays. NULL if there is
	 * none. */
	const struct td_drainrequest *object;
	/* The name of this daemon's pod. */
	const char *self;
	/* The pod of the helper that the object names, or NULL if it was not found. */
	const struct td_pod *helper;
	enum td_sidecar_port port;
	/* The pod's own sidecar has taken the object back from this daemon, so it runs although its
	 * node or its port suggests otherwise. */
	bool has_taken_back;
};

enum td_help_cause td_help_cause(const struct td_help_input *input);

/* How long the cause must last, while the object does not change, before help begins. */
int64_t td_help_patience_ms(enum td_help_cause cause);

const char *td_help_cause_name(enum td_help_cause cause);

/* True if the daemon in this pod may help other pods. */
bool td_help_is_available(const struct td_pod *pod);

#endif
