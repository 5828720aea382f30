/* Phase, reason and message of a drain: the same ones in the object's status, in events, in the
 * log, and for the hook. Pure. */
#ifndef TD_API_DRAIN_STATUS_H
#define TD_API_DRAIN_STATUS_H

#include "coordinator/core.h"

#define TD_MESSAGE_MAX 1000 /* bytes; an Event holds 1,024 */

/* What the user could change. The right advice for it depends on more than the core knows. */
enum td_obstacle {
	TD_OBSTACLE_NONE,
	TD_OBSTACLE_TIME,     /* the drain needed more time */
	TD_OBSTACLE_SLOT_POD, /* a drained pod that stays is in the way */
};

struct td_drain_status {
	const char *phase;  /* Pending, Draining, Drained, Undrained, DryRun */
	const char *reason; /* one word for why, in CamelCase */
	bool is_fault;	    /* work was left behind, and others could have taken it */
	bool wants_help;    /* TiCDC does not answer this sidecar, or refuses it: another one may do
			       better */
	enum td_obstacle obstacle;
	char message[TD_MESSAGE_MAX]; /* what happens, and what to do about it where there is
					 something to do */
};

/* pod: the name of my pod. changefeeds: that have tables here, ended by NULL; named where nobody
 * can move them. */
void td_drain_status_compute(const struct td_core *core, const char *pod,
			     const char *const *changefeeds, int64_t now_ms,
			     struct td_drain_status *ret);

/* The same for a pod that is gone, from what was said of it last. */
void td_drain_status_for_deleted_pod(const struct td_core *core, const char *pod,
				     struct td_drain_status *ret);

/* The same for a request about a process that has since been replaced by another process. */
void td_drain_status_for_restarted_capture(bool is_dry_run, bool was_drained,
					   struct td_drain_status *ret);

/* The message for a TiCDC container that restarts without a drain. counts: NULL if it is not
 * known. */
void td_drain_status_describe_restart(const char *pod, enum td_family family,
				      const struct td_work_counts *counts,
				      char into[TD_MESSAGE_MAX]);

#endif
