/* Implements refused_request.h. */
#include "drain/refused_request.h"

#include "core/status.h"
#include "messages/advice.h"
#include "messages/drain_phrases.h"
#include "messages/message.h"
#include "reports/marked_pod.h"

/* A drain that TiCDC had begun has taken the pod out of work, and ends like any failed drain. */
static bool is_refused_for_version(const struct td_core *core)
{
	const struct td_core_status drain = td_core_status(core);

	if (drain.desired->pod_terminating || !drain.desired->requested)
		return false;
	if (td_marked_pod_is_left_behind(core))
		return false;
	return drain.state == TD_STATE_UNDRAINABLE && drain.family == TD_FAMILY_UNDRAINABLE;
}

static bool is_of_rollout(const struct td_target_requests *requests)
{
	const struct td_kube_object *request =
		td_informer_get(requests->facts->context->drains, requests->active.name);

	return request && td_drainrequest_is_of_rollout(request);
}

static bool has_timed_out(const struct td_target_requests *requests)
{
	int64_t deadline_ms = requests->active.deadline_ms;

	return deadline_ms && td_loop_now_ms(requests->facts->context->loop) >= deadline_ms;
}

static void describe_restart(const struct td_target_requests *requests,
			     struct td_drain_status *status)
{
	const char *pod = requests->facts->context->pod_name;
	const char *cause = td_drain_undrainable_cause(requests->facts->core);

	if (has_timed_out(requests)) {
		status->reason = "TimedOut";
		set_message(status,
			    "%s was NOT restarted: its request timed out before the controller "
			    "evicted it. To see why: kubectl get sidecartemplates",
			    pod);
		return;
	}
	*status =
		(struct td_drain_status){.phase = TD_PHASE_PENDING, .reason = "WaitingForRestart"};
	set_message(status, "%s restarts without a drain: %s", pod, cause);
	td_drain_append_hand_off_forecast(requests->facts->core, status);
	set_message(status,
		    "%s. The controller evicts it once all other pods are up, and the stop is safe "
		    "for all changefeeds. Without a controller, delete the pod yourself. To see "
		    "what the eviction waits for: kubectl get sidecartemplates",
		    status->message);
}

void td_refused_request_describe(const struct td_target_requests *requests,
				 struct td_drain_status *status)
{
	const struct td_drainrequest *request = td_target_requests_get_open(requests);
	const struct td_core *core = requests->facts->core;
	const char *pod = requests->facts->context->pod_name;

	if (!request || !is_refused_for_version(core))
		return;
	if (request->restarts_pod)
		describe_restart(requests, status);
	else if (is_of_rollout(requests))
		set_message(status,
			    "the controller replaces %s without a drain: %s. No action is needed",
			    pod, td_drain_undrainable_cause(core));
	else
		set_message(status,
			    "%s was NOT drained, and keeps its work: %s. To restart it without a "
			    "drain, create a DrainRequest with "
			    "restartAfterSeconds. " TD_SEE_VERSIONS,
			    pod, td_drain_undrainable_cause(core));
}
