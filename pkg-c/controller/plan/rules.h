/* The rollout's safety rules. Each rule is a predicate of a snapshot, and does no I/O. plan.c
 * decides in which order the rules are evaluated. Only the table in stops.c makes exceptions. */
#ifndef TD_CONTROLLER_RULES_H
#define TD_CONTROLLER_RULES_H

#include "controller/plan/snapshot.h"

/* If a pod's replacements keep not matching the SidecarTemplate, the controller gives up after this
 * many attempts. The count starts again when the template's spec changes. */
#define TD_REPLACEMENTS_MAX 3

enum td_need { TD_NEED_NOTHING, TD_NEED_IMAGE, TD_NEED_NEW_POD };

/* Returns what the pod needs to match the SidecarTemplate: nothing, a new sidecar image, or a
 * replacement. In the rollout mode Look, which changes no pod, it returns what the mode AllPods
 * would do. */
enum td_need td_pod_need(enum td_rollout_mode mode, const struct td_pod_snapshot *pod);

/* True if the pod has been unready for 10 s or more, or its readiness keeps flapping. A pod on a
 * lost node never counts as broken. */
bool td_pod_is_broken(const struct td_pod_snapshot *pod);

/* ---- rule 1: a pod is evicted only while it has no TiCDC work ---- */

/* True if the pod's preStop hook would drain any work that the pod has when it is evicted. */
bool td_hook_checks_again(const struct td_pod_snapshot *pod);

/* True if the pod's DrainRequest says Drained, but an eviction cannot rely on that. For example,
 * TiCDC has restarted since, has work again, or has another coordinator. The pod must then be
 * drained again. */
bool td_proof_has_expired(const struct td_pod_snapshot *pod);

/* True if the pod had no TiCDC work when the controller last looked. That data may be too old for
 * an eviction. */
bool td_pod_looks_empty(const struct td_pod_snapshot *pod);

/* True if the pod's hook would pause the changefeeds that lag, and a daemon would be left to
 * resume them. */
bool td_hook_may_end_lag_wait(const struct td_snapshot *snapshot,
			      const struct td_pod_snapshot *pod);

/* True if the pod's drain has waited a minute for a sink that lags, and its hook can take over now.
 * The pod is then treated like any other whose drain is ruled out. */
bool td_lag_rules_out_drain(const struct td_snapshot *snapshot, const struct td_pod_snapshot *pod);

/* True if the pod's drain is ruled out, and no hook would pause the changefeeds that
 * lag. The pod may then stop only while all changefeeds keep up. */
bool td_stop_needs_keeping_up(const struct td_snapshot *snapshot,
			      const struct td_pod_snapshot *pod);

/* True if TiCDC's last responses are fresh enough for an eviction. */
bool td_survey_is_fresh(const struct td_snapshot *snapshot);

/* True if the pod has no TiCDC work, according to results that are fresh enough for an
 * eviction. */
bool td_pod_is_empty_now(const struct td_snapshot *snapshot, const struct td_pod_snapshot *pod);

/* True if the results of all prechecks are recent enough to update, drain or evict a pod. */
bool td_checks_are_fresh(const struct td_snapshot *snapshot);

/* True if, despite the failed check, a new pod would still be created, only without the right
 * sidecar. */
bool td_only_sidecar_fails(const struct td_snapshot *snapshot, const struct td_condition *check);

/* Returns the condition Drainable if the current dry run has proven the release's values wrong, or
 * else NULL. Neither silence nor an undrainable TiCDC proves that. */
const struct td_condition *td_find_wrong_values(const struct td_snapshot *snapshot);

/* Returns a pod whose sidecar has a fault that stops the rollout, or NULL. An update may repair an
 * outdated sidecar, so that counts only with counts_outdated. No fault stops a removal. */
const struct td_pod_snapshot *td_find_faulty_sidecar(const struct td_snapshot *snapshot,
						     bool counts_outdated);

/* True if wrong values keep the pod from being replaced. A broken or drained pod has nothing to
 * lose. */
bool td_dry_run_guards(const struct td_pod_snapshot *pod);

/* True if a request or a rollout could have to wait for a changefeed. If TiCDC is not drained, only
 * a pod without a sidecar waits. */
bool td_may_await_changefeeds(const struct td_snapshot *snapshot);

/* ---- rule 2: a drain that has begun is finished first ---- */

/* True if the controller has begun to drain this pod. TiCDC gives a drained capture no more work,
 * so the controller must go on and replace the pod. */
bool td_own_drain_has_begun(const struct td_pod_snapshot *pod);

/* True if the controller has begun to drain this pod, or has a cause to stop it (stops.h). */
bool td_replacement_started(const struct td_pod_snapshot *pod);

/* True if another pod may have precedence, even over a draining pod (core/guard.h). */
bool td_other_pod_may_stop_first(const struct td_snapshot *snapshot,
				 const struct td_pod_snapshot *pod);

bool td_any_pod_is_terminating(const struct td_snapshot *snapshot);

/* True if a terminating pod waits for the drained pod, or has no other destination. */
bool td_hinders_terminating_pod(const struct td_snapshot *snapshot,
				const struct td_pod_snapshot *drained);

/* True if a pod is terminating, and a preStop hook gives its work time to leave. */
bool td_hook_keeps_any_pod(const struct td_snapshot *snapshot);

/* True if the pod's drain has made no progress for a minute, and slow moves do not explain that.
 * Its capture has not resigned, or all of its work is hopeless, or some of it had stopped
 * replicating before the drain, or a sink lags that no hook would pause. This only changes what the
 * status says. */
bool td_drain_is_blocked(const struct td_snapshot *snapshot, const struct td_pod_snapshot *pod);

/* ---- one disruption at a time ---- */

/* Returns a pod that must become available before the rollout may touch the pod `next`, or NULL if
 * there is none. If next is NULL, returns any unavailable pod. */
const struct td_pod_snapshot *td_find_unavailable_pod(const struct td_snapshot *snapshot,
						      const struct td_pod_snapshot *next);

/* Returns a pod that is terminating, or is new and not available yet. Returns NULL if there is
 * none. Such a pod delays a restart, so that requests for several pods are a rolling restart. */
const struct td_pod_snapshot *td_find_pod_in_transit(const struct td_snapshot *snapshot);

/* True if another pod is missing, or is in transit and takes no work. Readiness does not count,
 * because it may wait for the very stall that this pod's restart would cure. */
bool td_other_pod_is_away(const struct td_snapshot *snapshot, const struct td_pod_snapshot *pod);

/* True if a capture can take this pod's work, and no other pod is missing, in transit, or without a
 * TiCDC that takes work. */
bool td_other_pods_can_take_over(const struct td_snapshot *snapshot,
				 const struct td_pod_snapshot *pod);

/* True if there are fewer pods than expected, or the replacement of an evicted pod does not exist
 * yet. */
bool td_pod_is_missing(const struct td_snapshot *snapshot);

/* True if the pod has been unready for a while, and updating it would not stop a running TiCDC.
 * That is so if TiCDC is already down, or if the update only patches the sidecar's image in
 * place. */
bool td_repair_is_harmless(const struct td_snapshot *snapshot, const struct td_pod_snapshot *pod);

/* True if a recent LIST has confirmed that the pod watch is up to date. */
bool td_watch_is_confirmed(const struct td_snapshot *snapshot);

/* ---- rules 5 and 6: stop if replacing pods does not help, or stops changefeeds ---- */

/* True if the rollout must not replace a pod now, because the last new pod still did not match the
 * SidecarTemplate. The rollout tries again after a backoff, and gives up after TD_REPLACEMENTS_MAX
 * attempts. */
bool td_replacing_is_futile(const struct td_snapshot *snapshot);

/* True if the pod must not be replaced yet, because some changefeeds that replicated when the
 * rollout began have not advanced recently. If pod is NULL: true if the rollout is not complete
 * yet, for the same reason. */
bool td_must_await_progress(const struct td_snapshot *snapshot, const struct td_pod_snapshot *pod);

#endif
