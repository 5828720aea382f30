/* Implements overview.h. No state of a pod or a report counts for ever, because it would keep
 * changefeeds paused until a person acts. */
#include "autopause/overview.h"

#include "pause/steps.h"

/* A pod that outlasts its grace period by this much no longer counts as terminating. */
#define STUCK_POD_MS 30000
/* The metrics assume that a drain without a result takes the default grace period. */
#define USUAL_GRACE_MS 600000

static bool is_report_of_cluster(const struct td_context *context,
				 const struct td_drainrequest *drain)
{
	return drain->report_of[0] && td_drainrequest_concerns_cluster(
					      drain, context->config->pod_selector, context->pods);
}

static bool has_open_pause(const struct td_context *context, const struct td_kube_object *object)
{
	const struct td_drainrequest *drain = td_drainrequest_of(object);

	return drain->pause.open && is_report_of_cluster(context, drain);
}

bool td_resume_is_stuck(const struct td_pause_summary *pause, int64_t wall_ms)
{
	return pause->due_wall_ms && wall_ms - pause->due_wall_ms >= TD_RESUME_STUCK_MS;
}

static bool is_pausing(const struct td_pause_summary *pause, int64_t wall_ms)
{
	return pause->is_pausing &&
	       td_pause_is_recent(pause->paused_wall_ms, TD_PAUSE_WAIT_MS, wall_ms);
}

static bool is_resuming(const struct td_pause_summary *pause, int64_t wall_ms)
{
	return td_pause_is_recent(pause->claimed_wall_ms, TD_PAUSE_CLAIM_MS, wall_ms);
}

struct td_open_pauses td_open_pauses_find(const struct td_context *context)
{
	int64_t wall_ms = td_loop_wall_ms(context->loop);
	struct td_open_pauses found = {0};
	const struct td_kube_object *object;

	for (size_t i = 0; (object = td_informer_at(context->drains, i)); i++) {
		const struct td_pause_summary *pause = &td_drainrequest_of(object)->pause;

		if (!has_open_pause(context, object))
			continue;
		found.has_any = true;
		found.paused_wall_ms = td_max_ms(found.paused_wall_ms, pause->paused_wall_ms);
		found.may_end_soon |= !td_resume_is_stuck(pause, wall_ms);
		found.is_pausing |= is_pausing(pause, wall_ms);
		found.is_resuming |= is_resuming(pause, wall_ms);
	}
	found.may_be_closing = td_pause_is_recent(found.paused_wall_ms,
						  TD_PAUSE_WAIT_MS + TD_PAUSE_CLOSING_MS, wall_ms);
	return found;
}

static bool has_paused_before(const struct td_kube_object *a, const struct td_kube_object *b)
{
	int64_t a_ms = td_drainrequest_of(a)->pause.paused_wall_ms;
	int64_t b_ms = td_drainrequest_of(b)->pause.paused_wall_ms;

	return a_ms != b_ms ? a_ms < b_ms : strcmp(a->name, b->name) < 0;
}

bool td_open_pauses_is_turn_of(const struct td_context *context, const char *report)
{
	const struct td_kube_object *own = td_informer_get(context->drains, report);
	int64_t wall_ms = td_loop_wall_ms(context->loop);
	const struct td_kube_object *object;

	/* A cache that shows the report's own record also shows all earlier records. */
	if (!own || !td_drainrequest_of(own)->pause.is_pausing)
		return false;
	for (size_t i = 0; (object = td_informer_at(context->drains, i)); i++) {
		const struct td_drainrequest *drain = td_drainrequest_of(object);
		bool is_of_other_pod = strcmp(drain->pod, context->pod_name) != 0;

		if (!is_of_other_pod ||
		    !td_drainrequest_is_of_cluster(drain, context->config->pod_selector))
			continue;
		if (is_pausing(&drain->pause, wall_ms) && has_paused_before(object, own))
			return false;
	}
	return true;
}

bool td_open_pauses_is_alone(const struct td_context *context, const char *report)
{
	const struct td_kube_object *object;

	for (size_t i = 0; (object = td_informer_at(context->drains, i)); i++) {
		const struct td_drainrequest *drain = td_drainrequest_of(object);
		bool is_active = !drain->is_finished || drain->pause.open;

		if (is_active && strcmp(object->name, report) != 0)
			return false;
	}
	return true;
}

const char *td_open_pauses_find_other_claim(const struct td_context *context, const char *report)
{
	int64_t wall_ms = td_loop_wall_ms(context->loop);
	const struct td_kube_object *object;

	for (size_t i = 0; (object = td_informer_at(context->drains, i)); i++) {
		bool is_other =
			has_open_pause(context, object) && strcmp(object->name, report) != 0;

		if (is_other && is_resuming(&td_drainrequest_of(object)->pause, wall_ms))
			return object->name;
	}
	return NULL;
}

const struct td_kube_object *td_open_pauses_next_report(const struct td_context *context,
							const char *after)
{
	const struct td_kube_object *first = NULL;
	const struct td_kube_object *object;

	for (size_t i = 0; (object = td_informer_at(context->drains, i)); i++) {
		if (!has_open_pause(context, object))
			continue;
		if (strcmp(object->name, after) > 0)
			return object;
		if (!first)
			first = object;
	}
	return first;
}

/* Returns the end of a terminating pod's grace period, or 0 for any other pod. In a node shutdown,
 * only the pod's report shows that it terminates. */
static int64_t grace_end_wall_ms(const struct td_context *context,
				 const struct td_kube_object *object)
{
	const struct td_pod *pod = td_pod_of(object);
	const struct td_kube_object *report =
		td_drainrequest_report_for_pod(context->drains, object->name, object->uid);
	const struct td_drainrequest *drain = report ? td_drainrequest_of(report) : NULL;

	if (td_pod_is_terminating(object))
		return pod->deletion_deadline_wall_ms;
	if (!drain || drain->is_finished || td_drainrequest_is_outdated(drain, pod))
		return 0;
	return drain->began_wall_ms + pod->grace_ms;
}

bool td_pod_is_stopping(const struct td_context *context, const struct td_kube_object *pod)
{
	return grace_end_wall_ms(context, pod) > td_loop_wall_ms(context->loop) - STUCK_POD_MS;
}

struct td_pod_overview td_pod_overview_take(const struct td_context *context)
{
	struct td_pod_overview pods = {0};
	const struct td_pod *previous = NULL;
	const struct td_kube_object *object;

	for (size_t i = 0; (object = td_informer_at(context->pods, i)); i++) {
		const struct td_pod *pod = td_pod_of(object);

		pods.lost += pod->is_node_lost && !pod->is_meant_to_end && !pod->is_terminal;
		if (!td_pod_may_serve(pod))
			continue;
		pods.count++;
		pods.has_mixed_revisions |= previous && previous->revision != pod->revision;
		previous = pod;
		pods.started_wall_ms = td_max_ms(pods.started_wall_ms, pod->started_wall_ms);
		if (!pod->ready)
			pods.unready_wall_ms =
				td_max_ms(pods.unready_wall_ms, pod->started_wall_ms);
		pods.running += pod->ip[0] && !pod->is_down;
		pods.has_terminating |= td_pod_is_stopping(context, object);
	}
	for (size_t i = 0; (object = td_informer_at(context->drains, i)); i++) {
		const struct td_drainrequest *drain = td_drainrequest_of(object);

		if (is_report_of_cluster(context, drain))
			pods.stopped_wall_ms =
				td_max_ms(pods.stopped_wall_ms, drain->finished_wall_ms);
	}
	return pods;
}

static int64_t expected_stop_wall_ms(const struct td_drainrequest *report)
{
	return report->is_finished ? report->finished_wall_ms
				   : report->began_wall_ms + USUAL_GRACE_MS;
}

void td_pause_tally_add(struct td_pause_tally *tally, const struct td_drainrequest *drain)
{
	int64_t due_wall_ms = drain->pause.due_wall_ms;

	if (!drain->report_of[0])
		return;
	tally->open += drain->pause.open;
	tally->stop_wall_ms = td_max_ms(tally->stop_wall_ms, expected_stop_wall_ms(drain));
	if (due_wall_ms && (!tally->due_wall_ms || due_wall_ms < tally->due_wall_ms))
		tally->due_wall_ms = due_wall_ms;
}

int64_t td_pause_tally_overdue_ms(const struct td_pause_tally *tally, int64_t wall_ms)
{
	/* A resume is also overdue if no daemon could record that it is due. */
	int64_t due_wall_ms = tally->stop_wall_ms + TD_RESUME_LIMIT_MS;

	if (tally->due_wall_ms)
		due_wall_ms = td_min_ms(due_wall_ms, tally->due_wall_ms);
	return tally->open ? td_max_ms(wall_ms - due_wall_ms, 0) : 0;
}
