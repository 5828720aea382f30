/* Computes the phase, reason and message of a drain from the drain's state machine (struct
 * td_core). The same message goes into the DrainRequest's status, the Events, the log and the
 * preStop hook's output. This module does no I/O. */
#ifndef TD_API_DRAIN_STATUS_H
#define TD_API_DRAIN_STATUS_H

#include "coordinator/core.h"

/* The size of a message in bytes. It fits into an Event. */
#define TD_MESSAGE_MAX 1000

/* What it means for the user that a pod has stopped undrained. */
#define TD_UNDRAINED_EFFECT                                                                        \
	"Other pods resume any work that was left, so check the changefeeds' lag"

enum td_phase {
	TD_PHASE_PENDING,
	TD_PHASE_DRAINING,
	TD_PHASE_DRAINED,
	TD_PHASE_UNDRAINED,
	TD_PHASE_DRY_RUN,
	TD_PHASE_FAILED,
	TD_PHASE_COUNT
};

/* Returns the value of status.phase, such as "Drained". */
const char *td_phase_name(enum td_phase phase);

/* True if the drain has no result yet. */
bool td_phase_is_progressing(enum td_phase phase);

/* What kept a drain from finishing, if the user can do something about it. drain/outcome.c appends
 * the matching advice to the status message. */
enum td_obstacle {
	TD_OBSTACLE_NONE,
	/* The drain ran out of time. */
	TD_OBSTACLE_TIME,
	/* Another pod was drained and keeps running. Until that pod restarts, it blocks this drain
	 * or cannot take this pod's work. */
	TD_OBSTACLE_SLOT_POD,
};

struct td_drain_status {
	enum td_phase phase;
	/* The reason for the phase, as one word in CamelCase. */
	const char *reason;
	/* True if the result deserves a warning, for example because work was left behind that
	 * other captures could have taken. */
	bool is_fault;
	/* True if this sidecar's requests to TiCDC keep failing, so another pod should take over
	 * the drain. */
	bool wants_help;
	enum td_obstacle obstacle;
	/* If a terminating pod is Drained: when it was last seen empty. Otherwise 0. */
	int64_t seen_empty_wall_ms;
	/* True if TiCDC was stopped without its preStop hook. See api/missing_hook.h. */
	bool is_hook_missing;
	uint32_t hook_checksum;
	/* What is happening, and what the user can do about it. */
	char message[TD_MESSAGE_MAX];
};

/* Computes the status of the drain of this pod. changefeeds is the NULL-terminated list of the
 * changefeeds with tables in the pod. The message names them if they cannot be moved. */
void td_drain_status_compute(const struct td_core *core, const char *pod,
			     const char *const *changefeeds, int64_t now_ms,
			     struct td_drain_status *ret);

/* Turns the status in *ret into the final status of a pod that is gone. A status that already has a
 * result is not changed. */
void td_drain_status_for_deleted_pod(const struct td_core *core, const char *pod,
				     struct td_drain_status *ret);

/* Computes the status of a pod that was allowed to stop as empty, and has got work since. */
void td_drain_status_for_refilled_pod(const struct td_core *core, const char *pod,
				      struct td_drain_status *ret);

/* Computes the final status of a DrainRequest whose TiCDC process has restarted. */
void td_drain_status_for_restarted_capture(bool is_dry_run, bool was_drained,
					   struct td_drain_status *ret);

/* Writes the message for a TiCDC container that restarts without a drain. counts is the work that
 * it holds, or NULL if that is not known. */
void td_drain_status_describe_restart(const char *pod, enum td_family family,
				      const struct td_work_counts *counts,
				      char into[TD_MESSAGE_MAX]);

#endif
