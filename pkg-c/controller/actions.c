/* Builds and sends the API requests that update, drain or evict a pod, and records their
 * results. */
#include "controller/actions.h"

#include "base/log.h"
#include "base/text.h"
#include "controller/plan/stops.h"

#include <stdlib.h>
#include <string.h>

/* After a request that changes a pod, the controller waits before it sends the next. It waits after
 * a success, too, so that the watch has time to show the change. The wait doubles each time that
 * the same request is repeated. */
#define WAIT_FIRST_MS 1000
#define WAIT_MAX_MS 10000

bool td_actions_ready_or_wake(const struct td_actions *actions, struct td_clock *clock)
{
	if (td_queue_is_busy(&actions->call))
		return false;
	return actions->action == TD_ACTION_NONE ||
	       td_clock_reached_or_wake(clock, actions->next_ms);
}

/* Says why a pod was stopped out of the ordinary. After a lost response that may have happened,
 * too, but the controller claims only what it knows. */
static void record_stop(const struct td_actions *actions)
{
	const struct td_object_reference pod = {"v1", "Pod", actions->pod_name, actions->pod_uid};
	const char *reason =
		actions->action == TD_ACTION_DELETE_POD ? "BudgetBypassed" : "RestartedForStall";

	if (actions->justification[0])
		td_event_warn_once(actions->queue->context, &pod, reason, actions->justification);
}

static void on_response(json_t *object, const struct td_error *err, void *userdata)
{
	static const char *const steps[] = {
		[TD_ACTION_UPDATE_IMAGE] = "new_image",	      [TD_ACTION_DRAIN] = "drain_asked_for",
		[TD_ACTION_DELETE_REQUEST] = "drained_again", [TD_ACTION_EVICT] = "evicted",
		[TD_ACTION_DELETE_POD] = "deleted",
	};
	struct td_actions *actions = userdata;
	struct td_pod_history *history =
		td_history_find(&actions->observer->history, actions->pod_uid);
	int64_t now_ms = td_loop_now_ms(actions->queue->context->loop);
	const char *step = steps[actions->action];

	(void)object;
	if (err->code == TD_OK)
		td_log(TD_LOG_INFO, "rollout_step", "pod", actions->pod_name, "step", step, NULL);
	else
		td_log(TD_LOG_WARN, "rollout_step_failed", "pod", actions->pod_name, "step", step,
		       "error", err->text, "message",
		       "the controller tries this step again. If it keeps failing, see what to do: "
		       "kubectl get sidecartemplates -A",
		       NULL);
	if (err->code == TD_OK && td_action_stops_pod(actions->action))
		record_stop(actions);
	if (history)
		td_history_record_action(history, actions->action, err, now_ms);
	td_prechecks_action_ended(actions->observer->prechecks, now_ms);
	actions->next_ms = now_ms + td_backoff_ms(actions->repeats, WAIT_FIRST_MS, WAIT_MAX_MS);
}

/* Returns the options that delete only the object with this uid, and no later one of its name. */
static json_t *delete_options_new(const char *uid)
{
	return json_pack("{s:s, s:s, s:{s:s}}", "apiVersion", "v1", "kind", "DeleteOptions",
			 "preconditions", "uid", uid);
}

/* Builds the eviction or the deletion of the pod. */
static struct td_kube_request build_stop(const struct td_snapshot *snapshot,
					 const struct td_plan *plan)
{
	const struct td_pod_snapshot *pod = plan->pod;
	struct td_kube_request request = {.resource = &td_pods, .name = pod->name};
	json_t *options;

	if (plan->action == TD_ACTION_DELETE_POD) {
		request.verb = TD_KUBE_DELETE;
		request.body = delete_options_new(pod->uid);
		options = request.body;
	} else {
		request.verb = TD_KUBE_CREATE;
		request.subresource = "eviction";
		request.body = td_eviction_new(pod->name, pod->uid);
		options = json_object_get(request.body, "deleteOptions");
	}
	if (td_stop_cuts_grace_period(snapshot, pod))
		(void)json_object_set_new(options, "gracePeriodSeconds",
					  json_integer(TD_SHORT_GRACE_S));
	return request;
}

static struct td_kube_request build_request(const struct td_observer *observer,
					    const struct td_sidecartemplate *template,
					    const struct td_plan *plan)
{
	const struct td_pod_snapshot *pod = plan->pod;

	switch (plan->action) {
	case TD_ACTION_UPDATE_IMAGE:
		return (struct td_kube_request){
			.verb = TD_KUBE_STRATEGIC_MERGE_PATCH,
			.resource = &td_pods,
			.name = pod->name,
			.body = td_image_patch_new(
				template, td_informer_get(observer->context->pods, pod->name)),
		};
	case TD_ACTION_DRAIN:
		return (struct td_kube_request){
			.verb = TD_KUBE_CREATE,
			.resource = &td_drainrequests,
			.body = td_drainrequest_new_for_rollout(pod->drain.name, pod->name,
								template->grace_s,
								TD_DRAINREQUEST_TTL_S),
		};
	case TD_ACTION_DELETE_REQUEST:
		return (struct td_kube_request){
			.verb = TD_KUBE_DELETE,
			.resource = &td_drainrequests,
			.name = pod->drain.name,
			.body = delete_options_new(pod->drain.uid),
		};
	case TD_ACTION_EVICT:
	case TD_ACTION_DELETE_POD:
		return build_stop(&observer->snapshot, plan);
	case TD_ACTION_NONE:
		break;
	}
	abort();
}

void td_actions_start(struct td_actions *actions, const struct td_sidecartemplate *template,
		      const struct td_plan *plan)
{
	const struct td_kube_request request = build_request(actions->observer, template, plan);
	struct td_observer *observer = actions->observer;
	struct td_pod_history *history = td_history_find(&observer->history, plan->pod->uid);
	bool is_repeat =
		actions->action == plan->action && strcmp(actions->pod_uid, plan->pod->uid) == 0;

	actions->action = plan->action;
	actions->repeats = is_repeat ? actions->repeats + 1 : 1;
	(void)td_strlcpy_utf8(actions->pod_name, sizeof(actions->pod_name), plan->pod->name);
	(void)td_strlcpy_utf8(actions->pod_uid, sizeof(actions->pod_uid), plan->pod->uid);
	/* Record the replacement before sending the request. The API server may carry out the
	 * request even if its response is lost. */
	if (plan->action != TD_ACTION_UPDATE_IMAGE)
		td_ledger_commit(&observer->ledger, &observer->snapshot, plan->pod, plan->action);
	if (td_action_stops_pod(plan->action)) {
		(void)td_strlcpy_utf8(observer->stuck_changefeed, TD_NAME_MAX,
				      plan->pod->stuck_changefeed);
		td_plan_justify_stop(&observer->snapshot, plan, actions->justification);
	}
	if (plan->action == TD_ACTION_DRAIN || plan->action == TD_ACTION_DELETE_REQUEST)
		history->drain_asked = true;
	if (plan->action == TD_ACTION_DRAIN)
		td_history_record_drain_sent(history,
					     td_loop_now_ms(actions->queue->context->loop));
	td_queue_send(actions->queue, &actions->call, &request, on_response, actions);
}
