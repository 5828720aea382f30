/* Phase, reason and message of a drain: the same ones in the object's status, in events, in the log, and for the hook. Pure. */
#ifndef TD_API_DRAIN_STATUS_H
#define TD_API_DRAIN_STATUS_H

#include "coordinator/core.h"

struct td_summary {
	const char *phase;	   /* Pending, Draining, Drained, Undrained, DryRun */
	const char *reason;	   /* one word for why, in CamelCase */
	bool is_fault;		   /* work was left behind, and others could have taken it */
	bool wants_help;	   /* TiCDC does not answer this sidecar, or refuses it: another one may do better */
	char message[TD_TEXT_MAX]; /* what happens, and what to do about it where there is something to do */
};

/* pod: the name of my pod. changefeeds: that have tables here, ended by NULL; named where nobody can move them. */
void td_summary_make(const struct td_core *core, const char *pod, const char *const *changefeeds, int64_t now_ms,
		     struct td_summary *ret);

/* The same for a pod that is gone, from what was said of it last. */
void td_summary_when_gone(const struct td_core *core, const char *pod, struct td_summary *ret);

#endif
