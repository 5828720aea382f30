/* Records the Event EvictionsRefused while disruption budgets let no TiCDC pod go, although all are
 * Ready. That blocks node drains, which the state of a complete rollout does not show. */
#ifndef TD_CONTROLLER_BUDGET_WARNING_H
#define TD_CONTROLLER_BUDGET_WARNING_H

#include "controller/plan/snapshot.h"
#include "api/context.h"
#include "base/clock.h"

/* To initialize the struct, set the pointer and zero the other member. */
struct td_budget_warning {
	const struct td_context *context;
	/* The earliest time for the next Event. */
	int64_t warn_ms;
};

void td_budget_warning_reconcile(struct td_budget_warning *warning,
				 const struct td_kube_object *template,
				 const struct td_check_snapshot *checks, struct td_clock *clock);

#endif
