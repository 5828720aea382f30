/* See plan.h. First which pod comes next, then what is to be said of it: the first thing that applies. */
#include "controller/plan.h"

#include "base/text.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define NONE SIZE_MAX

/* ---- which pod comes next ---- */

enum need { NEEDS_NOTHING, NEEDS_IMAGE, NEEDS_NEW_POD };

/* It is being drained for its replacement, or is empty. */
static bool has_begun(const struct td_plan_pod *pod)
{
	return pod->has_begun || (!pod->is_others && (pod->drain == TD_PLAN_DRAINS || pod->drain == TD_PLAN_DRAINED));
}

static bool is_broken(const struct td_plan_pod *pod)
{
	return !pod->is_ready && pod->is_steady;
}

/* Look wants what AllPods would, and does nothing of it. */
static enum need find_need(const struct td_plan_facts *facts, const struct td_plan_pod *pod)
{
	unsigned lacks = pod->is_outside ? TD_LACKS_NOTHING : pod->lacks;

	if (has_begun(pod) || (facts->goal != TD_ROLLOUT_NEW_PODS && lacks & TD_LACKS_TEXT))
		return NEEDS_NEW_POD;
	return lacks & (TD_LACKS_IMAGE | TD_LACKS_COMPARISON) ? NEEDS_IMAGE : NEEDS_NOTHING;
}

/* It is new, and would have to be replaced again. */
static bool is_in_vain(const struct td_plan_facts *facts, const struct td_plan_pod *pod)
{
	return pod->is_successor && !has_begun(pod) && find_need(facts, pod) == NEEDS_NEW_POD;
}

static int rank(const struct td_plan_facts *facts, const struct td_plan_pod *pod)
{
	bool begun = has_begun(pod) || (pod->drain != TD_PLAN_NO_DRAIN && pod->drain != TD_PLAN_NOT_DRAINED);

	if (pod->leaves || find_need(facts, pod) == NEEDS_NOTHING)
		return 0; /* it stays as it is */
	if (is_broken(pod))
		return begun ? 5 : 4;
	return begun ? 3 : is_in_vain(facts, pod) ? 2 : 1;
}

/* The last one first, as a StatefulSet does it. But the first of those that are broken: it creates no pod behind one that is not Ready. */
static bool comes_before(const struct td_plan_facts *facts, const struct td_plan_pod *a, const struct td_plan_pod *b)
{
	if (rank(facts, a) != rank(facts, b))
		return rank(facts, a) > rank(facts, b);
	return (strverscmp(a->name, b->name) < 0) == is_broken(a);
}

static size_t choose(const struct td_plan_facts *facts)
{
	size_t next = NONE;

	for (size_t i = 0; i < facts->count; i++)
		if (rank(facts, &facts->pods[i]) &&
		    (next == NONE || comes_before(facts, &facts->pods[i], &facts->pods[next])))
			next = i;
	return next;
}

/* What keeps a pod from being touched: another one that is not there for certain. Of two broken pods that are both to be replaced, one must go first. */
static size_t find_hindrance(const struct td_plan_facts *facts, size_t next)
{
	bool next_is_broken = next != NONE && is_broken(&facts->pods[next]);
	size_t found = NONE;

	for (size_t i = 0; i < facts->count; i++) {
		const struct td_plan_pod *pod = &facts->pods[i];

		if (pod->is_ready && pod->is_steady && !pod->renews && !pod->leaves)
			continue;
		if (i == next && (next_is_broken || has_begun(pod)))
			continue;
		if (next_is_broken && is_broken(pod) && !pod->leaves && find_need(facts, pod) != NEEDS_NOTHING)
			continue;
		if (found == NONE || pod->trouble[0])
			found = i;
	}
	return found;
}

/* ---- what is said ---- */

__attribute__((format(printf, 5, 6))) static void say(struct td_plan *plan, enum td_step step, size_t pod,
						      const char *reason, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	(void)vsnprintf(plan->message, sizeof(plan->message), format, args);
	va_end(args);
	plan->step = step;
	plan->pod = pod;
	plan->reason = reason;
}

static const char *stays(const struct td_plan_pod *pod)
{
	return pod->drain == TD_PLAN_DRAINED || pod->drain == TD_PLAN_WAS_DRAINED
		       ? "is drained and gets no work, but is not replaced"
		       : "stays as it is";
}

/* Another pod has to be there first, or this one. */
static void wait_for(const struct td_plan_facts *facts, struct td_plan *plan, size_t i)
{
	const struct td_plan_pod *pod = &facts->pods[i];

	plan->is_stalled = is_broken(pod) && !pod->leaves && pod->trouble[0];
	if (pod->leaves)
		say(plan, TD_STEP_NONE, i, has_begun(pod) ? "Replacing" : "WaitingForPod", "%s stops", pod->name);
	else if (plan->is_stalled)
		say(plan, TD_STEP_ASK, i, "WaitingForPod", "%s does not become Ready: %s. kubectl describe pod %s says more",
		    pod->name, pod->trouble, pod->name);
	else if (pod->renews)
		say(plan, TD_STEP_NONE, i, "NewImage", "%s: its sidecar restarts with the new image. TiCDC does not restart",
		    pod->name);
	else if (pod->is_ready)
		say(plan, TD_STEP_NONE, i, "WaitingForPod", "%s is Ready. The rollout goes on when that has lasted 10 s",
		    pod->name);
	else
		say(plan, TD_STEP_NONE, i, "WaitingForPod", "%s is not Ready yet: kubectl describe pod %s", pod->name,
		    pod->name);
}

static void wait_for_missing(const struct td_plan_facts *facts, struct td_plan *plan, size_t next)
{
	const struct td_condition *maker = &facts->answers[TD_CONDITION_POD_RECREATED];
	bool is_stopped = maker->truth == TD_TRUTH_FALSE;
	char cure[sizeof(maker->message)] = "";

	plan->is_stalled = is_stopped || facts->is_missing_long;
	if (facts->replaced[0] && !plan->is_stalled) {
		say(plan, TD_STEP_ASK, NONE, "Replacing", "%s is being replaced: the new pod is not created yet",
		    facts->replaced);
		return;
	}
	if (next != NONE && is_broken(&facts->pods[next]))
		td_text_format(cure, sizeof(cure),
			       ". A StatefulSet may wait until %s is Ready. To replace that pod, too: kubectl delete pod %s",
			       facts->pods[next].name, facts->pods[next].name);
	else if (maker->truth == TD_TRUTH_UNKNOWN && facts->goal != TD_ROLLOUT_LOOK)
		td_text_format(cure, sizeof(cure), ". If you have scaled in, set rollout to Look, and back to %s",
			       td_rollout_goal_name(facts->goal));
	say(plan, TD_STEP_ASK, NONE, is_stopped ? "Paused" : "WaitingForPod", "there are %zu of %lld pods: %s%s",
	    facts->count, (long long)facts->wanted,
	    is_stopped ? maker->message : "kubectl get events --field-selector type=Warning says why no new pod is created",
	    is_stopped ? "" : cure);
}

/* A pod without a sidecar needs no token, and one that is empty no drain. */
static bool matters(const struct td_plan_facts *facts, const struct td_plan_pod *pod, enum td_condition_type type)
{
	if (type == TD_CONDITION_SIDECARS_AUTHORIZED)
		return facts->goal != TD_ROLLOUT_REMOVE;
	return type != TD_CONDITION_PODS_FOUND || !(pod->is_empty || has_begun(pod));
}

/* True: nothing speaks against a new pod in place of this one. Else that is said. */
static bool may_replace(const struct td_plan_facts *facts, struct td_plan *plan, size_t next)
{
	static const enum td_condition_type needed[] = {TD_CONDITION_EVICTION_ALLOWED, TD_CONDITION_PODS_FOUND,
							TD_CONDITION_SIDECARS_AUTHORIZED, TD_CONDITION_POD_ADMITTED,
							TD_CONDITION_POD_RECREATED};
	const struct td_condition *no = NULL;
	bool is_own;

	if (facts->about != next) {
		say(plan, TD_STEP_ASK, next, "Checking", "may %s be replaced?%s%s", facts->pods[next].name,
		    facts->silence[0] ? " There is no answer yet: " : "", facts->silence);
		return false;
	}
	for (size_t i = 0; i < sizeof(needed) / sizeof(needed[0]); i++)
		if (facts->answers[needed[i]].truth == TD_TRUTH_FALSE && matters(facts, &facts->pods[next], needed[i]))
			no = &facts->answers[needed[i]];
	if (!no)
		return true;
	is_own = strcmp(no->reason, "Paused") == 0 || strcmp(no->reason, "TooOld") == 0;
	plan->is_stalled = true;
	say(plan, TD_STEP_ASK, next, is_own ? no->reason : "Refused", "%s %s: %s", facts->pods[next].name,
	    stays(&facts->pods[next]), no->message);
	return false;
}

/* ---- one pod ---- */

static void replace(const struct td_plan_pod *pod, struct td_plan *plan, size_t next)
{
	plan->is_stalled = !pod->is_empty && pod->drain == TD_PLAN_NOT_DRAINED && !pod->has_failed_before;
	if (pod->is_empty || pod->drain == TD_PLAN_DRAINED)
		say(plan, TD_STEP_EVICT, next, "Replacing", "%s is empty, and is being replaced", pod->name);
	else if (pod->drain == TD_PLAN_WAS_DRAINED)
		say(plan, TD_STEP_FORGET_DRAIN, next, "Draining",
		    "%s was drained before, and may have work again: it is drained once more", pod->name);
	else if (pod->has_failed_before)
		say(plan, TD_STEP_FORGET_DRAIN, next, "Draining", "the last drain of %s has failed: it is tried again",
		    pod->name);
	else if (plan->is_stalled)
		say(plan, TD_STEP_ASK, next, "NotDrained",
		    "%s could not be drained: kubectl get drain %s -o wide says why. To try again: kubectl delete drain %s. "
		    "To replace the pod undrained: kubectl delete pod %s",
		    pod->name, pod->request, pod->request, pod->name);
	else
		say(plan, pod->drain == TD_PLAN_DRAINS ? TD_STEP_NONE : TD_STEP_DRAIN, next, "Draining",
		    "%s is being drained: kubectl get drain %s", pod->name, pod->request);
}

static void work_on(const struct td_plan_facts *facts, struct td_plan *plan, size_t next)
{
	const struct td_plan_pod *pod = &facts->pods[next];
	size_t hindrance = find_hindrance(facts, next);

	if (pod->lacks & TD_LACKS_COMPARISON && !has_begun(pod)) {
		say(plan, TD_STEP_ASK, next, "Checking", "%s is of an older version: does it need more than a new image?",
		    pod->name);
	} else if (pod->drain == TD_PLAN_DRAINS && !pod->is_others && !pod->is_empty) {
		replace(pod, plan, next);
	} else if (is_in_vain(facts, pod)) {
		plan->is_stalled = true;
		say(plan, TD_STEP_NONE, next, "InVain",
		    "%s is new, but does not match the SidecarTemplate: does a policy or another release change new pods? "
		    "kubectl get pod %s -o yaml. When that is fixed, set rollout to Look, and back to %s",
		    pod->name, pod->name, td_rollout_goal_name(facts->goal));
	} else if (hindrance != NONE) {
		wait_for(facts, plan, hindrance);
	} else if (plan->pods > (int64_t)facts->count &&
		   !(is_broken(pod) && (pod->is_empty || find_need(facts, pod) == NEEDS_IMAGE))) {
		wait_for_missing(facts, plan, next); /* no TiCDC that runs is taken away meanwhile */
	} else if (find_need(facts, pod) == NEEDS_NEW_POD) {
		if (may_replace(facts, plan, next))
			replace(pod, plan, next);
	} else if (pod->is_others) {
		say(plan, TD_STEP_NONE, next, "WaitingForPod",
		    "%s is being drained. After that its sidecar gets the new image", pod->name);
	} else {
		say(plan, TD_STEP_NEW_IMAGE, next, "NewImage", "%s: its sidecar gets the new image. TiCDC does not restart",
		    pod->name);
	}
}

/* ---- no pod is to be touched ---- */

static void look(const struct td_plan_facts *facts, struct td_plan *plan, size_t next)
{
	size_t about = next == NONE ? facts->count - 1 : next;

	if (facts->is_missing_long) {
		wait_for_missing(facts, plan, NONE);
		return;
	}
	if (facts->count && !may_replace(facts, plan, about))
		return;
	plan->is_ready = true;
	say(plan, TD_STEP_ASK, about, "Looking",
	    "nothing is changed. rollout: AllPods would bring the sidecar into %lld of %lld pods, one at a time",
	    (long long)(plan->pods - plan->updated), (long long)plan->pods);
}

/* People remove the release's account after Ready, and a sidecar that stays needs it. */
static bool keeps_sidecar(const struct td_plan_facts *facts, struct td_plan *plan)
{
	for (size_t i = 0; i < facts->count; i++) {
		const struct td_plan_pod *pod = &facts->pods[i];

		if (pod->leaves || !(pod->lacks || pod->is_merged))
			continue;
		say(plan, TD_STEP_ASK, i, "NotRemoved", "%s still has the sidecar: %s", pod->name,
		    pod->is_merged ? "it is a part of the owner's pod template. Take it out there (docs/merge.md)"
				   : "rolloutOnly names another owner. Clear that value");
		return true;
	}
	return false;
}

static void say_done(const struct td_plan_facts *facts, struct td_plan *plan)
{
	const struct td_plan_pod *old = NULL, *failed = NULL;
	size_t last = facts->count - 1;

	for (const struct td_plan_pod *pod = facts->pods; pod < facts->pods + facts->count; pod++) {
		old = pod->lacks && !pod->leaves ? pod : old;
		failed = pod == old && pod->drain == TD_PLAN_NOT_DRAINED ? pod : failed;
	}
	plan->is_ready = true;
	if (!old)
		say(plan, TD_STEP_ASK, last, "Complete",
		    facts->goal == TD_ROLLOUT_REMOVE ? "no pod has the sidecar of this release any more"
						     : "all pods match the SidecarTemplate");
	else if (failed)
		say(plan, TD_STEP_ASK, last, "OnlyNewPods",
		    "running pods stay. The drain of %s has failed, and TiCDC may give it no work until it restarts: "
		    "kubectl get drain %s -o wide",
		    failed->name, failed->request);
	else if (facts->only[0] && facts->goal != TD_ROLLOUT_NEW_PODS)
		say(plan, TD_STEP_ASK, last, "OnlyNewPods",
		    "the pods of %s match the SidecarTemplate. Other pods change when they are next created", facts->only);
	else
		say(plan, TD_STEP_ASK, last, "OnlyNewPods",
		    "pods get the current sidecar when they are next created. To replace the running pods, set rollout to "
		    "AllPods");
}

static void rest(const struct td_plan_facts *facts, struct td_plan *plan)
{
	size_t hindrance = find_hindrance(facts, NONE);
	bool has_its = !facts->only[0];

	for (size_t i = 0; i < facts->count; i++)
		has_its = has_its || !facts->pods[i].is_outside;
	/* Later on, TiCDC pods come and go, and that is not the rollout's business, unless one of them is stuck. */
	if (hindrance != NONE)
		wait_for(facts, plan, hindrance);
	if (hindrance != NONE && (!facts->was_done || plan->is_stalled))
		return;
	if (plan->pods > (int64_t)facts->count && (!facts->was_done || facts->is_missing_long)) {
		wait_for_missing(facts, plan, NONE);
		return;
	}
	plan->is_stalled = !has_its || (facts->goal == TD_ROLLOUT_REMOVE && keeps_sidecar(facts, plan));
	if (!has_its) /* with a typing error all would look done */
		say(plan, TD_STEP_ASK, facts->count - 1, "NoPods",
		    "no pod belongs to %s: rolloutOnly must name a StatefulSet, Deployment, TidbCluster or TiCDCGroup",
		    facts->only);
	else if (!plan->is_stalled)
		say_done(facts, plan);
}

static void wait_for_release(const struct td_plan_facts *facts, struct td_plan *plan)
{
	plan->is_stalled = !facts->is_from_release;
	if (facts->is_from_release)
		say(plan, TD_STEP_NONE, NONE, "WaitingForRelease",
		    "the rollout begins when the preflight pod runs the new version: kubectl get pods -l "
		    "app.kubernetes.io/component=preflight");
	else
		say(plan, TD_STEP_NONE, NONE, "WaitingForRelease",
		    "the release has changed since this SidecarTemplate was created. To update it: kubectl ticdc-drain %s",
		    facts->goal == TD_ROLLOUT_LOOK     ? "rollout"
		    : facts->goal == TD_ROLLOUT_REMOVE ? "rollout --remove"
						       : "upgrade");
}

/* ---- the whole ---- */

void td_plan_make(const struct td_plan_facts *facts, struct td_plan *ret)
{
	size_t next = choose(facts);
	bool begun = next != NONE && has_begun(&facts->pods[next]);

	*ret = (struct td_plan){.pods = facts->wanted > 0 ? facts->wanted : (int64_t)facts->count};
	for (size_t i = 0; i < facts->count; i++)
		ret->updated += !facts->pods[i].lacks && !facts->pods[i].leaves && !has_begun(&facts->pods[i]);
	if (!begun && !facts->is_current) {
		wait_for_release(facts, ret);
	} else if (!facts->count && !facts->wanted) {
		ret->is_stalled = true;
		say(ret, TD_STEP_ASK, NONE, "NoPods", "no pod has the labels %s (podSelector)", facts->selector);
	} else if (!begun && facts->rival[0] && (facts->goal != TD_ROLLOUT_REMOVE || next != NONE)) {
		ret->is_stalled = true;
		say(ret, TD_STEP_NONE, NONE, "Conflict",
		    "the SidecarTemplate %s selects the same pods. Each release needs a podSelector that selects only "
		    "its own TiCDC cluster. If one release is too many, set its rollout to Remove, and that of the other to "
		    "AllPods",
		    facts->rival);
	} else if (!begun && facts->goal == TD_ROLLOUT_LOOK) {
		look(facts, ret, next);
	} else if (next != NONE) {
		work_on(facts, ret, next);
	} else {
		rest(facts, ret);
	}
	if (ret->step <= TD_STEP_ASK || !facts->pods[ret->pod].refusal[0])
		return;
	ret->is_stalled = ret->step != TD_STEP_EVICT; /* a budget often allows that a moment later */
	say(ret, ret->step, ret->pod, "Refused", "%s %s. This is tried again: %s", facts->pods[ret->pod].name,
	    stays(&facts->pods[ret->pod]), facts->pods[ret->pod].refusal);
}
