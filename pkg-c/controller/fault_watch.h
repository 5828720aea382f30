/* Asks the sidecar of each Ready pod for its fault (daemon/fault.h). Such a pod looks healthy to
 * Kubernetes, and without a token its sidecar cannot write a Warning.
 *
 * A sidecar that does not respond keeps its last result, which is no fault at first: a
 * NetworkPolicy or server.tlsSecretName may keep the controller out. Then only the dry run and the
 * check of the token stop a rollout. */
#ifndef TD_CONTROLLER_FAULT_WATCH_H
#define TD_CONTROLLER_FAULT_WATCH_H

#include "controller/queue/queue.h"

struct td_fault_watch;

/* The watch queues a reconcile when a fault comes, changes or goes. */
struct td_fault_watch *td_fault_watch_new(struct td_queue *queue);

/* Follows the pods in the cache. A pod that has just become Ready is asked at once, so its result
 * is there before the rollout counts it as stable. */
void td_fault_watch_follow_pods(struct td_fault_watch *watch);

/* Returns the fault of the pod's sidecar, or NULL. It is valid until the event loop runs again. */
const char *td_fault_watch_find(const struct td_fault_watch *watch, const char *pod_uid);

#endif
