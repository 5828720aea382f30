/* See peers.h. */
#include "drain/peers.h"

#include "base/text.h"
#include "api/pod.h"

#include <string.h>

#define HEAVY                                                                                      \
	(UINT32_MAX / 2) /* one that does not say what it holds gets work only when no other can   \
			  */

/* What is looked at, and from where. */
struct view {
	const struct td_informer *pods;
	const struct td_kube_object *mine; /* my pod; NULL: not known */
	const char *own;		   /* what my capture advertises; "": it is not listed */
	const struct td_probed_capture *seen;
	size_t count;
};

static bool has_capture(const struct view *view, const struct td_kube_object *pod)
{
	for (size_t i = 0; i < view->count; i++)
		if (td_pod_has_address(pod, view->seen[i].capture.address, view->own))
			return true;
	return false;
}

/* Pods that stay and whose capture is not registered yet. */
static unsigned count_starting(const struct view *view)
{
	const struct td_kube_object *pod;
	unsigned count = 0;

	for (size_t i = 0; (pod = td_informer_at(view->pods, i)); i++)
		if (!td_pod_of(pod)->is_meant_to_end)
			count += pod != view->mine && !td_pod_is_terminating(pod) &&
				 !has_capture(view, pod);
	return count;
}

/* One that cannot take work now may soon: one that is down or drained is back when it has
 * restarted, one whose pod leaves when its successor has come. All are listed until that is about
 * to happen, so that there is no moment in which nobody seems to come. */
static void count_other(const struct view *view, const struct td_probed_capture *seen,
			const struct td_kube_object *pod, struct td_node *node,
			struct td_peers *others)
{
	bool is_down = seen->reachability == TD_PROBED_DOWN;
	bool leaves_first = node->terminating && view->mine && td_pod_is_terminating(view->mine) &&
			    td_pod_deadline_before(pod, view->mine);

	others->has_unresponsive =
		others->has_unresponsive || seen->reachability != TD_PROBED_ALIVE;
	others->has_terminating = others->has_terminating || (node->terminating && !is_down);
	others->has_earlier_deadline = others->has_earlier_deadline || (leaves_first && !is_down);
	if (node->liveness > TD_ALIVE) { /* TiCDC drains it, or has done so */
		others->has_draining = others->has_draining ||
				       (node->terminating && node->liveness == TD_DRAINING);
		others->has_drained =
			others->has_drained || (node->terminating && node->liveness == TD_STOPPING);
		if (!others->slot_pod_stays) /* one that can give way is named first */
			(void)td_strlcpy_utf8(others->slot_pod, sizeof(others->slot_pod),
					      pod ? pod->name : seen->capture.id);
		others->slot_pod_stays = others->slot_pod_stays || (pod && !node->terminating &&
								    node->liveness == TD_STOPPING);
	}
	if (leaves_first)
		node->liveness = TD_STOPPING;
	if (node->liveness > TD_ALIVE || is_down)
		others->starting++;
	else
		others->available++;
}

static void look_at(const struct view *view, const struct td_probed_capture *seen, bool is_mine,
		    struct td_nodes *nodes, struct td_peers *others)
{
	const struct td_kube_object *pod =
		td_pod_for_address(view->pods, seen->capture.address, view->own);
	bool says = seen->reachability == TD_PROBED_ALIVE;
	struct td_node *node = &nodes->at[nodes->count];

	*node = (struct td_node){.liveness = (enum td_liveness)seen->status.liveness,
				 .reported = (enum td_liveness)seen->status.liveness,
				 .terminating = pod && td_pod_is_terminating(pod),
				 .load = {says ? seen->counts.maintainers : HEAVY,
					  says ? seen->counts.dispatchers : HEAVY}};
	(void)td_strlcpy_utf8(node->id, sizeof(node->id), seen->capture.id);
	(void)td_strlcpy_utf8(node->address, sizeof(node->address), seen->capture.address);
	if (!is_mine)
		count_other(view, seen, pod, node, others);
	nodes->count += seen->reachability != TD_PROBED_DOWN;
}

bool td_peers_summarize(const struct td_context *context, const char *capture,
			const struct td_probed_capture *seen, size_t count,
			const struct td_error *err, struct td_nodes *ret_nodes,
			struct td_peers *ret)
{
	char own[TD_ADDRESS_MAX] = "";
	struct view view = {.pods = context->pods,
			    .mine = td_informer_get(context->pods, context->pod_name),
			    .own = own,
			    .seen = seen,
			    .count = count};
	unsigned coordinators = 0;

	*ret = (struct td_peers){.registered = td_ticdc_is_no_leader(err)};
	for (size_t i = 0; i < count; i++) {
		if (seen[i].capture.is_coordinator && coordinators++ == 0)
			(void)td_strlcpy_utf8(ret->coordinator, sizeof(ret->coordinator),
					      seen[i].capture.id);
		if (strcmp(seen[i].capture.id, capture) != 0)
			continue;
		ret->registered = true;
		(void)td_strlcpy_utf8(own, sizeof(own), seen[i].capture.address);
	}
	if (coordinators > 1)
		ret->coordinator[0] = '\0';
	for (size_t i = 0; i < count; i++)
		look_at(&view, &seen[i], strcmp(seen[i].capture.id, capture) == 0, ret_nodes, ret);
	ret->starting += count_starting(&view);
	return err->code == TD_OK || td_ticdc_is_no_leader(err);
}

void td_peers_note_started(const struct td_context *context, const struct td_probed_capture *seen,
			   size_t count, struct td_strv *started)
{
	struct td_strv kept = {0};
	const struct td_kube_object *pod;

	for (size_t i = 0; (pod = td_informer_at(context->pods, i)); i++) {
		const char *uid = pod->uid;
		bool has_started =
			td_strv_contains((const char *const *)started->at, started->count, uid);

		for (size_t j = 0; j < count && !has_started; j++)
			has_started = seen[j].reachability == TD_PROBED_ALIVE &&
				      td_pod_has_address(pod, seen[j].capture.address, "");
		if (has_started)
			td_strv_add(&kept, &uid, 1);
	}
	td_strv_sort(kept.at, kept.count);
	td_strv_done(started);
	*started = kept;
}
