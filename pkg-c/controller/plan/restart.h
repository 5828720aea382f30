/* Follows the drains that a user or another program has started, and the restart that a
 * DrainRequest with restartAfterSeconds asks for. Between its drain and that restart, the pod is
 * "kept". This module gathers facts, from which stops.c decides. One of them is whether the
 * plan's next pod waits for the kept pod. It does no I/O. */
#ifndef TD_CONTROLLER_RESTART_H
#define TD_CONTROLLER_RESTART_H

#include "api/drainrequest.h"
#include "base/clock.h"
#include "controller/plan/snapshot.h"

/* What the controller remembers of the TiCDC process that such a drain is about. This outlasts the
 * request, and ends with the process. The struct starts zeroed. */
struct td_drained_process {
	/* True if there is such a process. Otherwise the other members are zero. */
	bool is_followed;
	/* True if the drain's request has restartAfterSeconds. */
	bool restart_is_requested;
	int64_t keep_ms;
	/* The process, by its capture ID ("" if that is not known) and its container's restart
	 * count. */
	char capture[TD_ID_MAX];
	int64_t restarts;
	/* Runs from when the controller first saw the pod drained for the request. */
	struct td_streak kept;
	/* Runs from when the controller saw that the request was deleted, or had ended. */
	struct td_streak closed;
	/* True if the process still runs, and takes no work until it restarts. */
	bool is_taken_out;
	bool is_time_up;
	/* Runs while the drain has its turn, and its progress stays at work_key. */
	struct td_streak no_progress;
	uint64_t work_key;
	/* True if that has lasted so long that the pod's hook should take over. */
	bool is_blocked;
};

struct td_restart_input {
	/* td_drainrequest_of_user() of the pod, or NULL. */
	const struct td_drainrequest *request;
	/* The capture ID that the pod's TiCDC gave when it was asked at asked_ms, or "". */
	const char *capture;
	int64_t asked_ms;
	/* True if TiCDC then said that it has no coordinator. */
	bool lacks_coordinator;
	/* The restart count of TiCDC's container. */
	int64_t restarts;
	/* When that container last started, or 0 if that is not known. */
	int64_t started_wall_ms;
};

/* Brings *drained up to date with the pod's request and its TiCDC process. */
void td_restart_follow(struct td_drained_process *drained, const struct td_restart_input *input,
		       const struct td_pod_snapshot *pod, struct td_clock *clock);

/* Returns the value for pod->waits_for_slot. `report` is the terminating pod's report, or NULL. */
bool td_restart_waits_for_slot(const struct td_pod_snapshot *pod,
			       const struct td_drainrequest *report);

/* Sets pod->is_taken_out and pod->restart. Call it when all pods have been observed. */
void td_restart_report(const struct td_drained_process *drained, const struct td_snapshot *snapshot,
		       struct td_pod_snapshot *pod);

#endif
