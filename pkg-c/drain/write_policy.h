/* Decides which daemon writes the status of a DrainRequest. Normally that is the pod's own sidecar,
 * but a daemon in another pod can take over. It does no I/O.
 *
 * The condition Helped in the status names the current writer. A condition is used because every
 * released version of the CRD stores conditions:
 *
 *	no condition	the pod's own sidecar
 *	True		the daemon of the pod that the condition's message names
 *	False		help is wanted: TiCDC refuses the last writer
 *
 * Every write sets or removes this condition, and requires the resourceVersion that the decision
 * was based on. A daemon therefore takes over with an ordinary write. If two daemons try at once,
 * the API server accepts only the first. */
#ifndef TD_DRAIN_WRITE_POLICY_H
#define TD_DRAIN_WRITE_POLICY_H

#include "api/drainrequest.h"

enum td_finality {
	TD_IN_PROGRESS,
	/* A daemon in another pod has finished the drain. The result may still change, because the
	 * drained pod still runs and may get work again. */
	TD_PROVISIONAL,
	/* The status will not change again for this TiCDC process. */
	TD_FINAL,
};

/* Whether TiCDC accepts this daemon's requests. */
enum td_access {
	/* The daemon has only just sent its first requests to TiCDC, and has nothing to report
	 * yet. */
	TD_ACCESS_UNKNOWN,
	/* The daemon has a status to write, but TiCDC has not been seen to accept its requests. */
	TD_ACCESS_UNPROVEN,
	TD_ACCESS_WORKS,
	/* TiCDC keeps refusing this daemon. Another daemon may have the right port or password. */
	TD_ACCESS_REFUSED,
};

struct td_write_input {
	/* The newest known copy of the DrainRequest, or NULL if it does not exist. */
	const struct td_drainrequest *object;
	/* The name of this daemon's pod, if it is draining another pod. NULL if this daemon is the
	 * drained pod's own sidecar. */
	const char *helper;
	enum td_access access;
	enum td_finality finality;
	/* The DrainRequest's status describes an earlier TiCDC process in the same pod. */
	bool is_outdated;
	/* This daemon has written the DrainRequest's status before. */
	bool has_written;
	/* The DrainRequest has not changed since this daemon decided to take over the drain. */
	bool is_unchanged;
	/* The pod object has been removed from the API server. After a forced deletion, the pod's
	 * sidecar still runs for a moment in this state. */
	bool is_pod_gone;
};

enum td_write {
	TD_WRITE_NOTHING,
	/* Write the status, and name this daemon in it as the writer. */
	TD_WRITE_STATUS,
	/* Write the status, and state in it that TiCDC rejects this daemon, so that another daemon
	 * takes over. */
	TD_WRITE_HELP_WANTED,
	/* Write nothing, and stop draining the other pod. */
	TD_WRITE_STEP_BACK,
};

enum td_write td_write_decide(const struct td_write_input *input);

/* Returns whether TiCDC accepts this daemon's requests, judging by the drain's state machine
 * (core). status must have been computed from the same core. */
enum td_access td_access_of(const struct td_core *core, const struct td_drain_status *status,
			    int64_t now_ms);

#endif
