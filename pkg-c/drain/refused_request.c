/* Implements refused_request.h. */
#include "drain/refused_request.h"

#include "api/hook_time.h"
#include "core/guard.h"
#include "core/status.h"
#include "core/way.h"
#include "messages/drain_phrases.h"
#include "messages/message.h"
#include "messages/way_text.h"
#include "reports/marked_pod.h"

/* A drain that TiCDC had begun has taken the pod out of work, and ends like any failed drain. */
static bool is_refused(const struct td_core *core, const struct td_drain_status *status)
{
	const struct td_core_status drain = td_core_status(core);

	if (drain.desired->pod_terminating || !drain.desired->requested)
		return false;
	if (td_marked_pod_is_left_behind(core) || drain.state != TD_STATE_UNDRAINABLE)
		return false;
	return drain.family == TD_FAMILY_UNDRAINABLE || status->plain_stop;
}

/* True if a further request would be refused, too. */
static bool is_refused_for_good(const struct td_core *core)
{
	const struct td_core_status drain = td_core_status(core);

	return drain.family == TD_FAMILY_UNDRAINABLE || td_way_cause_is_lasting(drain.way_cause);
}

/* A passing cause may be over by the time of the eviction, and only a hook would notice that. */
static bool may_await_restart(const struct td_core *core)
{
	const struct td_core_status drain = td_core_status(core);

	if (is_refused_for_good(core))
		return true;
	return td_way_cause_allows_restart(drain.way_cause) && !drain.desired->is_remote;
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

static void describe_restart(const struct td_target_requests *requests, const char *cause,
			     struct td_drain_status *status)
{
	const char *pod = requests->facts->context->pod_name;
	const struct td_core *core = requests->facts->core;

	if (has_timed_out(requests)) {
		status->reason = "TimedOut";
		set_message(status,
			    "%s was NOT restarted: its request timed out before the controller "
			    "evicted it. To see why: kubectl get sidecartemplates",
			    pod);
		return;
	}
	*status = (struct td_drain_status){.phase = TD_PHASE_PENDING,
					   .reason = "WaitingForRestart",
					   .plain_stop = td_way_plain_stop_reason(core)};
	set_message(status, "%s restarts without a drain%s: %s", pod,
		    is_refused_for_good(core) ? "" : ", unless its hook finds that this has passed",
		    cause);
	td_drain_append_hand_off_forecast(core, status);
	td_drain_append_refused_login(core, status);
	set_message(status,
		    "%s. The controller evicts it once all other pods are up, and the stop is safe "
		    "for all changefeeds. Without a controller, delete the pod yourself. To see "
		    "what the eviction waits for: kubectl get sidecartemplates",
		    status->message);
}

static void describe_for_rollout(const struct td_core *core, const char *pod, const char *cause,
				 struct td_drain_status *status)
{
	if (is_refused_for_good(core))
		set_message(status,
			    "the controller replaces %s without a drain: %s. No action is needed",
			    pod, cause);
	else
		set_message(status,
			    "%s was NOT drained: %s. %s. To see how the rollout goes on: kubectl "
			    "get sidecartemplates",
			    pod, cause, td_way_advice(core));
}

static void describe_for_user(const struct td_core *core, const char *pod, const char *cause,
			      struct td_drain_status *status)
{
	set_message(status, "%s was NOT drained, and keeps its work: %s. %s", pod, cause,
		    td_way_advice(core));
	if (!is_refused_for_good(core))
		set_message(status, "%s. To try again, create a new DrainRequest", status->message);
	if (may_await_restart(core)) {
		set_message(status,
			    "%s. To restart it without a drain, create a DrainRequest with "
			    "restartAfterSeconds",
			    status->message);
		return;
	}
	td_drain_append_safe_order(core, status);
	set_message(status, "%s. Only if you cannot wait, restart it: kubectl delete pod %s",
		    status->message, td_message_argument(pod, "POD"));
}

bool td_refused_request_may_go_to_hook(const struct td_target_requests *requests)
{
	const struct td_drainrequest *request = td_target_requests_get_open(requests);
	const struct td_context *context = requests->facts->context;

	if (!request || !(request->restarts_pod || is_of_rollout(requests)))
		return false;
	if (context->is_remote ||
	    !td_hook_has_time_to_pause(&requests->facts->pod, context->config))
		return false;
	return td_core_pause_would_end_wait(requests->facts->core);
}

static void describe_wait_for_lag(const char *pod, struct td_drain_status *status)
{
	set_message(status,
		    "the drain of %s has not begun. Changefeed %s lags by 10 s or more, so a drain "
		    "could make TiCDC lose rows. If that lasts for a minute, the controller evicts "
		    "the pod, whose hook then pauses the changefeed. Without a controller, restart "
		    "it yourself: kubectl delete pod %s",
		    pod, status->awaited_changefeed, td_message_argument(pod, "POD"));
}

void td_refused_request_describe(const struct td_target_requests *requests,
				 struct td_drain_status *status)
{
	const struct td_drainrequest *request = td_target_requests_get_open(requests);
	const struct td_core *core = requests->facts->core;
	const char *pod = requests->facts->context->pod_name;
	char cause[TD_WAY_TEXT_MAX];

	if (status->awaited_changefeed[0] && td_refused_request_may_go_to_hook(requests))
		describe_wait_for_lag(pod, status);
	if (!request || !is_refused(core, status))
		return;
	(void)td_way_format_cause(core, cause);
	if (request->restarts_pod && may_await_restart(core))
		describe_restart(requests, cause, status);
	else if (is_of_rollout(requests))
		describe_for_rollout(core, pod, cause, status);
	else
		describe_for_user(core, pod, cause, status);
}
