/* Answers "may I restart a pod now?" in the condition Drainable. Its field `restart` has the answer
 * in one word. Its message says which way a stop would take, what it would wait for or pause, and
 * the next step. The verdict needs no request of its own, and this module does no I/O. */
#ifndef TD_CONTROLLER_VERDICT_H
#define TD_CONTROLLER_VERDICT_H

#include "controller/plan/plan.h"

/* pods_found is the condition PodsFound of the same status. */
void td_verdict_describe(const struct td_snapshot *snapshot, enum td_health health,
			 const struct td_condition *pods_found, struct td_condition *ret);

#endif
