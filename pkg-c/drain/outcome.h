/* Computes what a report says about a drain. It combines what the core knows with what only others
 * have seen: the kubelet, the node controller, and earlier writers of the same object. Pure. */
#ifndef TD_DRAIN_OUTCOME_H
#define TD_DRAIN_OUTCOME_H

#include "api/drainrequest.h"
#include "drain/termination.h"

struct td_outcome_input {
	const struct td_core *core;
	const struct td_termination *termination;
	const char *pod_name;
	const struct td_pod *pod; /* as it was seen last; zeros if it never was */
	const struct td_drainrequest
		*previous;		/* what the object says about this drain so far, or NULL */
	const char *const *changefeeds; /* see td_drain_status_compute() */
	bool is_gone;			/* all containers of the pod have ended */
	bool slot_pod_was_requested;	/* a DrainRequest has drained core->others.slot_pod */
	int64_t now_ms;
};

struct td_outcome {
	struct td_core core; /* with the totals that earlier writers have reported */
	struct td_drain_status status;
};

void td_outcome_compute(const struct td_outcome_input *input, struct td_outcome *ret);

#endif
