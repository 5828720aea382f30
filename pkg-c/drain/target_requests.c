/* Implements target_requests.h. */
#include "drain/target_requests.h"

#include "base/text.h"
#include "core/polling.h"
#include "core/status.h"

#include <string.h>

/* A DrainRequest may already be past its deadline when the sidecar picks it up. The sidecar then
 * gets this long to check whether the pod is empty anyway. */
#define LATE_PROOF_MS 10000

void td_target_requests_select_report(struct td_target_requests *requests)
{
	const struct td_context *context = requests->facts->context;
	char name[TD_NAME_MAX];

	td_drainrequest_report_name(context->pod_name, context->pod_uid, name);
	(void)td_status_writer_select(requests->report, name, NULL);
}

static void activate(struct td_target_requests *requests, const struct td_kube_object *request)
{
	struct td_loop *loop = requests->facts->context->loop;
	struct td_active_request *active = &requests->active;
	const struct td_drainrequest *drain = td_drainrequest_of(request);
	int64_t now_ms = td_loop_now_ms(loop);

	*active = (struct td_active_request){.since_ms = now_ms};
	(void)td_strlcpy_utf8(active->name, sizeof(active->name), request->name);
	(void)td_strlcpy_utf8(active->uid, sizeof(active->uid), request->uid);
	if (drain->began_wall_ms)
		active->since_ms += drain->began_wall_ms - td_loop_wall_ms(loop);
	if (!drain->timeout_s)
		return;
	active->deadline_ms = active->since_ms + drain->timeout_s * 1000;
	if (active->deadline_ms <= now_ms)
		active->deadline_ms = now_ms + LATE_PROOF_MS;
}

const struct td_drainrequest *td_target_requests_get_open(const struct td_target_requests *requests)
{
	const struct td_drainrequest *request = td_status_writer_object(requests->request);

	return requests->active.uid[0] && request && !request->is_finished ? request : NULL;
}

/* Returns the user's DrainRequest that is to be carried out, or NULL. Sets *ret_other to a second
 * request for the pod, or to NULL. */
static const struct td_kube_object *choose_request(const struct td_target_requests *requests,
						   const struct td_kube_object **ret_other)
{
	const struct td_context *context = requests->facts->context;

	return td_drainrequest_active_for_pod(context->drains, context->pod_name, context->pod_uid,
					      td_core_status(requests->facts->core).capture->id,
					      ret_other);
}

void td_target_requests_select_active(struct td_target_requests *requests)
{
	const struct td_kube_object *other;
	const struct td_kube_object *chosen = choose_request(requests, &other);
	const struct td_drainrequest *request;

	if (!td_status_writer_select(requests->request, chosen ? chosen->name : "",
				     chosen ? chosen->uid : ""))
		return;
	if (!chosen)
		requests->active = (struct td_active_request){0};
	else if (strcmp(requests->active.uid, chosen->uid) != 0)
		activate(requests, chosen);
	request = td_target_requests_get_open(requests);
	if (request && request->is_drained)
		memcpy(requests->active.drained_capture, request->process,
		       sizeof(request->process));
}

void td_target_requests_adopt(struct td_target_requests *requests,
			      const struct td_kube_object *object)
{
	bool is_report = td_drainrequest_of(object)->report_of[0] != '\0';
	struct td_status_writer *writer = is_report ? requests->report : requests->request;

	(void)td_status_writer_select(writer, object->name, is_report ? NULL : object->uid);
	td_status_writer_observe(writer, object);
}

void td_target_requests_set_kept_since(struct td_target_requests *requests, int64_t wall_ms)
{
	requests->active.kept_since_wall_ms = wall_ms;
}

/* Returns a second unfinished DrainRequest for the pod, or NULL. It is redundant, because the first
 * DrainRequest already drains the pod. */
static const struct td_kube_object *find_duplicate(const struct td_target_requests *requests)
{
	const struct td_core *core = requests->facts->core;
	const struct td_drainrequest *request = td_target_requests_get_open(requests);
	const struct td_kube_object *other;

	if (!request || request->dry_run || td_target_requests_capture_is_gone(requests, request))
		return NULL;
	/* While TiCDC may be restarting, do not reject a second DrainRequest for this pod as a
	 * duplicate. It may be meant for the new TiCDC process. */
	if (!td_core_status(core).capture->id[0] || td_core_is_failing(core, TD_REQUEST_STATUS) ||
	    requests->facts->pod.is_down)
		return NULL;
	(void)choose_request(requests, &other);
	return other;
}

struct td_followed_request
td_target_requests_get_followed(const struct td_target_requests *requests)
{
	const struct td_drainrequest *request = td_target_requests_get_open(requests);

	return (struct td_followed_request){
		.open = request,
		.name = requests->active.name,
		.was_drained = requests->active.drained_capture[0] != '\0',
		.is_capture_gone = request && td_target_requests_capture_is_gone(requests, request),
		.duplicate = find_duplicate(requests),
	};
}

bool td_target_requests_capture_is_gone(const struct td_target_requests *requests,
					const struct td_drainrequest *request)
{
	const char *running = td_core_status(requests->facts->core).capture->id;
	const char *wanted =
		request->capture[0] ? request->capture : requests->active.drained_capture;

	return wanted[0] && running[0] && strcmp(wanted, running) != 0;
}

bool td_target_requests_is_report_outdated(const struct td_target_requests *requests)
{
	const struct td_drainrequest *report = td_status_writer_object(requests->report);
	const char *running = td_core_status(requests->facts->core).capture->id;

	if (!report || td_status_writer_has_written(requests->report))
		return false;
	if (report->is_finished && running[0] && strcmp(report->process, running) != 0)
		return true;
	return td_drainrequest_is_outdated(report, &requests->facts->pod);
}

const struct td_drainrequest *
td_target_requests_previous_status(const struct td_target_requests *requests)
{
	if (!requests->facts->termination.is_terminating)
		return td_target_requests_get_open(requests);
	if (td_target_requests_is_report_outdated(requests))
		return NULL;
	return td_status_writer_object(requests->report);
}
