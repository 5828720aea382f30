/* Says what follows when core/way.h rules out the drain of a pod that keeps running. The core has
 * then ended without a drain request. What happens next depends on the request:
 *
 *  - A request with restartAfterSeconds stays open. The controller evicts its pod, and the request
 *    ends with the result of that stop. But it fails if the sidecar cannot read TiCDC, or if the
 *    cause may pass and the pod has no hook that would decide anew.
 *  - The rollout's request fails, and the controller evicts the pod for that very result. For a
 *    cause that may pass, it first asks once more (controller/plan/history.c).
 *  - Any other request fails, and its pod is left alone.
 *
 * A lag rules out no drain at first, and each request waits for it. After a minute the controller
 * evicts the pod of the first two kinds, if its hook can pause (controller/plan/rules.h). */
#ifndef TD_DRAIN_REFUSED_REQUEST_H
#define TD_DRAIN_REFUSED_REQUEST_H

#include "drain/target_requests.h"

/* True if the active request waits for a lag, and the controller may evict its pod for that. */
bool td_refused_request_may_go_to_hook(const struct td_target_requests *requests);

/* Corrects the status if the active request is in any of these situations. */
void td_refused_request_describe(const struct td_target_requests *requests,
				 struct td_drain_status *status);

#endif
