/* Computes the SidecarTemplate's conditions from the checks' results. */
#ifndef TD_CONTROLLER_CHECK_FINDINGS_H
#define TD_CONTROLLER_CHECK_FINDINGS_H

#include "controller/checks/conditions.h"
#include "controller/checks/types.h"

/* Rebuilds prechecks->cache and prechecks->workloads. Both point into the API server's last
 * responses about the pods' owners, so call this function whenever such a response is replaced. */
void td_checks_evaluate_owners(struct td_prechecks *prechecks);

/* True if the dry run of a new pod has been repeated since the dry run of its control. */
bool td_checks_control_predates_trial(const struct td_prechecks *prechecks);

/* Recomputes the SidecarTemplate's conditions from the checks' responses. A condition keeps its
 * last value while a check that it needs has no valid result. */
void td_checks_evaluate(struct td_prechecks *prechecks, int64_t now_ms);
void td_checks_evaluate_pods_found(struct td_prechecks *prechecks,
				   const struct td_pods_found_input *given);

#endif
