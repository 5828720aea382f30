/* The controller only reads the request. Its status says since when the pod is kept, so neither an
 * election nor a restart of the controller prolongs that time. Only the wish of a deleted request
 * is in memory alone, until the controller has created its own request to finish the drain. */
#include "controller/plan/restart.h"

#include "base/text.h"
#include "controller/plan/plan.h"
#include "controller/plan/rules.h"

#include <string.h>

/* A capture can show this late that TiCDC has begun to drain it. */
#define LATE_MARK_MS 15000
/* status.keptSince is rounded down to a second. */
#define ROUNDING_MS 1000
/* A new controller takes up a request that has ended in silence, if that is this recent. */
#define RECENT_END_MS 300000

/* ---- the wish ---- */

/* `request` is NULL for a drain whose request asks for nothing more, or is not known. */
static void make_wish(struct td_restart_wish *wish, const struct td_drainrequest *request,
		      const struct td_restart_input *input)
{
	const char *capture = request && request->process[0] ? request->process : input->capture;

	if (!wish->is_wanted || wish->closed.is_running || strcmp(wish->capture, capture) != 0)
		*wish = (struct td_restart_wish){.is_wanted = true};
	wish->is_last_resort = !request || !request->restarts_pod;
	wish->keep_ms = request ? request->restart_s * 1000 : 0;
	if (!wish->kept.is_running)
		wish->restarts = input->restarts;
	(void)td_strlcpy_utf8(wish->capture, sizeof(wish->capture), capture);
}

/* True if the pod has been kept as long as the request asks. The controller's own measure is the
 * limit, because the clock of the request's writer may be ahead. */
static bool is_time_up(const struct td_restart_wish *wish, const struct td_drainrequest *request,
		       struct td_clock *clock)
{
	int64_t since_ms =
		request->kept_since_wall_ms + ROUNDING_MS - clock->wall_ms + clock->now_ms;

	return wish->kept.is_running &&
	       td_clock_reached_or_wake(clock,
					td_min_ms(since_ms, wish->kept.since_ms) + wish->keep_ms);
}

static void follow_open_request(struct td_restart_wish *wish, const struct td_restart_input *input,
				struct td_clock *clock)
{
	make_wish(wish, input->request, input);
	td_streak_update(&wish->kept, input->request->kept_since_wall_ms != 0, clock->now_ms);
	wish->is_time_up = is_time_up(wish, input->request, clock);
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

static void follow_closed_request(struct td_restart_wish *wish,
				  const struct td_restart_input *input,
				  const struct td_pod_snapshot *pod, const struct td_clock *clock)
{
	bool is_recent =
		input->request && clock->wall_ms - input->request->finished_wall_ms < RECENT_END_MS;
	bool takes_work;
	bool is_other_process;

	if ((!wish->is_wanted || wish->is_last_resort) && has_left_pod_behind(input, pod))
		make_wish(wish, input->request, input);
	if (!wish->is_wanted && is_recent && has_met_silence(input, pod))
		make_wish(wish, input->request, input);
	if (!wish->is_wanted && has_trace_of_drain(input, pod))
		make_wish(wish, NULL, input);
	if (!wish->is_wanted)
		return;
	/* A request can be gone before the controller has learned which capture it was about. */
	if (!wish->capture[0] && wish->restarts == input->restarts)
		(void)td_strlcpy_utf8(wish->capture, sizeof(wish->capture), input->capture);
	td_streak_update(&wish->closed, true, clock->now_ms);
	takes_work = pod->process == TD_PROCESS_ALIVE && !input->lacks_coordinator &&
		     input->asked_ms >= wish->closed.since_ms + LATE_MARK_MS;
	is_other_process = input->capture[0] && strcmp(input->capture, wish->capture) != 0 &&
			   input->asked_ms >= wish->closed.since_ms;
	/* A later drain of the pod is not the drain that has asked for the restart. */
	if (takes_work || is_other_process)
		*wish = (struct td_restart_wish){0};
}

static bool is_taken_out(const struct td_restart_wish *wish, const struct td_restart_input *input,
			 const struct td_pod_snapshot *pod)
{
	if (!wish->is_wanted || pod->terminating || pod->ticdc_down)
		return false;
	/* If the controller cannot reach TiCDC, the request's status has to do. */
	if (pod->process == TD_PROCESS_UNREACHABLE)
		return wish->kept.is_running && wish->restarts == input->restarts &&
		       !pod->node_lost;
	if (!input->capture[0] || strcmp(input->capture, wish->capture) != 0)
		return false;
	if (pod->stays_in_office)
		return true;
	/* TiCDC does not mark every empty capture. An open request keeps it empty anyway. */
	return pod->process == TD_PROCESS_DRAINED ||
	       (wish->kept.is_running && !wish->closed.is_running);
}

/* The drain may be the controller's own, which finishes the restart of a request that has ended. */
static void follow_standstill(struct td_restart_wish *wish, const struct td_restart_input *input,
			      const struct td_pod_snapshot *pod, struct td_clock *clock)
{
	bool is_silent = has_met_silence(input, pod) && wish->restarts == input->restarts;
	bool has_turn = pod->drain.work_key && !pod->drain.awaits_turn;
	/* The time in which a request comes to end in silence counts, too. */
	bool may_meet_silence = pod->process == TD_PROCESS_UNREACHABLE &&
				pod->drain.phase == TD_DRAIN_RUNNING && !pod->drain.awaits_turn;
	bool is_overdue;

	if (!is_silent && wish->work_key != pod->drain.work_key)
		wish->standstill = (struct td_streak){0};
	wish->work_key = pod->drain.work_key;
	td_streak_update(&wish->standstill, has_turn || is_silent || may_meet_silence,
			 clock->now_ms);
	is_overdue = td_streak_lasts_or_wake(&wish->standstill,
					     td_max_ms(wish->keep_ms, TD_STANDSTILL_MS), clock);
	wish->is_blocked = is_overdue && (is_silent || (has_turn && pod->drain.may_go_to_hook));
}

void td_restart_follow(struct td_restart_wish *wish, const struct td_restart_input *input,
		       const struct td_pod_snapshot *pod, struct td_clock *clock)
{
	if (input->request && !input->request->is_finished)
		follow_open_request(wish, input, clock);
	else
		follow_closed_request(wish, input, pod, clock);
	wish->is_taken_out = is_taken_out(wish, input, pod);
	if (wish->is_wanted)
		follow_standstill(wish, input, pod, clock);
}

/* ---- when the restart is due ---- */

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
	bool replaces_pods = snapshot->is_current && snapshot->mode != TD_ROLLOUT_LOOK;

	if (!next || next == kept)
		return false;
	if (td_replacement_started(next))
		return next->drain.phase != TD_DRAIN_DONE;
	return replaces_pods && td_pod_need(snapshot->mode, next) == TD_NEED_NEW_POD;
}

static bool has_stopped_replication(const struct td_snapshot *snapshot,
				    const struct td_pod_snapshot *pod)
{
	return pod->maintainers == TD_MAINTAINER_STUCK || pod->stays_in_office ||
	       snapshot->ticdc.is_leaderless;
}

static bool is_left_to_hook(const struct td_restart_wish *wish, const struct td_pod_snapshot *pod)
{
	return wish->is_blocked && td_hook_checks_again(pod) && !pod->terminating &&
	       !pod->node_lost;
}

enum td_restart td_restart_decide(const struct td_restart_wish *wish,
				  const struct td_snapshot *snapshot,
				  const struct td_pod_snapshot *pod)
{
	if (td_holds_terminating_pod(pod))
		return TD_RESTART_DUE;
	if (wish->is_taken_out && has_stopped_replication(snapshot, pod))
		return TD_RESTART_DUE;
	if (wish->is_last_resort)
		return TD_RESTART_NOT_DUE;
	if (is_left_to_hook(wish, pod) && !td_other_pod_is_away(snapshot, pod))
		return TD_RESTART_BLOCKED;
	if (!wish->is_taken_out)
		return TD_RESTART_NOT_DUE;
	if (wish->closed.is_running || td_hinders_terminating_pod(snapshot, pod))
		return TD_RESTART_DUE;
	if (!wish->is_time_up && !hinders_rollout(snapshot, pod))
		return TD_RESTART_NOT_DUE;
	if (td_pod_is_missing(snapshot) || td_find_pod_in_transit(snapshot))
		return TD_RESTART_AWAITS_REPLACEMENT;
	return TD_RESTART_DUE;
}
