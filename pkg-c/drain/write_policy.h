/* Decides which daemon writes the status of a DrainRequest, and what it writes. It does no I/O.
 *
 * The condition Helped in the status names the current writer. A condition is used because every
 * released version of the CRD stores conditions:
 *
 *	no condition	the pod's own sidecar
 *	True		the daemon of the pod that the condition's message names
 *	False		help is wanted: TiCDC refuses the last writer
 *
 * Every write names its author in this way, and is conditional on the resourceVersion that the
 * decision was based on. So a daemon takes over with an ordinary write. If two daemons try at once,
 * the API server accepts only the first. */
#ifndef TD_DRAIN_WRITE_POLICY_H
#define TD_DRAIN_WRITE_POLICY_H

#include "api/drainrequest.h"

enum td_finality {
	TD_IN_PROGRESS,
	/* A remote drain has ended, but the pod still runs and may get work again. */
	TD_PROVISIONAL,
	/* The status will not change again for this TiCDC process. */
	TD_FINAL,
};

/* Whether TiCDC accepts this daemon's requests. */
enum td_access {
	/* The daemon has only just sent its first requests to TiCDC, and has nothing to report
	 * yet. */
	TD_ACCESS_UNKNOWN,
	/* The daemon has something to report, but has not shown that it can drain the pod. */
	TD_ACCESS_UNPROVEN,
	TD_ACCESS_WORKS,
	/* TiCDC keeps refusing this daemon. Another daemon may have the right port or password. */
	TD_ACCESS_REFUSED,
};

struct td_write_input {
	/* The newest known copy of the object, or NULL if there is none. */
	const struct td_drainrequest *object;
	/* The name of this daemon's pod in a remote drain. NULL in the drained pod's own
	 * sidecar. */
	const char *helper;
	enum td_access access;
	enum td_finality finality;
	/* The object is a report about an earlier TiCDC process in the pod. */
	bool is_outdated;
	/* This daemon has written the object before. */
	bool has_written;
	/* The DrainRequest has not changed since this daemon decided to start a remote drain. */
	bool is_unchanged;
	/* The pod object no longer exists. A sidecar can see this, because it runs on for a moment
	 * after a forced deletion. */
	bool is_pod_gone;
};

enum td_write {
	TD_WRITE_NOTHING,
	/* Write the status, with this daemon as the writer. */
	TD_WRITE_STATUS,
	/* Write the status, and ask for help from a daemon whose requests TiCDC accepts. */
	TD_WRITE_HELP_WANTED,
	/* Write nothing, and end the remote drain. */
	TD_WRITE_STEP_BACK,
};

enum td_write td_write_decide(const struct td_write_input *input);

/* Returns whether TiCDC accepts this core's requests. status must be computed from that core. */
enum td_access td_access_of(const struct td_core *core, const struct td_drain_status *status,
			    int64_t now_ms);

#endif
