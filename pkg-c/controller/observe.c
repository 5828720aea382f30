/* See observe.h. */
#include "controller/observe.h"

#include "base/memory.h"
#include "base/text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define STEADY_MS 10000
#define FLAPS 6 /* three times Ready, each time for less than that */
#define RENEWAL_MS                                                                                                          \
	60000 /* a kubelet that has not restarted a sidecar by then had no reason to: the image is the one that runs */
#define EMPTY_MS 60000	 /* so long a drained pod counts as empty: a new coordinator of TiCDC may not know of the drain */
#define STUCK_MS 420000	 /* a new pod waits a minute for TiCDC to join, and five for replication */
#define MISSING_MS 60000 /* a new pod comes within that, where nothing is wrong */

/* ---- what only time tells ---- */

static void watch(struct td_facts *facts, size_t at, const struct td_kube_object *pod, const struct td_facts_pod *before,
		  size_t count)
{
	struct td_facts_pod *ret = &facts->seen[at];
	int64_t now_ms = td_loop_now_ms(facts->errand->context->loop);
	bool ready = td_pod_of(pod)->ready;

	*ret = (struct td_facts_pod){.since_ms = now_ms,
				     .was_ready = ready,
				     .is_successor = facts->replaced.pod[0] != '\0',
				     .was_drained = true,
				     .drained_ms = INT64_MIN / 2};
	/* Mostly it stands where it stood, so the search begins there. */
	for (size_t i = 0; i < count; i++) {
		const struct td_facts_pod *its = &before[(at + i) % count];

		if (strcmp(its->uid, pod->uid) == 0) {
			*ret = *its;
			break;
		}
	}
	(void)td_text_copy(ret->uid, sizeof(ret->uid), pod->uid);
	ret->object = pod;
	if (ret->was_ready && now_ms - ret->since_ms >= STEADY_MS)
		ret->changes = 0;
	if (ret->was_ready != ready) {
		ret->since_ms = now_ms;
		ret->changes++;
	}
	ret->was_ready = ready;
	if (!td_rollout_pod_of(pod)->renews)
		ret->renews_since_ms = 0;
	else if (!ret->renews_since_ms)
		ret->renews_since_ms = now_ms;
}

/* ---- one pod ---- */

/* By the pod's uid: a request about a former pod of this name is another one. */
static void name_request(char into[TD_NAME_MAX], const char *pod, const char *uid)
{
	(void)snprintf(into, TD_NAME_MAX, "rollout-%.200s-%.8s", pod, uid);
}

static enum td_plan_drain read_state(const struct td_kube_object *drain)
{
	if (!drain)
		return TD_PLAN_NO_DRAIN;
	if (td_drain_of(drain)->is_drained)
		return TD_PLAN_DRAINED;
	return td_drain_of(drain)->is_over ? TD_PLAN_NOT_DRAINED : TD_PLAN_DRAINS;
}

/* The rollout's own request counts, unless it drains nothing and people have made one: TiCDC would take no second one. */
static void read_drain(struct td_plan_pod *ret, const struct td_informer *drains, const struct td_kube_object *pod)
{
	const struct td_kube_object *other, *theirs = td_drain_choose(drains, pod->name, pod->uid, "", &other);

	name_request(ret->request, pod->name, pod->uid);
	ret->drain = read_state(td_informer_get(drains, ret->request));
	if (!theirs || td_drain_of(theirs)->dry_run || ret->drain == TD_PLAN_DRAINS || ret->drain == TD_PLAN_DRAINED)
		return;
	ret->drain = read_state(theirs);
	ret->is_others = true;
	(void)td_text_copy(ret->request, sizeof(ret->request), theirs->name);
}

/* Another release has added the pod's sidecar, and still has its SidecarTemplate. */
static bool is_of_another(const struct td_facts *facts, const struct td_template *template, const struct td_rollout_pod *pod)
{
	size_t len = strcspn(pod->made_with, "/");
	char name[TD_NAME_MAX];

	td_text_format(name, sizeof(name), "%.*s", (int)len, pod->made_with);
	return strncmp(pod->made_with, template->made_with, len + 1) != 0 && td_informer_get(facts->templates, name);
}

static unsigned find_lacks(const struct td_facts *facts, const struct td_template *template,
			   const struct td_kube_object *pod)
{
	unsigned lacks = td_template_lacks(template, td_rollout_pod_of(pod));
	bool is_compared = strcmp(facts->questions->uid, pod->uid) == 0 && facts->questions->is_alike != TD_TRUTH_OPEN;

	if (template->goal == TD_ROLLOUT_REMOVE && is_of_another(facts, template, td_rollout_pod_of(pod)))
		return TD_LACKS_NOTHING;
	if (!(lacks & TD_LACKS_COMPARISON) || !is_compared)
		return lacks;
	return facts->questions->is_alike == TD_TRUTH_TRUE ? TD_LACKS_IMAGE : TD_LACKS_IMAGE | TD_LACKS_TEXT;
}

static void read_pod(struct td_plan_pod *ret, struct td_facts *facts, const struct td_template *template,
		     const struct td_facts_pod *seen)
{
	const struct td_rollout_pod *pod = td_rollout_pod_of(seen->object);
	bool flaps = seen->changes >= FLAPS, is_steady = td_errand_is_past(facts->errand, seen->since_ms + STEADY_MS);
	bool is_stuck = !pod->pod.ready && td_errand_is_past(facts->errand, seen->since_ms + STUCK_MS);

	*ret = (struct td_plan_pod){
		.name = seen->object->name,
		.trouble = pod->trouble[0] ? pod->trouble
			   : flaps	   ? "its containers start again and again"
			   : is_stuck	   ? "it has been waiting for 7 minutes"
					   : "",
		.refusal = strcmp(facts->last.uid, seen->uid) == 0 ? facts->refusal : "",
		.lacks = find_lacks(facts, template, seen->object),
		.is_outside = template->only[0] && !td_rollout_pod_is_of(pod, template->only),
		.leaves = td_pod_leaves(seen->object) || strcmp(facts->replaced.uid, seen->uid) == 0,
		.is_ready = pod->pod.ready && !flaps,
		.is_steady = is_steady || flaps,
		.renews = seen->renews_since_ms && !td_errand_is_past(facts->errand, seen->renews_since_ms + RENEWAL_MS),
		.is_empty = !pod->pod.ip[0] || (pod->pod.is_down && !pod->pod.ready),
		.is_merged = pod->pod.sidecar != TD_SIDECAR_NONE && !pod->made_with[0],
		.is_successor = seen->is_successor,
	};
	read_drain(ret, facts->errand->context->drains, seen->object);
}

/* A drained pod has no work only while TiCDC drains no other one: that one's work may go to it. With a sidecar it is drained once more when it stops; one
 * without has to be evicted while it is empty for certain. The moment in which it became so has to be seen, so another process begins anew. */
static void judge_drains(struct td_facts *facts)
{
	int64_t now_ms = td_loop_now_ms(facts->errand->context->loop);
	bool is_busy = false;

	for (size_t i = 0; i < facts->plan.count; i++)
		is_busy = is_busy || facts->pods[i].leaves || facts->pods[i].drain == TD_PLAN_DRAINS;
	for (size_t i = 0; i < facts->plan.count; i++) {
		struct td_plan_pod *pod = &facts->pods[i];
		struct td_facts_pod *seen = &facts->seen[i];

		seen->was_open = seen->was_open || pod->drain != TD_PLAN_NOT_DRAINED;
		pod->has_failed_before = !seen->was_open;
		if (pod->drain == TD_PLAN_DRAINED && !seen->was_drained)
			seen->drained_ms = now_ms;
		seen->was_drained = pod->drain == TD_PLAN_DRAINED;
		if (is_busy || now_ms - seen->drained_ms >= EMPTY_MS)
			seen->drained_ms = INT64_MIN / 2;
		if (seen->was_drained && seen->drained_ms < 0 && td_pod_of(seen->object)->sidecar != TD_SIDECAR_RUNS)
			pod->drain = TD_PLAN_WAS_DRAINED;
		pod->has_begun = seen->has_begun =
			(pod->drain == TD_PLAN_WAS_DRAINED && !pod->is_others) ||
			(seen->has_begun && (pod->drain == TD_PLAN_WAS_DRAINED || pod->drain == TD_PLAN_NO_DRAIN));
	}
}

/* What the preflight pod's dry run has found out about a pod without a sidecar. It is repeated soon where no TiCDC has answered. */
static void read_look(struct td_facts *facts, const struct td_kube_object *pod)
{
	const struct td_kube_object *look;
	char name[TD_NAME_MAX];

	if (td_pod_of(pod)->sidecar != TD_SIDECAR_NONE || td_pod_leaves(pod))
		return;
	(void)snprintf(name, sizeof(name), "preflight-%.200s", pod->name);
	look = td_informer_get(facts->errand->context->drains, name);
	if (!look || !td_drain_of(look)->is_over)
		facts->is_looking = true;
	else
		facts->is_silent = facts->is_silent || td_drain_of(look)->is_silent;
}

/* ---- all of them ---- */

/* Another template that would give one of these pods a sidecar, too. */
static const char *find_rival(const struct td_facts *facts, const struct td_kube_object *template)
{
	const struct td_kube_object *other;

	for (size_t i = 0; (other = td_informer_at(facts->templates, i)); i++) {
		if (other == template || !td_template_adds(td_template_of(other)))
			continue;
		for (size_t k = 0; k < facts->plan.count; k++)
			if (td_template_selects(td_template_of(other), td_rollout_pod_of(facts->seen[k].object)))
				return other->name;
	}
	return "";
}

/* Those with the labels, without TiCDC's container where another one has it: if none has, its name is wrong, and all count. */
static void read_pods(struct td_facts *facts, const struct td_template *template)
{
	const struct td_informer *pods = facts->errand->context->pods;
	struct td_facts_pod *before = facts->seen;
	const struct td_kube_object *pod;
	size_t count = 0, before_count = facts->plan.count;
	bool any_ticdc = false;

	for (size_t i = 0; (pod = td_informer_at(pods, i)); i++) {
		any_ticdc = any_ticdc || td_rollout_pod_has_container(td_rollout_pod_of(pod), template->container);
		count++;
	}
	free(facts->pods);
	facts->pods = td_alloc((count + 1) * sizeof(*facts->pods));
	facts->seen = td_alloc((count + 1) * sizeof(*facts->seen));
	count = 0;
	for (size_t i = 0; (pod = td_informer_at(pods, i)); i++) {
		const struct td_rollout_pod *its = td_rollout_pod_of(pod);

		if (its->is_over || !td_template_selects(template, its) ||
		    (any_ticdc && !td_rollout_pod_has_container(its, template->container)))
			continue;
		watch(facts, count, pod, before, before_count);
		read_pod(&facts->pods[count], facts, template, &facts->seen[count]);
		read_look(facts, pod);
		count++;
	}
	free(before);
	facts->plan.count = count;
	judge_drains(facts);
}

/* The owners say how many pods there should be. Where they may not be read, none gets lost at least. */
static void count_wanted(struct td_facts *facts)
{
	struct td_plan_facts *plan = &facts->plan;
	int64_t count = (int64_t)plan->count, known = facts->questions->makers.wanted;

	if (plan->was_done || count > facts->most)
		facts->most = count;
	plan->wanted = known >= 0 ? known : facts->most;
	if (count >= plan->wanted)
		facts->missing_since_ms = 0;
	else if (!facts->missing_since_ms)
		facts->missing_since_ms = td_loop_now_ms(facts->errand->context->loop);
	plan->is_missing_long =
		facts->missing_since_ms && td_errand_is_past(facts->errand, facts->missing_since_ms + MISSING_MS);
}

static bool has_gone(const struct td_facts *facts, const char *uid)
{
	for (size_t i = 0; i < facts->plan.count; i++)
		if (strcmp(facts->seen[i].uid, uid) == 0)
			return facts->pods[i].leaves;
	return uid[0] != '\0';
}

/* Another process may have replaced a pod for this spec just before it ended. Its status names that pod; what has come after it is a successor. */
static void recall(struct td_facts *facts, const struct td_template *template)
{
	bool in_vain = strcmp(template->reason, "InVain") == 0, is_gone = has_gone(facts, template->pod_uid);
	const struct td_kube_object *drain;
	char request[TD_NAME_MAX];

	name_request(request, template->pod, template->pod_uid);
	drain = td_informer_get(facts->errand->context->drains, request);
	for (size_t i = 0; i < facts->plan.count; i++) {
		const struct td_facts_pod *seen = &facts->seen[i];
		bool is_later =
			drain && td_rollout_pod_of(seen->object)->created_wall_ms >= td_drain_of(drain)->created_wall_ms;

		facts->pods[i].is_successor = facts->seen[i].is_successor =
			is_gone ? is_later || strcmp(seen->object->name, template->pod) == 0
				: in_vain && strcmp(seen->uid, template->pod_uid) == 0;
	}
	if (!is_gone)
		return;
	(void)td_text_copy(facts->replaced.pod, sizeof(facts->replaced.pod), template->pod);
	(void)td_text_copy(facts->replaced.uid, sizeof(facts->replaced.uid), template->pod_uid);
}

void td_facts_gather(struct td_facts *facts, const struct td_kube_object *object, bool is_new)
{
	const struct td_template *template = td_template_of(object);
	struct td_plan_facts *plan = &facts->plan;

	facts->is_silent = facts->is_looking = false;
	read_pods(facts, template);
	if (is_new) {
		recall(facts, template);
		plan->was_done = template->reason[0] && template->since[TD_CONDITION_READY].truth == TD_TRUTH_TRUE;
		if (!facts->missing_since_ms || plan->is_missing_long) /* else one is on its way, whatever the spec says */
			facts->most = plan->was_done ? 0 : template->pods;
	} else if (has_gone(facts, facts->last.uid)) { /* also when the answer to its eviction was lost */
		facts->replaced = facts->last;
	}
	count_wanted(facts);
	plan->goal = template->goal;
	plan->is_from_release = template->is_from_release;
	plan->only = template->only;
	plan->selector = facts->errand->context->config->pod_selector;
	plan->rival = find_rival(facts, object);
	plan->pods = facts->pods;
	plan->replaced = facts->replaced.pod;
	plan->answers = facts->questions->conditions;
	plan->silence = facts->questions->silence;
	plan->about = SIZE_MAX;
	for (size_t i = 0; i < plan->count; i++)
		if (facts->questions->is_complete && strcmp(facts->questions->uid, facts->seen[i].uid) == 0)
			plan->about = i;
}

void td_facts_done(struct td_facts *facts)
{
	free(facts->pods);
	free(facts->seen);
}
