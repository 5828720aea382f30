/* Implements publisher.h. */
#include "reports/publisher.h"

#include "base/text.h"
#include "core/facts.h"
#include "core/stalls.h"
#include "core/status.h"
#include "messages/missing_hook.h"

#include <string.h>

static bool writes(enum td_write decision)
{
	return decision == TD_WRITE_STATUS || decision == TD_WRITE_HELP_WANTED;
}

static bool is_unchanged(const struct td_publisher *publisher,
			 const struct td_status_writer *writer)
{
	return strcmp(td_status_writer_version(writer), publisher->takeover_version) == 0;
}

/* True if the pods have been listed, and the target's pod is not among them. */
static bool is_pod_removed(const struct td_context *context)
{
	return td_informer_staleness_ms(context->pods) >= 0 &&
	       !td_pod_find(context->pods, context->pod_name, context->pod_uid);
}

static enum td_access shown_access(const struct td_publisher *publisher,
				   const struct td_publisher_input *news)
{
	const struct td_outcome *shown = &publisher->shown;
	enum td_access access = td_access_of(&shown->core, &shown->status,
					     td_loop_now_ms(publisher->context->loop));

	if (shown->is_left_to_helper)
		return TD_ACCESS_UNPROVEN;
	/* Report a lost node at once. With TD_ACCESS_UNKNOWN, a process that drains another pod
	 * would wait for TiCDC's first response before it writes the status. */
	if (access == TD_ACCESS_UNKNOWN && news->termination->is_terminating &&
	    news->pod->is_node_lost)
		return TD_ACCESS_UNPROVEN;
	return access;
}

/* Writes `update` to the writer's DrainRequest, if write_policy.c allows it. Returns the policy's
 * decision. The caller fills in only part of `input`, and this function adds the rest. */
static enum td_write sync_object(struct td_publisher *publisher, struct td_status_writer *writer,
				 struct td_write_input input, struct td_status_update update)
{
	const struct td_context *context = publisher->context;
	struct td_drain_status status = *update.status;
	enum td_write decision;

	input.object = td_status_writer_object(writer);
	input.helper = context->is_remote ? context->config->pod_name : NULL;
	input.finality = update.finality;
	input.has_written = td_status_writer_has_written(writer);
	input.is_pod_gone = is_pod_removed(context);
	decision = td_write_decide(&input);

	status.wants_help = decision == TD_WRITE_HELP_WANTED;
	update.status = &status;
	update.is_new_process = input.is_outdated;
	if (input.object && update.core && td_core_status(update.core).capture->id[0])
		update.is_new_process |=
			strcmp(input.object->process, td_core_status(update.core).capture->id) != 0;
	td_status_writer_sync(writer, writes(decision) ? &update : NULL);
	return decision;
}

static enum td_write sync_report(struct td_publisher *publisher,
				 const struct td_publisher_input *news)
{
	const struct td_write_input input = {.access = shown_access(publisher, news),
					     .is_outdated = news->is_report_outdated,
					     .is_refilled = news->is_refilled,
					     .is_unchanged =
						     is_unchanged(publisher, publisher->report)};
	struct td_status_update update = {.status = &publisher->shown.status,
					  .finality = publisher->finality};

	/* Include the capture's ID and work counts only if the drain has run since the pod began to
	 * terminate. desired.pod_terminating is not set before that. */
	if (td_core_status(&publisher->shown.core).desired->pod_terminating)
		update.core = &publisher->shown.core;
	/* No later write takes a changefeed back, and only TiCDC's list shows that it is paused. */
	if (!td_core_awaits_checkpoints(news->core))
		update.lagging = news->lagging;
	if (update.lagging && publisher->finality != TD_IN_PROGRESS)
		td_status_writer_keep_risks(publisher->report, update.lagging);
	return sync_object(publisher, publisher->report, input, update);
}

/* True if the drain has a status that should be written to the user's DrainRequest. */
static bool has_news_for_request(const struct td_publisher *publisher,
				 const struct td_publisher_input *news)
{
	if (publisher->finality != TD_IN_PROGRESS)
		return true;
	if (td_core_status(&publisher->shown.core).state == TD_STATE_IDLE)
		/* The drain has not started, for example because the capture's ID is not known
		 * yet. */
		return false;
	/* When a drained pod terminates, the sidecar verifies that it is still empty. Return false
	 * meanwhile, so that the user's DrainRequest keeps showing Drained. */
	return !news->termination->is_terminating || !news->request.was_drained;
}

/* True if it is time to write the final status to the DrainRequest that a user has created. */
static bool closes_request(const struct td_publisher *publisher,
			   const struct td_publisher_input *news)
{
	bool has_core_ended = td_state_is_terminal(td_core_status(&publisher->shown.core).state);

	/* A request that waits for its pod's restart outlasts the core. */
	if (!news->termination->is_terminating)
		return has_core_ended && !td_phase_is_progressing(publisher->shown.status.phase);
	/* TD_PROVISIONAL means that another pod runs the drain, and has a result. A failure
	 * finishes the DrainRequest at once. Drained does not, because the pod can get new work
	 * until it stops. */
	return publisher->finality == TD_FINAL ||
	       (publisher->finality == TD_PROVISIONAL && has_core_ended);
}

/* Writes the status of the user's DrainRequest. If may_take_over is true, even a status that
 * another pod has written is overwritten. */
static enum td_write sync_request(struct td_publisher *publisher,
				  const struct td_publisher_input *news, bool may_take_over)
{
	const struct td_drainrequest *request = news->request.open;
	struct td_write_input input = {.access = shown_access(publisher, news),
				       .is_unchanged = may_take_over ||
						       is_unchanged(publisher, publisher->request)};
	struct td_status_update update = {.core = &publisher->shown.core,
					  .status = &publisher->shown.status};

	struct td_drain_status restarted;

	if (news->request.is_capture_gone) {
		td_drain_status_for_restarted_capture(
			request->dry_run, news->request.was_drained || request->is_drained,
			&restarted);
		input.access = TD_ACCESS_WORKS;
		update = (struct td_status_update){.status = &restarted, .finality = TD_FINAL};
	} else if (request && !has_news_for_request(publisher, news)) {
		td_status_writer_sync(publisher->request, NULL);
		return TD_WRITE_NOTHING;
	} else if (closes_request(publisher, news)) {
		update.finality = TD_FINAL;
	}
	return sync_object(publisher, publisher->request, input, update);
}

static void sync_duplicate(struct td_publisher *publisher, const struct td_publisher_input *news,
			   bool is_writer)
{
	const struct td_kube_object *duplicate = is_writer ? news->request.duplicate : NULL;
	struct td_drain_status status = {.phase = TD_PHASE_FAILED, .reason = "Duplicate"};

	if (!duplicate ||
	    !td_status_writer_select(publisher->duplicate, duplicate->name, duplicate->uid)) {
		td_status_writer_sync(publisher->duplicate, NULL);
		return;
	}
	td_snprintf_utf8(status.message, sizeof(status.message),
			 "%s is another DrainRequest that already drains the pod %s. Watch that "
			 "one instead: this duplicate does nothing",
			 news->request.name, publisher->context->pod_name);
	(void)sync_object(publisher, publisher->duplicate,
			  (struct td_write_input){.access = TD_ACCESS_WORKS, .is_unchanged = true},
			  (struct td_status_update){.status = &status, .finality = TD_FINAL});
}

/* Records an Event with the result of a terminating pod's drain.
 *
 * If the pod's sidecar has failed, several other pods may try to take over the drain. To avoid
 * duplicate Events, only a pod that has succeeded in writing the DrainRequest records the Event. */
static void record_end(struct td_publisher *publisher)
{
	const struct td_drain_status *status = &publisher->shown.status;

	if (publisher->finality == TD_IN_PROGRESS) {
		publisher->recorded_phase = TD_PHASE_PENDING;
		return;
	}
	if (publisher->recorded_phase == status->phase)
		return;
	if (publisher->context->is_remote && !td_status_writer_has_written(publisher->report))
		return;
	publisher->recorded_phase = status->phase;
	td_event_record(publisher->context, status->is_fault ? "Warning" : "Normal",
			td_phase_name(status->phase), status->message);
}

/* True if the pod's own sidecar is still reading the checkpoints for its report. TiCDC's hook does
 * not wait for that. */
static bool awaits_checkpoints(const struct td_publisher *publisher, const struct td_core *core)
{
	return !publisher->context->is_remote && td_core_awaits_checkpoints(core);
}

/* Warns of the changefeeds at risk once the pod may stop. A helper does so only while it writes
 * the report. */
static void warn_of_lost_rows(struct td_publisher *publisher, const struct td_publisher_input *news,
			      enum td_write decision)
{
	if (publisher->finality == TD_IN_PROGRESS || awaits_checkpoints(publisher, news->core))
		return;
	if (writes(decision) || !publisher->context->is_remote)
		td_risk_warning_send(&publisher->risk_warning,
				     td_status_writer_risks(publisher->report));
}

/* True if the user's DrainRequest may be updated now.
 *
 * To drain another pod that is terminating, a process first claims the drain by writing to the
 * automatically created DrainRequest. While that write is pending, the claim may still be lost. */
static bool may_follow_report(const struct td_publisher *publisher)
{
	return !publisher->context->is_remote ||
	       td_status_writer_flush_state(publisher->report) != TD_FLUSH_PENDING;
}

/* True if the status to write was computed from a stale copy of the DrainRequest, and would undo
 * another writer's verdict: it repeats a Drained that was withdrawn, or ignores a newer proof. */
static bool contradicts_newer_status(const struct td_publisher *publisher,
				     const struct td_publisher_input *news)
{
	const struct td_outcome *outcome = news->outcome;
	const struct td_drainrequest *previous = news->previous;

	if (publisher->shown.is_left_to_helper)
		return !outcome->is_left_to_helper;
	if (publisher->shown.repeats_proof)
		return previous && previous->has_status && !td_drainrequest_has_proof(previous);
	return outcome->repeats_proof && !td_phase_has_proof(publisher->shown.status.phase);
}

/* Names a missing hook in the final status. Until then the hook may still come, or come back. */
static void name_missing_hook(struct td_publisher *publisher, const struct td_publisher_input *news)
{
	struct td_outcome *shown = &publisher->shown;
	enum td_hook_fault fault = td_termination_hook_fault(
		news->termination, td_core_last_response_ms(&shown->core));
	bool is_named = shown->status.hook_fault != TD_HOOK_FAULT_NONE;

	if (publisher->finality != TD_FINAL || is_named || fault == TD_HOOK_FAULT_NONE)
		return;
	td_missing_hook_describe(&shown->core, publisher->context->pod_name, fault, &shown->status);
	shown->status.hook_checksum = news->pod->hook_checksum;
}

void td_publisher_sync(struct td_publisher *publisher, const struct td_publisher_input *news)
{
	bool stays_final = news->finality == TD_FINAL && publisher->finality == TD_FINAL;
	enum td_write decision;

	if (!stays_final || news->is_refilled || contradicts_newer_status(publisher, news))
		publisher->shown = *news->outcome;
	/* A refilled pod and its sidecar may stop at any moment, so the report stays closed. */
	publisher->finality = news->is_refilled ? TD_FINAL : news->finality;
	name_missing_hook(publisher, news);
	if (!news->termination->is_terminating) {
		td_status_writer_sync(publisher->report, NULL);
		decision = sync_request(publisher, news, false);
	} else {
		decision = sync_report(publisher, news);
		warn_of_lost_rows(publisher, news, decision);
		if (writes(decision))
			record_end(publisher);
		if (writes(decision) && may_follow_report(publisher))
			(void)sync_request(publisher, news, true);
		else
			td_status_writer_sync(publisher->request, NULL);
	}
	sync_duplicate(publisher, news, writes(decision));
	publisher->must_step_back = decision == TD_WRITE_STEP_BACK;
}

void td_publisher_stop(struct td_publisher *publisher)
{
	td_status_writer_sync(publisher->report, NULL);
	td_status_writer_sync(publisher->request, NULL);
	td_status_writer_sync(publisher->duplicate, NULL);
}

enum td_flush td_publisher_flush_state(const struct td_publisher *publisher,
				       const struct td_core *core)
{
	const struct td_status_writer *const writers[] = {publisher->report, publisher->request,
							  publisher->duplicate};
	enum td_flush worst = TD_FLUSH_DONE;

	if (awaits_checkpoints(publisher, core))
		return TD_FLUSH_PENDING;
	for (size_t i = 0; i < sizeof(writers) / sizeof(writers[0]); i++)
		if (td_status_writer_flush_state(writers[i]) < worst)
			worst = td_status_writer_flush_state(writers[i]);
	return worst;
}

void td_publisher_take_over(struct td_publisher *publisher, const struct td_kube_object *object)
{
	const struct td_drainrequest *request = td_drainrequest_of(object);

	(void)td_strlcpy_utf8(publisher->takeover_version, sizeof(publisher->takeover_version),
			      object->version);
	if (td_drainrequest_is_provisional(request) && request->is_drained)
		publisher->recorded_phase = TD_PHASE_DRAINED;
}

void td_publisher_init(struct td_publisher *publisher, const struct td_context *context,
		       void (*changed)(void *userdata), void *userdata)
{
	*publisher = (struct td_publisher){
		.context = context,
		.report = td_status_writer_new(context, changed, userdata),
		.request = td_status_writer_new(context, changed, userdata),
		.duplicate = td_status_writer_new(context, changed, userdata),
		.risk_warning = {.context = context},
	};
}

void td_publisher_done(struct td_publisher *publisher)
{
	td_status_writer_free(publisher->report);
	td_status_writer_free(publisher->request);
	td_status_writer_free(publisher->duplicate);
}
