/* Computes the status that a DrainRequest shows for a drain. It combines the state of the core with
 * facts from the kubelet, the node controller, and earlier writers of the DrainRequest. It does no
 * I/O. */
#ifndef TD_DRAIN_OUTCOME_H
#define TD_DRAIN_OUTCOME_H

#include "api/drainrequest.h"
#include "drain/termination.h"

struct td_outcome_input {
	const struct td_core *core;
	const struct td_termination *termination;
	const char *pod_name;
	/* The pod as it was last seen. It is zeroed if it was never seen. */
	const struct td_pod *pod;
	/* What the DrainRequest says about this drain so far, or NULL. */
	const struct td_drainrequest *previous;
	/* The changefeeds that have tables in the pod, NULL-terminated. */
	const char *const *changefeeds;
	/* All containers of the pod have ended. */
	bool is_gone;
	/* True if an open DrainRequest has drained the pod that holds TiCDC's drain slot. (TiCDC
	 * drains one capture at a time, and that capture "holds the slot".) */
	bool slot_pod_was_requested;
	int64_t now_ms;
};

struct td_outcome {
	/* A copy of the core, with the totals that earlier writers have reported. */
	struct td_core core;
	struct td_drain_status status;
};

void td_outcome_compute(const struct td_outcome_input *input, struct td_outcome *ret);

#endif
