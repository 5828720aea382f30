/* The rollout's safety rules, each as one predicate of a snapshot. plan.c decides in which order
 * they are asked; nothing else may allow an action. Pure. */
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

/* True if the pod's DrainRequest says Drained, but that proves nothing about the pod any more. */
bool td_proof_has_expired(const struct td_pod_snapshot *pod);

/* True if the pod was empty by the latest evidence, however old that is. */
bool td_pod_looks_empty(const struct td_pod_snapshot *pod);

/* True if the pod looks empty, and the evidence is fresh. */
bool td_pod_is_empty_now(const struct td_snapshot *snapshot, const struct td_pod_snapshot *pod);

/* True if every check has a result that is fresh enough for an action. */
bool td_checks_are_fresh(const struct td_snapshot *snapshot);

/* True if this failed check only means that a new pod would not get the right sidecar. The pod
 * itself would be created. */
bool td_only_sidecar_fails(const struct td_snapshot *snapshot, const struct td_condition *check);

/* The failed check that forbids replacing the pod. NULL: none of the valid results does. */
const struct td_condition *td_blocking_check(const struct td_snapshot *snapshot,
					     const struct td_pod_snapshot *pod);

/* ---- rule 2: a drain that has begun is finished first ---- */

/* True if the controller's drain of this pod has begun. It gets no work until it is replaced. */
bool td_replacement_started(const struct td_pod_snapshot *pod);

/* The exception to rule 1. True if only a restart of this pod can give TiCDC a coordinator. */
bool td_only_restart_helps(const struct td_snapshot *snapshot, const struct td_pod_snapshot *pod);

/* ---- one disruption at a time ---- */

/* The pod that must become available before next may be touched. NULL: none. next may be NULL. */
const struct td_pod_snapshot *td_find_unavailable_pod(const struct td_snapshot *snapshot,
						      const struct td_pod_snapshot *next);

/* True if a pod is missing, or a replacement has not come. */
bool td_pod_is_missing(const struct td_snapshot *snapshot);

/* True if touching the pod takes no running TiCDC away. That is allowed while a pod is missing. */
bool td_repair_is_harmless(const struct td_snapshot *snapshot, const struct td_pod_snapshot *pod);

/* True if the pods of the snapshot are known to be those that the API server has now. */
bool td_watch_is_confirmed(const struct td_snapshot *snapshot);

/* ---- rules 5 and 6: a rollout that does not help, or does harm, stops ---- */

/* True if replacements have not helped, and another must not begin now. */
bool td_replacing_is_futile(const struct td_snapshot *snapshot);

/* True if the pod must wait because changefeeds have not moved since the last replacement. */
bool td_must_await_progress(const struct td_snapshot *snapshot, const struct td_pod_snapshot *pod);

#endif
