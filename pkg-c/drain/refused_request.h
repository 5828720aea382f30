/* Says what follows when TiCDC's version rules out the drain of a pod that keeps running. The core
 * has then ended without moving anything. What happens next depends on the request:
 *
 *  - A request with restartAfterSeconds stays open. The controller evicts its pod, and the request
 *    ends with the result of that stop.
 *  - The rollout's request fails, and the controller evicts the pod for that very result.
 *  - Any other request fails, and its pod is left alone. */
#ifndef TD_DRAIN_REFUSED_REQUEST_H
#define TD_DRAIN_REFUSED_REQUEST_H

#include "drain/target_requests.h"

/* Corrects the status if the active request is in that situation. */
void td_refused_request_describe(const struct td_target_requests *requests,
				 struct td_drain_status *status);

#endif
