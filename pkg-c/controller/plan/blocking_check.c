/* A failed precheck does not keep every pod. Whether it matters depends on how far the pod's
 * replacement has come, and on why the pod is stopped. */
#include "controller/plan/blocking_check.h"

#include "controller/plan/rules.h"
#include "controller/plan/stops.h"

static bool check_matters(const struct td_snapshot *snapshot, const struct td_pod_snapshot *pod,
			  enum td_condition_type type)
{
	bool only_lacks_sidecar =
		td_only_sidecar_fails(snapshot, snapshot->checks.conditions[type]);
	/* In an emergency, replication goes on only if this pod restarts. The pod is then replaced
	 * even if the new pod gets no working sidecar. */
	bool is_emergency = td_stop_is_emergency(snapshot, pod);

	/* The refusal turns injection off, so a drained pod's replacement keeps its own hook. */
	if (snapshot->checks.conditions[type]->cause == TD_CAUSE_OWN_HOOK)
		return !td_replacement_started(pod);
	if (type == TD_CONDITION_POD_ADMITTED)
		return !(is_emergency && only_lacks_sidecar);
	if (type == TD_CONDITION_SIDECARS_AUTHORIZED)
		return snapshot->mode != TD_ROLLOUT_REMOVE && !is_emergency;
	/* PodsFound also tests that a drain can begin, for example that another capture could take
	 * the work. That does not matter if this pod's drain has already begun, or if its TiCDC is
	 * down and needs no drain. */
	if (type == TD_CONDITION_PODS_FOUND)
		return !pod->ticdc_down && !td_replacement_started(pod);
	if (type == TD_CONDITION_DRAINABLE)
		return td_find_wrong_values(snapshot) && td_dry_run_guards(pod);
	if (type == TD_CONDITION_EVICTION_ALLOWED)
		return !td_stop_bypasses_budget(snapshot, pod);
	return true;
}

const struct td_condition *td_blocking_check(const struct td_snapshot *snapshot,
					     const struct td_pod_snapshot *pod)
{
	/* The user is told about the first False condition in this list. Keep EvictionAllowed last:
	 * its message suggests `kubectl delete pod`, which is safe only if no other condition is
	 * False. */
	static const enum td_condition_type required[] = {
		TD_CONDITION_POD_RECREATED,	  TD_CONDITION_POD_ADMITTED,
		TD_CONDITION_SIDECARS_AUTHORIZED, TD_CONDITION_PODS_FOUND,
		TD_CONDITION_DRAINABLE,		  TD_CONDITION_EVICTION_ALLOWED,
	};

	for (size_t i = 0; i < sizeof(required) / sizeof(required[0]); i++) {
		const struct td_condition *condition = snapshot->checks.conditions[required[i]];

		if (condition && condition->status == TD_STATUS_FALSE &&
		    check_matters(snapshot, pod, required[i]))
			return condition;
	}
	return NULL;
}
