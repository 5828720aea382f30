/* Implements replay_start.h. */
#include "incident/replay_start.h"

#include <string.h>

/* TiCDC retries a failed start after 9 to 11 s, and shows the error until then
 * (coordinator/changefeed/backoff.go). So reads that are this close together cannot miss it. */
#define GAP_MS 8000

/* ---- watching ---- */

/* If the response is late or lost, a lower checkpoint shows that TiCDC has taken the request. */
static bool is_request_taken(const struct td_job *job, const struct td_changefeed_info *info)
{
	bool is_unanswered = job->request == TD_SEND_RESUME && job->reply.err.code != TD_ERR_HTTP;

	if (info->state == TD_CHANGEFEED_STOPPED || td_changefeed_needs_replay(info))
		return false;
	if (td_job_is_resume_accepted(job))
		return true;
	return is_unanswered && info->checkpoint_tso < job->last_replay.checkpoint_tso;
}

static bool is_overdue(const struct td_replay_start *start)
{
	return td_invocation_now_ms(start->run) - start->last_read_ms > GAP_MS;
}

void td_replay_start_observe(struct td_replay_start *start, const struct td_changefeed_info *info)
{
	const struct td_job *job = start->job;
	bool is_after_gap = is_overdue(start);

	start->last_read_ms = td_invocation_now_ms(start->run);
	if (start->has_advanced || start->has_failed)
		return;
	start->is_requested |= is_request_taken(job, info);
	if (!start->is_requested)
		return;
	start->has_gap |= is_after_gap;
	start->has_failed = info->state != TD_CHANGEFEED_RUNNING || info->has_error;
	start->has_advanced = info->checkpoint_tso > job->from_tso;
	start->observed_wall_ms = td_invocation_wall_ms(start->run);
	memcpy(start->error, info->error, sizeof(start->error));
}

/* The coordinator's ID does not show an election that the same capture wins. */
static bool shows_election(const struct td_error *err)
{
	return err->cause == TD_ERROR_CAUSE_NO_LEADER ||
	       err->cause == TD_ERROR_CAUSE_COORDINATOR_STARTING;
}

static void on_changefeed(const struct td_reading *reading, void *userdata)
{
	struct td_replay_start *start = userdata;
	const struct td_job *job = start->job;

	if (reading->info)
		td_replay_start_observe(start, reading->info);
	else if (job->request == TD_SEND_RESUME && !start->has_advanced)
		start->has_gap |= shows_election(&reading->err);
	if (!start->has_advanced && !start->has_failed && !job->is_finished)
		td_timer_arm(start->timer, TD_ROUND_MS);
}

static void read_changefeed(void *userdata)
{
	struct td_replay_start *start = userdata;
	const struct td_demand demand = {.part = TD_VIEW_ONE_CHANGEFEED,
					 .changefeed = start->job->pause.changefeed,
					 .endpoint = td_invocation_relay(start->run)};

	td_view_demand(&start->reader, &demand);
}

void td_replay_start_init(struct td_replay_start *start, struct td_invocation *run,
			  const struct td_job *job)
{
	*start = (struct td_replay_start){
		.job = job, .run = run, .last_read_ms = td_invocation_now_ms(run)};
	start->reader = (struct td_reader){
		.context = &run->context, .done = on_changefeed, .userdata = start};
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
	td_reader_done(&start->reader);
	start->timer = td_timer_free(start->timer);
}

/* ---- judging ---- */

static bool can_start_later(const struct td_job *job, const struct td_inventory *inventory)
{
	return !inventory->is_classic && !job->info.has_consumers;
}

/* True if tables ran by the time of the inventory, and the reads reach up to that time. */
static bool shows_running_tables(const struct td_replay_start *start,
				 const struct td_inventory *inventory)
{
	bool has_tables = td_inventory_has_tables(inventory, start->job->pause.changefeed);

	if (start->has_advanced)
		return has_tables || inventory->began_wall_ms >= start->observed_wall_ms;
	return has_tables && !is_overdue(start);
}

enum td_replay_verdict td_replay_start_judge(const struct td_replay_start *start,
					     const struct td_inventory *inventory)
{
	const struct td_job *job = start->job;
	bool is_overtaken = job->reply.err.cause == TD_ERROR_CAUSE_CHANGEFEED_NOT_PAUSED;

	if (job->last_replay.has_begun)
		return TD_REPLAY_STARTED;
	if (!start->is_requested || is_overtaken)
		return TD_REPLAY_UNPROVEN;
	if (!can_start_later(job, inventory))
		return TD_REPLAY_STARTED;
	if (start->has_failed)
		return TD_REPLAY_FAILED;
	if (start->has_gap)
		return TD_REPLAY_UNPROVEN;
	if (!inventory->coordinator)
		return TD_REPLAY_PENDING;
	if (strcmp(inventory->coordinator->status.id, job->coordinator_id) != 0)
		return TD_REPLAY_UNPROVEN;
	return shows_running_tables(start, inventory) ? TD_REPLAY_STARTED : TD_REPLAY_PENDING;
}
