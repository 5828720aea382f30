/* Maintains the DrainRequests with spec.dryRun that test whether a pod could be drained. Each
 * reconcile creates one missing request, or deletes one outdated request. */
#include "controller/dry_runs.h"

#include "base/hash.h"
#include "base/log.h"
#include "base/text.h"
#include "controller/objects/pod_info.h"

#include <stdio.h>
#include <string.h>

#define PREFIX "preflight-"
#define KEPT_S 600
#define FAILED_KEPT_MS 30000
/* The backoff before the same create or delete is sent again. It gives the watch time to show the
 * effect of the previous request. */
#define REPEAT_FIRST_MS 2000
#define REPEAT_MAX_MS 60000

static void name_request(char into[TD_NAME_MAX], const char *pod)
{
	(void)snprintf(into, TD_NAME_MAX, PREFIX "%.200s", pod);
}

static bool is_renewed(const struct td_dry_runs *dry_runs, const char *pod)
{
	return strcmp(pod, dry_runs->renewed_through) <= 0;
}

const struct td_drainrequest *td_dry_runs_find(const struct td_dry_runs *dry_runs, const char *pod)
{
	const struct td_kube_object *request;
	char name[TD_NAME_MAX];

	if (!is_renewed(dry_runs, pod))
		return NULL;
	name_request(name, pod);
	request = td_informer_get(dry_runs->queue->context->drains, name);
	return request ? td_drainrequest_of(request) : NULL;
}

static bool needs_dry_run(const struct td_kube_object *object)
{
	const struct td_pod_info *pod = td_pod_info_of(object);
	bool is_left_alone = pod->opted_out || pod->pod.is_meant_to_end || pod->pod.is_terminal;

	return pod->pod.sidecar == TD_SIDECAR_NONE && !is_left_alone;
}

/* ---- requests ---- */

static void on_response(json_t *object, const struct td_error *err, void *userdata)
{
	(void)object;
	(void)userdata;
	if (err->code != TD_OK && err->http_status != 409 && err->http_status != 404)
		td_log(TD_LOG_WARN, "preflight", "error", err->text, NULL);
}

/* True if the API request with the hash `key` may be sent now, which the caller must then do. A
 * repeated request must first wait out a backoff. If false, a later reconcile is scheduled. */
static bool take_turn_or_wake(struct td_dry_runs *dry_runs, uint64_t key, struct td_clock *clock)
{
	bool is_repeat = key == dry_runs->request_key;

	if (is_repeat && !td_clock_reached_or_wake(clock, dry_runs->repeat_ms))
		return false;
	if (!td_queue_has_spare_or_wake(dry_runs->queue, clock))
		return false;
	dry_runs->request_key = key;
	dry_runs->repeats = is_repeat ? dry_runs->repeats + 1 : 1;
	dry_runs->repeat_ms =
		clock->now_ms + td_backoff_ms(dry_runs->repeats, REPEAT_FIRST_MS, REPEAT_MAX_MS);
	return true;
}

static void delete_request(struct td_dry_runs *dry_runs, const struct td_kube_object *object,
			   struct td_clock *clock)
{
	const struct td_kube_request request = {
		.verb = TD_KUBE_DELETE, .resource = &td_drainrequests, .name = object->name};

	if (take_turn_or_wake(dry_runs, td_hash_add_text(TD_KUBE_DELETE, object->uid), clock))
		td_queue_send(dry_runs->queue, &dry_runs->call, &request, on_response, dry_runs);
}

static void warn_of_missing_sidecar(struct td_dry_runs *dry_runs, const struct td_kube_object *pod)
{
	const struct td_object_reference subject = {"v1", "Pod", pod->name, pod->uid};
	const struct td_kube_object *other;

	if (strcmp(dry_runs->warned_uid, pod->uid) == 0)
		return;
	for (size_t i = 0; (other = td_informer_at(dry_runs->queue->context->pods, i)); i++) {
		if (td_pod_of(other)->sidecar == TD_SIDECAR_NONE)
			continue;
		(void)td_strlcpy_utf8(dry_runs->warned_uid, sizeof(dry_runs->warned_uid), pod->uid);
		td_events_record(dry_runs->events, &subject, "Warning", "NoSidecar",
				 "Other TiCDC pods have a drain sidecar and this one has none, so "
				 "it would stop undrained: kubectl ticdc-drain rollout");
		return;
	}
}

static void create_request(struct td_dry_runs *dry_runs, const char *name,
			   const struct td_kube_object *pod, bool injection_enabled,
			   struct td_clock *clock)
{
	struct td_kube_request request = {.verb = TD_KUBE_CREATE, .resource = &td_drainrequests};

	if (!take_turn_or_wake(dry_runs, td_hash_add_text(TD_KUBE_CREATE, pod->uid), clock))
		return;
	if (injection_enabled)
		warn_of_missing_sidecar(dry_runs, pod);
	request.body = td_drainrequest_new_dry_run(name, pod->name, KEPT_S);
	td_queue_send(dry_runs->queue, &dry_runs->call, &request, on_response, dry_runs);
}

/* ---- what is outdated ---- */

/* Returns one of this Helm release's finished dry-run DrainRequests whose pod is gone or no longer
 * needs a dry run. Returns NULL if there is none. */
static const struct td_kube_object *find_orphan(const struct td_context *context)
{
	const struct td_kube_object *object;

	for (size_t i = 0; (object = td_informer_at(context->drains, i)); i++) {
		const struct td_drainrequest *drain = td_drainrequest_of(object);
		const struct td_kube_object *pod;

		if (!drain->dry_run || !drain->is_finished ||
		    strncmp(object->name, PREFIX, strlen(PREFIX)) != 0)
			continue;
		if (strcmp(object->name + strlen(PREFIX), drain->pod) != 0 ||
		    drain->selector != td_hash_string(context->config->pod_selector))
			continue;
		pod = td_informer_get(context->pods, drain->pod);
		if (!pod || !needs_dry_run(pod))
			return object;
	}
	return NULL;
}

static bool is_outdated_or_wake(const struct td_dry_runs *dry_runs,
				const struct td_kube_object *pod,
				const struct td_drainrequest *drain, struct td_clock *clock)
{
	int64_t over_ms = drain->finished_wall_ms - clock->wall_ms + clock->now_ms;

	if (!drain->is_finished)
		return false;
	if (!is_renewed(dry_runs, pod->name))
		return true;
	return !drain->is_dry_run && td_clock_reached_or_wake(clock, over_ms + FAILED_KEPT_MS);
}

void td_dry_runs_reconcile(struct td_dry_runs *dry_runs, bool injection_enabled,
			   struct td_clock *clock)
{
	const struct td_context *context = dry_runs->queue->context;
	const struct td_kube_object *pod, *request;
	char name[TD_NAME_MAX];

	if (td_queue_is_busy(&dry_runs->call))
		return;
	request = find_orphan(context);
	if (request) {
		delete_request(dry_runs, request, clock);
		return;
	}
	for (size_t i = 0; (pod = td_informer_at(context->pods, i)); i++) {
		if (!needs_dry_run(pod) || td_pod_is_terminating(pod))
			continue;
		name_request(name, pod->name);
		request = td_informer_get(context->drains, name);
		if (request &&
		    is_outdated_or_wake(dry_runs, pod, td_drainrequest_of(request), clock)) {
			delete_request(dry_runs, request, clock);
			return;
		}
		if (!is_renewed(dry_runs, pod->name))
			(void)td_strlcpy_utf8(dry_runs->renewed_through,
					      sizeof(dry_runs->renewed_through), pod->name);
		if (!request) {
			create_request(dry_runs, name, pod, injection_enabled, clock);
			return;
		}
	}
	dry_runs->request_key = 0;
}
