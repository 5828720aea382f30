/* The requests are found through the cache of the pods, so those of another TiCDC cluster in the
 * namespace do not count. */
#include "drain/restart_queue.h"

#include "api/pod.h"
#include "coordinator/holdup.h"

#include <string.h>

/* A request loses its turn if it has not begun this long after it could have. No daemon may be
 * serving it. */
#define TURN_MS 120000
/* A pod that has not been replaced this long after its end counts as scaled in. */
#define REPLACEMENT_MS 120000
/* A wait for the same pod gets a Warning after the first of these times. The Warning is repeated
 * before its Event expires. */
#define LONG_WAIT_MS 300000
#define WARNING_REPEAT_MS 1800000

/* The groups of the line, from first to last. */
enum rank {
	/* The drain has begun, or its request takes no turns, like those of a rollout. */
	RANK_UNSTOPPABLE,
	/* The restart may repair the pod, and a budget lets no other pod go meanwhile. */
	RANK_UNREADY,
	RANK_ORDINARY,
	/* The coordinator comes last, so that its role passes to a pod that has restarted. */
	RANK_COORDINATOR,
};

struct entry {
	const struct td_kube_object *pod, *request;
	enum rank rank;
};

static bool is_local(const struct td_context *context, const struct td_kube_object *pod)
{
	return strcmp(pod->name, context->pod_name) == 0;
}

/* Returns the open request for the pod's drain, or NULL. `capture` is "" if it is not known. */
static const struct td_kube_object *find_request(const struct td_context *context,
						 const struct td_kube_object *pod,
						 const char *capture)
{
	const struct td_kube_object *other;
	const struct td_kube_object *request = td_drainrequest_active_for_pod(
		context->drains, pod->name, pod->uid, capture, &other);

	return request && !td_drainrequest_of(request)->dry_run ? request : NULL;
}

/* ---- a pod that is away ---- */

static void note_leaving(struct td_restart_queue *queue, const struct td_kube_object *pod,
			 int64_t now_ms)
{
	queue->leaving.seen_ms = now_ms;
	/* A second deletion, such as the kubelet's at the end, can change the pod's times. */
	if (strcmp(queue->leaving.uid, pod->uid) == 0)
		return;
	(void)td_strlcpy_utf8(queue->leaving.name, TD_NAME_MAX, pod->name);
	(void)td_strlcpy_utf8(queue->leaving.uid, TD_UID_MAX, pod->uid);
	queue->leaving.deleted_wall_ms = td_pod_deleted_wall_ms(td_pod_of(pod));
}

/* True if a pod has gone a short while ago, and no pod has been created since its deletion. */
static bool lacks_replacement(const struct td_restart_queue *queue,
			      const struct td_context *context)
{
	int64_t gone_for_ms = td_loop_now_ms(context->loop) - queue->leaving.seen_ms;
	const struct td_kube_object *object;

	if (!queue->leaving.name[0] || gone_for_ms >= REPLACEMENT_MS)
		return false;
	for (size_t i = 0; (object = td_informer_at(context->pods, i)); i++) {
		const struct td_pod *pod = td_pod_of(object);

		if (td_pod_may_serve(pod) && pod->created_wall_ms >= queue->leaving.deleted_wall_ms)
			return false;
	}
	return true;
}

/* True if an open request keeps the pod empty. A classic TiCDC does not always mark such a pod. */
static bool is_kept(const struct td_context *context, const struct td_kube_object *pod)
{
	const struct td_kube_object *request = find_request(context, pod, "");

	return request && td_drainrequest_of(request)->is_drained;
}

static const char *find_pod_away(struct td_restart_queue *queue, const struct td_context *context)
{
	const struct td_kube_object *pod;

	for (size_t i = 0; (pod = td_informer_at(context->pods, i)); i++) {
		if (is_local(context, pod) || !td_pod_may_serve(td_pod_of(pod)))
			continue;
		if (td_pod_is_terminating(pod))
			note_leaving(queue, pod, td_loop_now_ms(context->loop));
		if (td_pod_is_terminating(pod) || is_kept(context, pod))
			return pod->name;
	}
	return lacks_replacement(queue, context) ? queue->leaving.name : "";
}

/* ---- the order ---- */

static enum rank rank_of(const struct entry *entry, const struct td_core *core)
{
	const struct td_drainrequest *request = td_drainrequest_of(entry->request);

	if (request->is_moving || !request->restarts_pod)
		return RANK_UNSTOPPABLE;
	if (!td_pod_of(entry->pod)->ready)
		return RANK_UNREADY;
	if (strcmp(entry->pod->name, core->peers.coordinator_pod) == 0)
		return RANK_COORDINATOR;
	return RANK_ORDINARY;
}

static bool comes_before(const struct entry *a, const struct entry *b)
{
	int64_t a_wall_ms = td_drainrequest_of(a->request)->created_wall_ms;
	int64_t b_wall_ms = td_drainrequest_of(b->request)->created_wall_ms;

	if (a->rank != b->rank)
		return a->rank < b->rank;
	/* Unready pods go by name: a StatefulSet may create no pod behind an unready pod. */
	if (a->rank != RANK_UNREADY && a_wall_ms != b_wall_ms)
		return a_wall_ms < b_wall_ms;
	return strverscmp(a->pod->name, b->pod->name) < 0;
}

static bool has_lost_turn(const struct td_restart_queue *queue, const char *uid)
{
	const struct td_strv *uids = &queue->passed_over;

	return td_strv_contains((const char *const *)uids->at, uids->count, uid);
}

/* Returns the first entry of the line. Its pod is NULL if the line is empty. */
static struct entry find_first(const struct td_restart_queue *queue,
			       const struct td_context *context, const struct td_core *core)
{
	const struct td_kube_object *pod;
	struct entry first = {0};

	for (size_t i = 0; (pod = td_informer_at(context->pods, i)); i++) {
		const char *capture = is_local(context, pod) ? core->status.id : "";
		struct entry entry = {.pod = pod, .request = find_request(context, pod, capture)};

		if (!entry.request || has_lost_turn(queue, entry.request->uid))
			continue;
		entry.rank = rank_of(&entry, core);
		if (!first.pod || comes_before(&entry, &first))
			first = entry;
	}
	return first;
}

/* Passes over the request with this uid, once it has left its turn unused for too long. */
static void time_turn(struct td_restart_queue *queue, const char *uid, bool can_begin,
		      int64_t now_ms)
{
	if (!can_begin || strcmp(queue->first, uid) != 0)
		queue->first_since_ms = now_ms;
	(void)td_strlcpy_utf8(queue->first, sizeof(queue->first), uid);
	if (now_ms - queue->first_since_ms < TURN_MS)
		return;
	td_strv_add(&queue->passed_over, &uid, 1);
	td_strv_sort(queue->passed_over.at, queue->passed_over.count);
}

void td_restart_queue_update(struct td_restart_queue *queue, const struct td_context *context,
			     const struct td_core *core, struct td_restart_turn *ret)
{
	const struct entry first = find_first(queue, context, core);

	*ret = (struct td_restart_turn){.is_needed = true};
	(void)td_strlcpy_utf8(ret->pod_away, TD_NAME_MAX, find_pod_away(queue, context));
	if (!first.pod || is_local(context, first.pod)) {
		queue->first[0] = '\0';
		return;
	}
	(void)td_strlcpy_utf8(ret->pod_ahead, TD_NAME_MAX, first.pod->name);
	time_turn(queue, first.request->uid, !td_core_pod_away(core),
		  td_loop_now_ms(context->loop));
}

void td_restart_queue_warn(struct td_restart_queue *queue, const struct td_context *context,
			   const struct td_core *core, const char *message)
{
	const char *awaited = td_core_awaited_pod(core);
	int64_t now_ms = td_loop_now_ms(context->loop);

	if (!awaited || td_core_holdup(core) != TD_HOLDUP_SLOT)
		return;
	if (strcmp(queue->awaited, awaited) != 0) {
		(void)td_strlcpy_utf8(queue->awaited, sizeof(queue->awaited), awaited);
		queue->warning_due_ms = now_ms + LONG_WAIT_MS;
	}
	if (now_ms < queue->warning_due_ms || core->desired.has_other_writer)
		return;
	queue->warning_due_ms = now_ms + WARNING_REPEAT_MS;
	td_event_record(context, "Warning", "WaitingForSlot", message);
}

void td_restart_queue_done(struct td_restart_queue *queue)
{
	td_strv_done(&queue->passed_over);
	*queue = (struct td_restart_queue){0};
}
