/* Implements replay_start.h. */
#include "incident/replay_start.h"

#include <string.h>

/* TiCDC retries a failed start after 9 to 11 s, and shows the error until then
 * (coordinator/changefeed/backoff.go). So reads that are this close together cannot miss it. */
#define GAP_MS 8000

/* ---- watching ---- */

/* True if the checkpoint is lower than before the request. Only a replay sets it back. */
static bool is_set_back(const struct td_job *job, const struct td_changefeed_info *info)
{
	return info->checkpoint_tso < job->last_replay.checkpoint_tso;
}

static bool is_overdue(const struct td_replay_start *start)
{
	return td_invocation_now_ms(start->run) - start->last_read_ms > GAP_MS;
}

void td_replay_start_observe(struct td_replay_start *start, const struct td_changefeed_info *info)
{
	const struct td_job *job = start->job;
	bool is_after_gap = is_overdue(start);
	bool is_running = info->state == TD_CHANGEFEED_RUNNING;

	start->last_read_ms = td_invocation_now_ms(start->run);
	if (start->has_advanced || start->has_failed)
		return;
	if (is_running)
		start->is_requested |= td_job_is_resume_accepted(job) || is_set_back(job, info);
	if (!start->is_requested)
		return;
	start->has_gap |= is_after_gap;
	start->has_failed = !is_running || info->has_error;
	start->has_advanced = info->checkpoint_tso > job->from_tso;
	memcpy(start->error, info->error, sizeof(start->error));
}

static void on_changefeed(const struct td_changefeed_info *info, const struct td_error *err,
			  void *userdata)
{
	struct td_replay_start *start = userdata;

	(void)err;
	start->call = NULL;
	if (info)
		td_replay_start_observe(start, info);
	if (!start->has_advanced && !start->has_failed && !start->job->is_finished)
		td_timer_arm(start->timer, TD_ROUND_MS);
}

static void read_changefeed(void *userdata)
{
	struct td_replay_start *start = userdata;

	start->call =
		td_ticdc_get_changefeed(start->run->context.ticdc, td_invocation_relay(start->run),
					start->job->pause.changefeed, on_changefeed, start);
}

void td_replay_start_init(struct td_replay_start *start, struct td_invocation *run,
			  const struct td_job *job)
{
	*start = (struct td_replay_start){
		.job = job, .run = run, .last_read_ms = td_invocation_now_ms(run)};
	start->timer = td_timer_new(run->context.loop, read_changefeed, start);
	td_timer_arm(start->timer, TD_ROUND_MS);
}

void td_replay_start_init_late(struct td_replay_start *start, struct td_invocation *run,
			       const struct td_job *job)
{
	*start = (struct td_replay_start){
		.job = job, .run = run, .is_requested = true, .has_gap = true};
}

void td_replay_start_done(struct td_replay_start *start)
{
	start->call = td_ticdc_cancel(start->call);
	start->timer = td_timer_free(start->timer);
}

/* ---- judging ---- */

static bool can_start_later(const struct td_job *job, const struct td_census *census)
{
	return !census->is_classic && !job->info.has_consumers;
}

enum td_replay_verdict td_replay_start_judge(const struct td_replay_start *start,
					     const struct td_census *census)
{
	const struct td_job *job = start->job;
	bool has_tables = td_census_has_tables(census, job->pause.changefeed);

	if (job->last_replay.has_begun)
		return TD_REPLAY_STARTED;
	if (!start->is_requested)
		return TD_REPLAY_UNPROVEN;
	if (!can_start_later(job, census))
		return TD_REPLAY_STARTED;
	if (start->has_failed)
		return TD_REPLAY_FAILED;
	if (start->has_gap)
		return TD_REPLAY_UNPROVEN;
	if (!census->coordinator_id[0])
		return TD_REPLAY_PENDING;
	if (strcmp(census->coordinator_id, job->coordinator_id) != 0)
		return TD_REPLAY_UNPROVEN;
	if (start->has_advanced || (has_tables && !is_overdue(start)))
		return TD_REPLAY_STARTED;
	return TD_REPLAY_PENDING;
}
