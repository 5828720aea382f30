/* Maintains the DrainRequests with spec.dryRun that test whether a pod could be drained. Each
 * reconcile creates one missing request, or deletes one outdated request. */
#include "controller/previewer.h"

#include "base/hash.h"
#include "base/log.h"
#include "base/text.h"
#include "controller/objects/pod_info.h"
#include "kube/status.h"

#include <stdio.h>
#include <string.h>

#define PREFIX "preflight-"
#define KEPT_S 600
#define FAILED_KEPT_MS 30000
/* The backoff before the same create or delete is sent again. It gives the watch time to show the
 * effect of the previous request. */
#define REPEAT_FIRST_MS 2000
#define REPEAT_MAX_MS 60000
/* On average, one request for each pod is created in CREATE_PERIOD_MS. A burst may use up the
 * allowance of CREATE_BURST_MS. */
#define CREATE_PERIOD_MS FAILED_KEPT_MS
#define CREATE_BURST_MS 60000

#define NOT_RENEWED "the controller could not renew the DrainRequest of a dry run, and tries again"

static void name_request(char into[TD_NAME_MAX], const char *pod)
{
	(void)snprintf(into, TD_NAME_MAX, PREFIX "%.200s", pod);
}

static bool is_renewed(const struct td_previewer *previewer, const char *pod)
{
	return strcmp(pod, previewer->renewed_through) <= 0;
}

const struct td_drainrequest *td_previewer_find(const struct td_previewer *previewer,
						const char *pod)
{
	const struct td_kube_object *request;
	char name[TD_NAME_MAX];

	if (!is_renewed(previewer, pod))
		return NULL;
	name_request(name, pod);
	request = td_informer_get(previewer->queue->context->drains, name);
	return request ? td_drainrequest_of(request) : NULL;
}

static bool needs_dry_run(const struct td_kube_object *object, enum td_sidecar_intent intent)
{
	const struct td_pod_info *pod = td_pod_info_of(object);
	bool is_left_alone = pod->opted_out || pod->pod.is_meant_to_end || pod->pod.is_terminal;

	if (intent == TD_SIDECARS_UNWANTED)
		return false;
	return pod->pod.sidecar == TD_SIDECAR_NONE && !is_left_alone;
}

/* ---- requests ---- */

static void on_response(json_t *object, const struct td_error *err, void *userdata)
{
	const char *message = NOT_RENEWED;

	(void)object;
	(void)userdata;
	if (err->code == TD_OK || err->http_status == 409 || err->http_status == 404)
		return;
	if (td_kube_lacks_permission(err))
		message = NOT_RENEWED ". Check the Helm release's Role and RoleBinding";
	td_log(TD_LOG_WARN, "preflight", "error", err->text, "message", message, NULL);
}

/* True if the API request with the hash `key` may be sent now, which the caller must then do. A
 * repeated request must first wait out a backoff. If false, a later reconcile is scheduled. */
static bool take_turn_or_wake(struct td_previewer *previewer, uint64_t key, struct td_clock *clock)
{
	bool is_repeat = key == previewer->request_key;

	if (is_repeat && !td_clock_reached_or_wake(clock, previewer->repeat_ms))
		return false;
	if (!td_queue_has_spare_or_wake(previewer->queue, clock))
		return false;
	previewer->request_key = key;
	previewer->repeats = is_repeat ? previewer->repeats + 1 : 1;
	previewer->repeat_ms =
		clock->now_ms + td_backoff_ms(previewer->repeats, REPEAT_FIRST_MS, REPEAT_MAX_MS);
	return true;
}

static void delete_request(struct td_previewer *previewer, const struct td_kube_object *object,
			   struct td_clock *clock)
{
	const struct td_kube_request request = {
		.verb = TD_KUBE_DELETE, .resource = &td_drainrequests, .name = object->name};

	if (take_turn_or_wake(previewer, td_hash_add_text(TD_KUBE_DELETE, object->uid), clock))
		td_queue_send(previewer->queue, &previewer->call, &request, on_response, previewer);
}

static void warn_of_missing_sidecar(struct td_previewer *previewer,
				    const struct td_kube_object *pod)
{
	const struct td_object_reference subject = {"v1", "Pod", pod->name, pod->uid};
	const struct td_kube_object *other;

	if (strcmp(previewer->warned_uid, pod->uid) == 0)
		return;
	for (size_t i = 0; (other = td_informer_at(previewer->queue->context->pods, i)); i++) {
		if (td_pod_of(other)->sidecar == TD_SIDECAR_NONE)
			continue;
		(void)td_strlcpy_utf8(previewer->warned_uid, sizeof(previewer->warned_uid),
				      pod->uid);
		td_event_record_for(previewer->queue->context, &subject, "Warning", "NoSidecar",
				    "Unlike other TiCDC pods, this pod has no sidecar, so it would "
				    "stop undrained. To drain and replace all such pods: kubectl "
				    "ticdc-drain rollout");
		return;
	}
}

/* Each request starts a remote drain, which the queue does not limit. So creations have a limit of
 * their own, in case another client keeps deleting the requests. That can be a second controller
 * which reads another mode. */
static void charge_creation(struct td_previewer *previewer, int64_t now_ms)
{
	int64_t pods = 1;

	while (td_informer_at(previewer->queue->context->pods, (size_t)pods))
		pods++;
	if (previewer->refilled_ms < now_ms)
		previewer->refilled_ms = now_ms;
	previewer->refilled_ms += CREATE_PERIOD_MS / pods;
}

static void create_request(struct td_previewer *previewer, const char *name,
			   const struct td_kube_object *pod, enum td_sidecar_intent intent,
			   struct td_clock *clock)
{
	struct td_kube_request request = {.verb = TD_KUBE_CREATE, .resource = &td_drainrequests};

	if (!td_clock_reached_or_wake(clock, previewer->refilled_ms - CREATE_BURST_MS))
		return;
	if (!take_turn_or_wake(previewer, td_hash_add_text(TD_KUBE_CREATE, pod->uid), clock))
		return;
	charge_creation(previewer, clock->now_ms);
	if (intent == TD_SIDECARS_WANTED)
		warn_of_missing_sidecar(previewer, pod);
	request.body = td_drainrequest_new_dry_run(name, pod->name, KEPT_S);
	td_queue_send(previewer->queue, &previewer->call, &request, on_response, previewer);
}

/* ---- what is outdated ---- */

/* Returns one of this Helm release's finished dry-run DrainRequests whose pod is gone or no longer
 * needs a dry run. Returns NULL if there is none. */
static const struct td_kube_object *find_orphan(const struct td_context *context,
						enum td_sidecar_intent intent)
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
		if (!pod || !needs_dry_run(pod, intent))
			return object;
	}
	return NULL;
}

static bool is_outdated_or_wake(const struct td_previewer *previewer,
				const struct td_kube_object *pod,
				const struct td_drainrequest *drain, struct td_clock *clock)
{
	int64_t over_ms = drain->finished_wall_ms - clock->wall_ms + clock->now_ms;

	if (!drain->is_finished)
		return false;
	if (!is_renewed(previewer, pod->name))
		return true;
	if (drain->is_dry_run && !td_drainrequest_awaited_changefeed(drain)[0])
		return false;
	return td_clock_reached_or_wake(clock, over_ms + FAILED_KEPT_MS);
}

void td_previewer_reconcile(struct td_previewer *previewer, enum td_sidecar_intent intent,
			    struct td_clock *clock)
{
	const struct td_context *context = previewer->queue->context;
	const struct td_kube_object *pod, *request;
	char name[TD_NAME_MAX];

	if (td_queue_is_busy(&previewer->call))
		return;
	request = find_orphan(context, intent);
	if (request) {
		delete_request(previewer, request, clock);
		return;
	}
	for (size_t i = 0; (pod = td_informer_at(context->pods, i)); i++) {
		if (!needs_dry_run(pod, intent) || td_pod_is_terminating(pod))
			continue;
		name_request(name, pod->name);
		request = td_informer_get(context->drains, name);
		if (request &&
		    is_outdated_or_wake(previewer, pod, td_drainrequest_of(request), clock)) {
			delete_request(previewer, request, clock);
			return;
		}
		if (!is_renewed(previewer, pod->name))
			(void)td_strlcpy_utf8(previewer->renewed_through,
					      sizeof(previewer->renewed_through), pod->name);
		if (!request) {
			create_request(previewer, name, pod, intent, clock);
			return;
		}
	}
	previewer->request_key = 0;
}
