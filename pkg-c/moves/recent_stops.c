/* Implements recent_stops.h. */
#include "moves/recent_stops.h"

#include "api/drainrequest.h"
#include "api/pod.h"
#include "base/clock.h"
#include "base/hash.h"
#include "base/memory.h"
#include "base/text.h"

#include <string.h>

/* True if `pod` was deleted before the local pod. Deadlines do not count, because a pod with a
 * later deadline may have made its moves already. */
static bool stops_first(const struct td_context *context, const struct td_kube_object *pod)
{
	const struct td_kube_object *local = td_informer_get(context->pods, context->pod_name);
	int64_t lead_ms;

	if (!pod || pod == local || !td_pod_is_terminating(pod))
		return false;
	if (!local || !td_pod_is_terminating(local))
		return true;
	lead_ms = td_pod_deleted_wall_ms(td_pod_of(local)) - td_pod_deleted_wall_ms(td_pod_of(pod));
	return lead_ms ? lead_ms > 0 : td_pod_deadline_before(pod, local);
}

/* Returns the pod's stop, and adds it if it is new. */
static struct td_recent_stop *ensure_stop(struct td_recent_stops *stops, const char *pod,
					  const char *uid)
{
	char key[TD_NAME_MAX + TD_UID_MAX];
	uint64_t hash;

	td_snprintf_utf8(key, sizeof(key), "%s %s", pod, uid);
	hash = td_hash_string(key);
	for (size_t i = 0; i < stops->count; i++)
		if (stops->at[i].pod == hash)
			return &stops->at[i];
	stops->at = td_realloc(stops->at, (stops->count + 1) * sizeof(*stops->at));
	stops->at[stops->count] = (struct td_recent_stop){.pod = hash, .age_ms = INT64_MAX};
	return &stops->at[stops->count++];
}

static const char *uid_of(const struct td_drainrequest *drain)
{
	return drain->report_of[0] ? drain->report_of : drain->taken_by;
}

static const struct td_kube_object *find_pod(const struct td_context *context,
					     const struct td_drainrequest *drain)
{
	const struct td_kube_object *pod = td_informer_get(context->pods, drain->pod);

	return pod && strcmp(pod->uid, uid_of(drain)) == 0 ? pod : NULL;
}

static bool is_of_other_pod(const struct td_context *context, const struct td_drainrequest *drain)
{
	if (drain->dry_run || strcmp(uid_of(drain), context->pod_uid) == 0)
		return false;
	return td_drainrequest_is_of_cluster(drain, context->config->pod_selector);
}

/* True if the drain is under way, and its pod is not behind the local pod in line. */
static bool is_ahead(const struct td_context *context, const struct td_drainrequest *drain)
{
	if (drain->is_moving || drain->is_drained)
		return true;
	return stops_first(context, find_pod(context, drain));
}

static void add_drain(struct td_recent_stops *stops, const struct td_context *context,
		      const struct td_drainrequest *drain, int64_t age_ms)
{
	struct td_recent_stop *stop = ensure_stop(stops, drain->pod, uid_of(drain));

	stop->exists = find_pod(context, drain) != NULL;
	if (drain->initial.dispatchers > stop->tables)
		stop->tables = drain->initial.dispatchers;
	stop->age_ms = td_min_ms(stop->age_ms, age_ms);
	stop->is_finished |= drain->finished_wall_ms != 0;
	stop->is_drained |= drain->is_drained;
	stop->is_handed_off |= drain->is_handed_off;
	stop->has_moved_work |= drain->left.dispatchers < drain->initial.dispatchers ||
				drain->left.maintainers < drain->initial.maintainers;
}

/* A pod may have no report. A pod on a lost node stays terminating long after its report's end. */
static void add_terminating_pod(struct td_recent_stops *stops, const struct td_context *context,
				const struct td_kube_object *pod)
{
	struct td_recent_stop *stop;

	if (td_drainrequest_report_for_pod(context->drains, pod->name, pod->uid))
		return;
	stop = ensure_stop(stops, pod->name, pod->uid);
	stop->exists = true;
	if (!stop->is_finished)
		stop->age_ms = 0;
}

struct td_recent_stops td_recent_stops_find(const struct td_context *context, int64_t span_ms)
{
	int64_t wall_ms = td_loop_wall_ms(context->loop);
	struct td_recent_stops stops = {0};
	const struct td_kube_object *object;

	for (size_t i = 0; (object = td_informer_at(context->drains, i)); i++) {
		const struct td_drainrequest *drain = td_drainrequest_of(object);
		int64_t age_ms = drain->finished_wall_ms ? wall_ms - drain->finished_wall_ms : 0;

		if (age_ms >= span_ms || !is_of_other_pod(context, drain))
			continue;
		if (drain->finished_wall_ms || is_ahead(context, drain))
			add_drain(&stops, context, drain, age_ms);
	}
	for (size_t i = 0; (object = td_informer_at(context->pods, i)); i++)
		if (stops_first(context, object))
			add_terminating_pod(&stops, context, object);
	return stops;
}
