/* Chooses the DrainRequests that a target follows. A pod can have several. Users create them to ask
 * for a drain. When the pod terminates, ticdc-drain creates one more, the "report", to show how the
 * drain goes. */
#include "base/text.h"
#include "drain/target_internal.h"

#include <string.h>

/* A DrainRequest may already be past its deadline when the sidecar picks it up. The sidecar then
 * gets this long to check whether the pod is empty anyway. */
#define LATE_PROOF_MS 10000

void td_target_select_report(struct td_target *target)
{
	char name[TD_NAME_MAX];

	td_drainrequest_report_name(target->context->pod_name, target->context->pod_uid, name);
	(void)td_status_writer_select(target->report, name, NULL);
}

static void activate(struct td_target *target, const struct td_kube_object *request)
{
	struct td_loop *loop = target->context->loop;
	struct td_active_request *active = &target->active;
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

const struct td_drainrequest *td_target_open_request(const struct td_target *target)
{
	const struct td_drainrequest *request = td_status_writer_object(target->request);

	return target->active.uid[0] && request && !request->is_finished ? request : NULL;
}

const struct td_kube_object *td_target_choose_request(const struct td_target *target,
						      const struct td_kube_object **ret_other)
{
	const struct td_context *context = target->context;

	return td_drainrequest_active_for_pod(context->drains, context->pod_name, context->pod_uid,
					      core_of(target)->status.id, ret_other);
}

void td_target_select_request(struct td_target *target)
{
	const struct td_kube_object *other;
	const struct td_kube_object *chosen = td_target_choose_request(target, &other);
	const struct td_drainrequest *request;

	if (!td_status_writer_select(target->request, chosen ? chosen->name : "",
				     chosen ? chosen->uid : ""))
		return;
	if (!chosen)
		target->active = (struct td_active_request){0};
	else if (strcmp(target->active.uid, chosen->uid) != 0)
		activate(target, chosen);
	request = td_target_open_request(target);
	if (request && request->is_drained)
		memcpy(target->active.drained_capture, request->process, sizeof(request->process));
}

bool td_target_capture_is_gone(const struct td_target *target,
			       const struct td_drainrequest *request)
{
	const char *running = core_of(target)->status.id;
	const char *wanted =
		request->capture[0] ? request->capture : target->active.drained_capture;

	return wanted[0] && running[0] && strcmp(wanted, running) != 0;
}

bool td_target_is_report_outdated(const struct td_target *target)
{
	const struct td_drainrequest *report = td_status_writer_object(target->report);
	const char *running = core_of(target)->status.id;

	if (!report || td_status_writer_has_written(target->report))
		return false;
	if (report->is_finished && running[0] && strcmp(report->process, running) != 0)
		return true;
	return td_drainrequest_is_outdated(report, &target->pod);
}

const struct td_drainrequest *td_target_previous_status(const struct td_target *target)
{
	if (!target->termination.is_terminating)
		return td_target_open_request(target);
	if (td_target_is_report_outdated(target))
		return NULL;
	return td_status_writer_object(target->report);
}
