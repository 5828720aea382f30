/* What is told of a drain: what the core knows, and what only others have seen: the kubelet, the sidecar that ran before this one, another pod's.
 * Pure. */
#ifndef TD_DRAIN_OUTCOME_H
#define TD_DRAIN_OUTCOME_H

#include "drain/termination.h"
#include "api/drainrequest.h"

struct td_account_from {
	const struct td_core *core;
	const struct td_ending *ending;
	const char *pod_name;
	const struct td_kube_object *pod; /* NULL: not seen */
	const struct td_drain *told;	  /* what its report or request says so far; NULL: there is none */
	const char *const *changefeeds;	  /* see td_summary_make() */
	int64_t now_ms;
};

/* ret_core: the core, with what there was at first by all that was told. */
void td_account(const struct td_account_from *from, struct td_core *ret_core, struct td_summary *ret_summary);

#endif
