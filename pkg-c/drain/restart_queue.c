/* The line is made of the pods in the cache, so the requests of another TiCDC cluster in the
 * namespace do not count. */
#include "drain/restart_queue.h"

#include "api/drainrequest.h"
#include "api/pod.h"
#include "base/hash.h"
#include "core/needs.h"
#include "core/wait_reason.h"
#include "core/status.h"
#include "core/turn.h"
#include "drain/full_stop.h"

#include <string.h>

/* A request loses its turn if it stays unchanged for this long although it could begin. */
#define TURN_MS 120000
/* A restarted pod that has not been replaced this long after its end counts as scaled in. */
#define REPLACEMENT_MS 420000
/* A pod that shows signs of a scale-in gets only this long to be replaced. */
#define SCALE_IN_MS 10000
/* A wait for the same pod gets a Warning after the first of these times. The Warning is repeated
 * before its Event expires. */
#define LONG_WAIT_MS 300000
#define WARNING_REPEAT_MS 1800000

/* The groups of the line, from first to last. */
enum rank {
	/* The pod's own checkpoint has stalled. No other drain can begin before its restart. */
	RANK_SICK,
	/* The drain has begun, or its request takes no turns, like those of a rollout. */
	RANK_UNSTOPPABLE,
	/* The restart may repair the pod, and a budget lets no other pod go meanwhile. */
	RANK_UNREADY,
	RANK_ORDINARY,
	/* The coordinator comes last, so that its role passes to a pod that has restarted. */
	RANK_COORDINATOR,
};

struct queued_request {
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

/* True if the request restarts a pod of this cluster, or has just done so. The controller
 * finishes a deleted request's restart with a request of its own. */
static bool is_recent_restart(const struct td_context *context, const struct td_kube_object *object)
{
	const struct td_drainrequest *request = td_drainrequest_of(object);
	int64_t age_ms = td_loop_wall_ms(context->loop) - request->finished_wall_ms;

	if (request->is_finished && age_ms >= REPLACEMENT_MS)
		return false;
	if (!request->kept_since_wall_ms && !td_drainrequest_is_of_rollout(object))
		return false;
	return request->selector == td_hash_string(context->config->pod_selector);
}

/* True if a pod has the name of the request's pod, or has been created since its drain. */
static bool has_pod_or_replacement(const struct td_context *context,
				   const struct td_drainrequest *request)
{
	int64_t drained_wall_ms = td_max_ms(request->created_wall_ms, request->kept_since_wall_ms);
	const struct td_kube_object *pod;

	for (size_t i = 0; (pod = td_informer_at(context->pods, i)); i++) {
		bool is_newer = td_pod_of(pod)->created_wall_ms >= drained_wall_ms;

		if (td_pod_may_serve(td_pod_of(pod)) &&
		    (is_newer || strcmp(pod->name, request->pod) == 0))
			return true;
	}
	return false;
}

/* Returns the newest report of a later pod with the name of the request's pod, or NULL. */
static const struct td_drainrequest *
find_report_of_replacement(const struct td_context *context, const struct td_drainrequest *request)
{
	int64_t newest_wall_ms = td_max_ms(request->created_wall_ms, request->began_wall_ms);
	const struct td_drainrequest *newest = NULL;
	const struct td_kube_object *object;

	for (size_t i = 0; (object = td_informer_at(context->drains, i)); i++) {
		const struct td_drainrequest *report = td_drainrequest_of(object);
		bool is_of_other_pod =
			report->report_of[0] && strcmp(report->report_of, request->taken_by) != 0;
		bool is_later = report->created_wall_ms > newest_wall_ms;

		if (is_of_other_pod && is_later && strcmp(report->pod, request->pod) == 0) {
			newest = report;
			newest_wall_ms = report->created_wall_ms;
		}
	}
	return newest;
}

/* True if the request's restart does not explain why its pod is missing, and a scale-in does. A
 * sidecar may not read the pods' owner, so it cannot be sure. */
static bool seems_scaled_in(const struct td_context *context, const struct td_drainrequest *request)
{
	const struct td_drainrequest *report = find_report_of_replacement(context, request);
	const struct td_drainrequest *last_drain = report ? report : request;
	int64_t age_ms = td_loop_wall_ms(context->loop) - last_drain->finished_wall_ms;
	int64_t due_wall_ms = request->kept_since_wall_ms + request->restart_s * 1000;

	if (!request->is_finished || !last_drain->is_finished || age_ms < SCALE_IN_MS)
		return false;
	if (td_higher_ordinal_stays(context->pods, request->pod))
		return false;
	return report || request->finished_wall_ms < due_wall_ms;
}

/* Returns a restarted pod whose replacement has yet to be created, or "". */
static const char *find_missing_pod(const struct td_context *context)
{
	const struct td_kube_object *object;

	for (size_t i = 0; (object = td_informer_at(context->drains, i)); i++) {
		const struct td_drainrequest *request = td_drainrequest_of(object);

		if (!is_recent_restart(context, object) || has_pod_or_replacement(context, request))
			continue;
		if (!seems_scaled_in(context, request))
			return request->pod;
	}
	return "";
}

/* True if an open request keeps the pod empty. A classic TiCDC does not always mark such a pod. */
static bool is_kept(const struct td_context *context, const struct td_kube_object *pod)
{
	const struct td_kube_object *request = find_request(context, pod, "");

	return request && td_drainrequest_of(request)->is_drained;
}

static const char *find_pod_away(const struct td_context *context, const struct td_core *core)
{
	/* A pod can be kept without a time limit, which must not put off a cure. */
	bool awaits_kept_pod = !td_core_shows(core, TD_RULE_OWN_STALL);
	const struct td_kube_object *pod;

	for (size_t i = 0; (pod = td_informer_at(context->pods, i)); i++) {
		if (is_local(context, pod) || !td_pod_may_serve(td_pod_of(pod)))
			continue;
		if (td_pod_is_terminating(pod) || (awaits_kept_pod && is_kept(context, pod)))
			return pod->name;
	}
	return find_missing_pod(context);
}

/* ---- the order ---- */

static enum rank rank_of(const struct queued_request *entry, const struct td_core *core)
{
	const struct td_drainrequest *request = td_drainrequest_of(entry->request);

	if (request->has_own_stall && request->restarts_pod)
		return RANK_SICK;
	if (request->is_moving || !request->restarts_pod)
		return RANK_UNSTOPPABLE;
	if (!td_pod_of(entry->pod)->ready)
		return RANK_UNREADY;
	if (strcmp(entry->pod->name, td_core_status(core).peers->coordinator_pod) == 0)
		return RANK_COORDINATOR;
	return RANK_ORDINARY;
}

static bool comes_before(const struct queued_request *a, const struct queued_request *b)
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

static bool has_lost_turn(const struct td_restart_queue *queue, const char *version)
{
	const struct td_strv *versions = &queue->passed_over;

	return td_strv_contains((const char *const *)versions->at, versions->count, version);
}

/* Returns the first entry of the line. Its pod is NULL if the line is empty. */
static struct queued_request find_first(const struct td_restart_queue *queue,
					const struct td_context *context,
					const struct td_core *core)
{
	const struct td_kube_object *pod;
	struct queued_request first = {0};

	for (size_t i = 0; (pod = td_informer_at(context->pods, i)); i++) {
		const char *capture =
			is_local(context, pod) ? td_core_status(core).capture->id : "";
		struct queued_request entry = {.pod = pod,
					       .request = find_request(context, pod, capture)};

		if (!entry.request || has_lost_turn(queue, entry.request->version))
			continue;
		entry.rank = rank_of(&entry, core);
		if (!first.pod || comes_before(&entry, &first))
			first = entry;
	}
	return first;
}

/* Passes over the request with this version, once it has left its turn unused for too long. */
static void time_turn(struct td_restart_queue *queue, const char *version, bool can_begin,
		      int64_t now_ms)
{
	if (!can_begin || strcmp(queue->first, version) != 0)
		queue->first_since_ms = now_ms;
	(void)td_strlcpy_utf8(queue->first, sizeof(queue->first), version);
	if (now_ms - queue->first_since_ms < TURN_MS)
		return;
	td_strv_add(&queue->passed_over, &version, 1);
	td_strv_sort(queue->passed_over.at, queue->passed_over.count);
}

void td_restart_queue_update(struct td_restart_queue *queue, const struct td_context *context,
			     const struct td_core *core, struct td_restart_turn *ret)
{
	const struct queued_request first = find_first(queue, context, core);

	*ret = (struct td_restart_turn){.is_needed = true};
	(void)td_strlcpy_utf8(ret->pod_away, TD_NAME_MAX, find_pod_away(context, core));
	if (!first.pod || is_local(context, first.pod)) {
		queue->first[0] = '\0';
		return;
	}
	(void)td_strlcpy_utf8(ret->pod_ahead, TD_NAME_MAX, first.pod->name);
	time_turn(queue, first.request->version, !td_core_pod_away(core),
		  td_loop_now_ms(context->loop));
}

void td_restart_queue_warn(struct td_restart_queue *queue, const struct td_context *context,
			   const struct td_core *core, const char *message)
{
	const char *awaited = td_core_awaited_pod(core);
	int64_t now_ms = td_loop_now_ms(context->loop);

	if (!awaited || td_core_wait_reason(core) != TD_WAIT_REASON_SLOT)
		return;
	if (strcmp(queue->awaited, awaited) != 0) {
		(void)td_strlcpy_utf8(queue->awaited, sizeof(queue->awaited), awaited);
		queue->warning_due_ms = now_ms + LONG_WAIT_MS;
	}
	if (now_ms < queue->warning_due_ms || td_core_status(core).desired->has_other_writer)
		return;
	queue->warning_due_ms = now_ms + WARNING_REPEAT_MS;
	td_event_record(context, "Warning", "WaitingForSlot", message);
}

void td_restart_queue_done(struct td_restart_queue *queue)
{
	td_strv_done(&queue->passed_over);
	*queue = (struct td_restart_queue){0};
}
