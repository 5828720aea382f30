/* The rollout's safety rules. Each rule is a predicate of a snapshot, and does no I/O. plan.c
 * decides in which order the rules are evaluated. No other code may allow an action. */
#ifndef TD_CONTROLLER_RULES_H
#define TD_CONTROLLER_RULES_H

#include "controller/snapshot.h"

/* For one generation of the SidecarTemplate, a pod is replaced at most this often. */
#define TD_REPLACEMENTS_MAX 3

enum td_need { TD_NEED_NOTHING, TD_NEED_IMAGE, TD_NEED_NEW_POD };

/* Returns what the pod needs to match the SidecarTemplate. The mode Look gets the same result as
 * AllPods, although it never acts on it. */
enum td_need td_pod_need(enum td_rollout_mode mode, const struct td_pod_snapshot *pod);

/* True if the pod has not been Ready for a while, on a node that works. */
bool td_pod_is_broken(const struct td_pod_snapshot *pod);

/* ---- rule 1: only a pod that is empty now is evicted ---- */

/* True if the pod's DrainRequest says Drained, but can no longer be trusted: TiCDC has restarted or
 * holds work again, or the request is a user's and no sidecar runs in the pod. */
bool td_proof_has_expired(const struct td_pod_snapshot *pod);

/* True if the latest results show that the pod holds no TiCDC work, however old those results
 * are. */
bool td_pod_looks_empty(const struct td_pod_snapshot *pod);

/* True if the pod holds no TiCDC work, according to results that are fresh enough for an
 * eviction. */
bool td_pod_is_empty_now(const struct td_snapshot *snapshot, const struct td_pod_snapshot *pod);

/* True if every check has a result that is fresh enough for an action. */
bool td_checks_are_fresh(const struct td_snapshot *snapshot);

/* True if this failed check only means that a new pod would not get the right sidecar. The pod
 * itself would be created. */
bool td_only_sidecar_fails(const struct td_snapshot *snapshot, const struct td_condition *check);

/* Returns the failed check that forbids replacing the pod, or NULL if there is none. Checks without
 * a valid result are ignored. */
const struct td_condition *td_blocking_check(const struct td_snapshot *snapshot,
					     const struct td_pod_snapshot *pod);

/* ---- rule 2: a drain that has begun is finished first ---- */

/* True if the controller's drain of this pod has begun. TiCDC gives the pod no work until the pod
 * is replaced. */
bool td_replacement_started(const struct td_pod_snapshot *pod);

/* True if only a restart of this pod can give TiCDC a coordinator. This is the one case in which a
 * pod is evicted before it is empty (the exception to rule 1). */
bool td_only_restart_helps(const struct td_snapshot *snapshot, const struct td_pod_snapshot *pod);

/* ---- one disruption at a time ---- */

/* Returns a pod that must become available before the rollout may touch the pod `next`, or NULL if
 * there is none. If next is NULL, returns any unavailable pod. */
const struct td_pod_snapshot *td_find_unavailable_pod(const struct td_snapshot *snapshot,
						      const struct td_pod_snapshot *next);

/* True if a pod is missing, or a replacement has not come. */
bool td_pod_is_missing(const struct td_snapshot *snapshot);

/* True if the pod is broken, and updating it stops no running TiCDC: TiCDC is down already, or only
 * the sidecar's image changes. The rollout may update this pod even while another pod is
 * missing. */
bool td_repair_is_harmless(const struct td_snapshot *snapshot, const struct td_pod_snapshot *pod);

/* True if the pods of the snapshot are known to be those that the API server has now. */
bool td_watch_is_confirmed(const struct td_snapshot *snapshot);

/* ---- rules 5 and 6: a rollout that does not help, or does harm, stops ---- */

/* True if the last replacement did not match the template, and no further pod may be replaced now:
 * the backoff still runs, or all attempts are used up. */
bool td_replacing_is_futile(const struct td_snapshot *snapshot);

/* True if the pod must not be replaced yet, because the checkpoints of some changefeeds have not
 * advanced since the last replacement. */
bool td_must_await_progress(const struct td_snapshot *snapshot, const struct td_pod_snapshot *pod);

#endif
