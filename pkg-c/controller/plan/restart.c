/* The controller only reads the request. Its status says since when the pod is kept, so neither an
 * election nor a restart of the controller prolongs that time. If the request is deleted, its
 * restart is in memory alone, until the controller has created its own request to finish the drain.
 */
#include "controller/plan/restart.h"

#include "base/text.h"
#include "controller/plan/plan.h"
#include "controller/plan/rules.h"
#include "core/shared_timing.h"

#include <string.h>

/* A capture can show this late that TiCDC has begun to drain it. */
#define LATE_MARK_MS 15000
/* status.keptSince is rounded down to a second. */
#define ROUNDING_MS 1000
/* A new controller takes up a request that has ended in silence, if that is this recent. */
#define RECENT_END_MS 300000

/* ---- following the drained process ---- */

/* `request` is NULL for a drain whose request asks for nothing more, or is not known. */
static void note_drain(struct td_drained_process *drained, const struct td_drainrequest *request,
		       const struct td_restart_input *input)
{
	const char *capture = request && request->process[0] ? request->process : input->capture;

	if (!drained->is_followed || drained->closed.is_running ||
	    strcmp(drained->capture, capture) != 0)
		*drained = (struct td_drained_process){.is_followed = true};
	drained->restart_is_requested = request && request->restarts_pod;
	drained->keep_ms = request ? request->restart_s * 1000 : 0;
	if (!drained->kept.is_running)
		drained->restarts = input->restarts;
	(void)td_strlcpy_utf8(drained->capture, sizeof(drained->capture), capture);
}

/* True if the pod has been kept as long as the request asks. The controller's own measure is the
 * limit, because the clock of the request's writer may be ahead. */
static bool is_time_up(const struct td_drained_process *drained,
		       const struct td_drainrequest *request, struct td_clock *clock)
{
	int64_t since_ms =
		request->kept_since_wall_ms + ROUNDING_MS - clock->wall_ms + clock->now_ms;

	return drained->kept.is_running &&
	       td_clock_reached_or_wake(clock, td_min_ms(since_ms, drained->kept.since_ms) +
						       drained->keep_ms);
}

static void follow_open_request(struct td_drained_process *drained,
				const struct td_restart_input *input, struct td_clock *clock)
{
	note_drain(drained, input->request, input);
	td_streak_update(&drained->kept, input->request->kept_since_wall_ms != 0, clock->now_ms);
	drained->is_time_up = is_time_up(drained, input->request, clock);
}

/* True if the request has given up a drain that TiCDC had begun in the process that runs now. */
static bool has_left_pod_behind(const struct td_restart_input *input,
				const struct td_pod_snapshot *pod)
{
	const struct td_drainrequest *request = input->request;

	if (!request || !request->is_undrained || !request->kept_since_wall_ms)
		return false;
	return pod->process == TD_PROCESS_DRAINED && strcmp(request->process, input->capture) == 0;
}

/* True if the request has ended because a classic TiCDC does not respond, and the same process is
 * silent now. */
static bool has_met_silence(const struct td_restart_input *input, const struct td_pod_snapshot *pod)
{
	const struct td_drainrequest *request = input->request;

	if (!request || !request->is_unresponsive || !request->is_classic)
		return false;
	if (pod->process != TD_PROCESS_UNREACHABLE || !input->started_wall_ms)
		return false;
	return input->started_wall_ms < request->finished_wall_ms;
}

/* True if a drain that no open request follows may be why the capture does no work. A sidecar
 * repeats the drain of its marked capture even without a request. */
static bool has_trace_of_drain(const struct td_restart_input *input,
			       const struct td_pod_snapshot *pod)
{
	if (pod->process == TD_PROCESS_DRAINED)
		return input->request || pod->sidecar != TD_SIDECAR_NONE;
	return pod->stays_in_office && input->request &&
	       strcmp(input->request->process, input->capture) == 0;
}

/* True if TiCDC has named its capture in response to a question from after the request's end. */
static bool knows_current_capture(const struct td_drained_process *drained,
				  const struct td_restart_input *input)
{
	return input->capture[0] && input->asked_ms >= drained->closed.since_ms;
}

/* True if the process that runs now is the process that the ended request was about. Until a
 * request has drained its pod, it passes to the pod's next process. So it can be gone while its
 * status still names an earlier capture, or none. */
static bool has_missed_capture(const struct td_drained_process *drained,
			       const struct td_restart_input *input)
{
	bool may_have_passed_on = drained->restart_is_requested && !drained->kept.is_running;

	if (drained->restarts != input->restarts)
		return false;
	return !drained->capture[0] ||
	       (may_have_passed_on && knows_current_capture(drained, input));
}

static void follow_closed_request(struct td_drained_process *drained,
				  const struct td_restart_input *input,
				  const struct td_pod_snapshot *pod, const struct td_clock *clock)
{
	bool is_recent =
		input->request && clock->wall_ms - input->request->finished_wall_ms < RECENT_END_MS;
	bool takes_work;
	bool is_other_process;

	if (!drained->restart_is_requested && has_left_pod_behind(input, pod))
		note_drain(drained, input->request, input);
	if (!drained->is_followed && is_recent && has_met_silence(input, pod))
		note_drain(drained, input->request, input);
	if (!drained->is_followed && has_trace_of_drain(input, pod))
		note_drain(drained, NULL, input);
	if (!drained->is_followed)
		return;
	td_streak_update(&drained->closed, true, clock->now_ms);
	if (has_missed_capture(drained, input))
		(void)td_strlcpy_utf8(drained->capture, sizeof(drained->capture), input->capture);
	takes_work = pod->process == TD_PROCESS_ALIVE && !input->lacks_coordinator &&
		     input->asked_ms >= drained->closed.since_ms + LATE_MARK_MS;
	is_other_process = knows_current_capture(drained, input) &&
			   strcmp(input->capture, drained->capture) != 0;
	/* A later drain of the pod is not the drain that has asked for the restart. */
	if (takes_work || is_other_process)
		*drained = (struct td_drained_process){0};
}

static bool is_taken_out(const struct td_drained_process *drained,
			 const struct td_restart_input *input, const struct td_pod_snapshot *pod)
{
	if (!drained->is_followed || pod->terminating || pod->ticdc_down)
		return false;
	/* If the controller cannot reach TiCDC, the request's status has to do. */
	if (pod->process == TD_PROCESS_UNREACHABLE)
		return drained->kept.is_running && drained->restarts == input->restarts &&
		       !pod->node_lost;
	if (!input->capture[0] || strcmp(input->capture, drained->capture) != 0)
		return false;
	if (pod->stays_in_office)
		return true;
	/* TiCDC does not mark every empty capture. An open request keeps it empty anyway. */
	return pod->process == TD_PROCESS_DRAINED ||
	       (drained->kept.is_running && !drained->closed.is_running);
}

/* The drain may be the controller's own, which finishes the restart of a request that has ended. */
static void follow_progress(struct td_drained_process *drained,
			    const struct td_restart_input *input, const struct td_pod_snapshot *pod,
			    struct td_clock *clock)
{
	bool is_silent = has_met_silence(input, pod) && drained->restarts == input->restarts;
	bool has_turn = pod->drain.work_key && !pod->drain.awaits_turn;
	/* The time in which a request comes to end in silence counts, too. */
	bool may_meet_silence = pod->process == TD_PROCESS_UNREACHABLE &&
				pod->drain.phase == TD_DRAIN_RUNNING && !pod->drain.awaits_turn;
	bool is_overdue;

	if (!is_silent && drained->work_key != pod->drain.work_key)
		drained->no_progress = (struct td_streak){0};
	drained->work_key = pod->drain.work_key;
	td_streak_update(&drained->no_progress, has_turn || is_silent || may_meet_silence,
			 clock->now_ms);
	is_overdue = td_streak_lasts_or_wake(&drained->no_progress,
					     td_max_ms(drained->keep_ms, TD_NO_PROGRESS_MS), clock);
	drained->is_blocked = is_overdue && (is_silent || (has_turn && pod->drain.may_go_to_hook));
}

void td_restart_follow(struct td_drained_process *drained, const struct td_restart_input *input,
		       const struct td_pod_snapshot *pod, struct td_clock *clock)
{
	if (input->request && !input->request->is_finished)
		follow_open_request(drained, input, clock);
	else
		follow_closed_request(drained, input, pod, clock);
	drained->is_taken_out = is_taken_out(drained, input, pod);
	if (drained->is_followed)
		follow_progress(drained, input, pod, clock);
}

/* ---- the facts for the snapshot ---- */

bool td_restart_waits_for_slot(const struct td_pod_snapshot *pod,
			       const struct td_drainrequest *report)
{
	/* A pod without a sidecar has no report. A hook of its own would need the slot. */
	bool has_own_hook = pod->sidecar == TD_SIDECAR_NONE && pod->has_hook;

	return pod->needs_destination && (report ? report->waits_for_slot : has_own_hook);
}

/* True if the rollout's next drain is that of another pod, and so would wait for the kept pod. If
 * the rollout needs the kept pod, too, it begins with that. */
static bool hinders_rollout(const struct td_snapshot *snapshot, const struct td_pod_snapshot *kept)
{
	const struct td_pod_snapshot *next = td_plan_next_pod(snapshot);
	bool replaces_pods = snapshot->is_current && snapshot->mode != TD_ROLLOUT_LOOK &&
			     !snapshot->is_switched_off;

	if (!next || next == kept)
		return false;
	if (td_replacement_started(next))
		return next->drain.phase != TD_DRAIN_DONE;
	return replaces_pods && td_pod_need(snapshot->mode, next) == TD_NEED_NEW_POD;
}

static bool hook_can_take_over(const struct td_snapshot *snapshot,
			       const struct td_pod_snapshot *pod)
{
	if (!td_hook_checks_again(pod) || pod->terminating || pod->node_lost)
		return false;
	return !td_other_pod_is_away(snapshot, pod);
}

void td_restart_report(const struct td_drained_process *drained, const struct td_snapshot *snapshot,
		       struct td_pod_snapshot *pod)
{
	pod->is_taken_out = drained->is_taken_out;
	if (!drained->restart_is_requested)
		return;
	pod->restart.is_kept = drained->is_taken_out;
	pod->restart.is_closed = drained->closed.is_running;
	pod->restart.is_keeping_over =
		pod->restart.is_kept && (drained->is_time_up || hinders_rollout(snapshot, pod));
	pod->restart.is_blocked = drained->is_blocked && hook_can_take_over(snapshot, pod);
}
