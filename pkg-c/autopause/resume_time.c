/* Implements resume_time.h. */
#include "autopause/resume_time.h"

#include "autopause/overview.h"
#include "pause/steps.h"

/* A pod's owner creates the next pod within this time after the last has gone or started. */
#define NEXT_POD_MS 30000
/* A pod that is not Ready this long after its start may stay so, and no longer delays a resume. */
#define NEW_POD_READY_MS 30000

void td_resume_time_observe(struct td_resume_time *time)
{
	bool had_terminating = time->has_terminating;

	time->has_terminating = td_pod_overview_take(time->context).has_terminating;
	if (had_terminating || time->has_terminating)
		time->terminating_wall_ms = td_loop_wall_ms(time->context->loop);
}

/* Returns when the last pod went. A daemon that has started since knows that only from the reports.
 * Once the resume is due, a newer pause is a resumer's own, and no sign of a termination. */
static int64_t last_stop_wall_ms(const struct td_resume_time *time,
				 const struct td_pause_summary *pause,
				 const struct td_pod_overview *pods)
{
	int64_t paused_wall_ms = pause->due_wall_ms ? 0 : pause->paused_wall_ms;
	int64_t reported_wall_ms = td_max_ms(pods->stopped_wall_ms, paused_wall_ms);

	return td_max_ms(time->terminating_wall_ms, reported_wall_ms);
}

/* True if a rolling update waits for a new pod that is about to become Ready. The next pod then
 * terminates at once, and would have to pause again what has just been resumed. The resumer's
 * interval begins when the new pod is Ready, and so covers the moment until that deletion. */
static bool is_next_stop_near(const struct td_pod_overview *pods, int64_t wall_ms)
{
	return pods->has_mixed_revisions &&
	       td_pause_is_recent(pods->unready_wall_ms, NEW_POD_READY_MS, wall_ms);
}

/* True if a TiCDC still runs whose stop would restart tables of the resumed changefeeds. */
static bool has_stopping_capture(const struct td_context *context,
				 const struct td_inventory *inventory)
{
	for (size_t i = 0; i < inventory->count; i++) {
		const char *name = inventory->captures[i].pod;
		const struct td_kube_object *pod = td_pod_find(context->pods, name, NULL);

		if (strcmp(name, context->pod_name) == 0)
			return true;
		if (pod && td_pod_is_stopping(context, pod))
			return true;
	}
	return false;
}

bool td_resume_time_has_come(const struct td_resume_time *time, const struct td_kube_object *report,
			     const struct td_inventory *inventory)
{
	const struct td_pause_summary *pause = &td_drainrequest_of(report)->pause;
	const struct td_pod_overview pods = td_pod_overview_take(time->context);
	unsigned joined = inventory ? inventory->joined_pods : pods.running;
	int64_t wall_ms = td_loop_wall_ms(time->context->loop);
	int64_t gone_wall_ms = last_stop_wall_ms(time, pause, &pods);
	int64_t changed_wall_ms = td_max_ms(gone_wall_ms, pods.started_wall_ms);
	/* No pod follows a scale-in, or a pod whose successor was created first. */
	bool may_get_pod =
		joined < pause->pods && td_pause_is_recent(changed_wall_ms, NEXT_POD_MS, wall_ms);

	if (time->is_last)
		return !inventory || !has_stopping_capture(time->context, inventory);
	if (pods.has_terminating)
		return false;
	/* A resume stays due until a further pod stops. */
	if (pause->due_wall_ms > gone_wall_ms)
		return true;
	if (joined && joined >= pods.count && !may_get_pod && !is_next_stop_near(&pods, wall_ms))
		return true;
	return !td_pause_is_recent(gone_wall_ms, TD_RESUME_LIMIT_MS, wall_ms);
}
