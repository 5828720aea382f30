/* Implements jobs.h. */
#include "incident/jobs.h"

#include "base/memory.h"
#include "incident/console.h"
#include "incident/container.h"
#include "incident/reports.h"
#include "messages/advice.h"

#include <inttypes.h>
#include <stdlib.h>

/* The first request goes alone for this long. With a wrong password, a hundred requests at once
 * could make TiDB lock the account. */
#define LOGIN_MS 2000
/* A new checkpoint usually shows that the changefeed was resumed after the noted pause. But it also
 * advances if the pause has missed, so a note counts for this long in any case. */
#define SAME_PAUSE_MS 600000

static void lock_changefeed(struct td_invocation *run, const char *changefeed)
{
	if (td_container_try_lock(run->context.pod_uid, changefeed))
		return;
	td_say("%s: waiting for an earlier command to end", changefeed);
	while (!td_container_try_lock(run->context.pod_uid, changefeed)) {
		if (td_invocation_is_late(run))
			td_fail("%s: an earlier command still runs, or waits for its user's "
				"answer. Repeat this command when it has ended",
				changefeed);
		td_invocation_wait(run, NULL, TD_ROUND_MS);
	}
}

void td_jobs_lock(struct td_jobs *jobs)
{
	td_notes_load(&jobs->notes_before_lock, jobs->run);
	td_jobs_foreach (jobs, job)
		lock_changefeed(jobs->run, job->pause.changefeed);
}

void td_jobs_init(struct td_jobs *jobs, struct td_invocation *run, const struct td_strv *names)
{
	*jobs = (struct td_jobs){.run = run, .count = names->count, .names = names};
	jobs->at = td_alloc(jobs->count * sizeof(*jobs->at));
	for (size_t i = 0; i < jobs->count; i++)
		(void)td_strlcpy_utf8(jobs->at[i].pause.changefeed, TD_NAME_MAX, names->at[i]);
}

void td_jobs_done(struct td_jobs *jobs)
{
	for (size_t i = 0; i < jobs->count; i++)
		td_ticdc_cancel(jobs->at[i].call);
	free(jobs->at);
	td_notes_done(&jobs->notes_before_lock);
}

struct td_job *td_jobs_next(const struct td_jobs *jobs, const struct td_job *job)
{
	for (size_t i = job ? (size_t)(job - jobs->at) + 1 : 0; i < jobs->count; i++)
		if (!jobs->at[i].is_finished)
			return &jobs->at[i];
	return NULL;
}

bool td_job_read(struct td_jobs *jobs, struct td_job *job)
{
	const char *name = job->pause.changefeed;
	bool is_first_read = !job->pause.paused_wall_ms;
	const struct td_reading *reading = td_invocation_read_changefeed(jobs->run, name);

	if (!reading->info) {
		td_complain(
			"%s: TiCDC does not accept this name. The command changefeeds lists the "
			"names, whose first part is no namespace of Kubernetes. The error: %s",
			name, reading->err.text);
		job->is_finished = true;
		return false;
	}
	job->info = *reading->info;
	if (is_first_read) {
		memcpy(job->pause.create_time, job->info.create_time, TD_CREATE_TIME_MAX);
		job->pause.checkpoint_tso = job->info.checkpoint_tso;
		job->pause.paused_wall_ms = td_invocation_wall_ms(jobs->run);
	}
	if (job->info.state == TD_CHANGEFEED_GONE)
		td_complain("%s: TiCDC has no such changefeed, or it has finished. The command "
			    "changefeeds lists the names",
			    name);
	else if (strcmp(job->pause.create_time, job->info.create_time) != 0)
		td_complain("%s: the changefeed was recreated meanwhile, and is left alone", name);
	else
		return true;
	job->is_finished = true;
	return false;
}

static void on_response(const struct td_error *err, void *userdata)
{
	struct td_job *job = userdata;

	if (td_advice_for(err->cause, true)->blames_settings)
		td_fail_with_advice(err);
	job->call = NULL;
	td_pause_handle_response(&job->pause, job->request, err,
				 td_invocation_wall_ms(job->reply.run));
	td_reply_deliver(err, &job->reply);
}

void td_job_send(struct td_jobs *jobs, struct td_job *job, enum td_pause_request request)
{
	struct td_ticdc_client *ticdc = jobs->run->context.ticdc;
	const struct td_ticdc_endpoint *relay = td_invocation_relay(jobs->run);
	const struct td_capture_load *coordinator = jobs->run->inventory.coordinator;
	const char *name = job->pause.changefeed;

	if (request == TD_SEND_NOTHING)
		return;
	job->request = request;
	job->reply = (struct td_reply){.run = jobs->run};
	(void)td_strlcpy_utf8(job->coordinator_id, sizeof(job->coordinator_id),
			      coordinator ? coordinator->status.id : "");
	if (request == TD_SEND_PAUSE)
		job->call = td_ticdc_post_pause(ticdc, relay, name, on_response, job);
	else if (job->from_tso)
		job->call =
			td_ticdc_post_replay(ticdc, relay, name, job->from_tso, on_response, job);
	else
		job->call = td_ticdc_post_resume(ticdc, relay, name, on_response, job);
	if (!jobs->has_sent)
		td_invocation_wait(jobs->run, &job->reply.has_arrived, LOGIN_MS);
	jobs->has_sent = true;
}

bool td_job_is_resume_accepted(const struct td_job *job)
{
	return job->request == TD_SEND_RESUME && !job->call && job->reply.err.code == TD_OK;
}

struct td_pause_view td_job_view(const struct td_jobs *jobs, const struct td_job *job)
{
	struct td_pause_view view = {.wall_ms = td_invocation_wall_ms(jobs->run),
				     .changefeed = &job->info};

	td_inventory_describe(&jobs->run->inventory, job->pause.changefeed, &view);
	return view;
}

const char *td_pause_view_closing_pod(const struct td_pause_view *view)
{
	return view->manager_pod ? view->manager_pod : view->maintainer_pod;
}

void td_job_recall_pause(struct td_job *job, const struct td_notes *notes,
			 const struct td_pause_record *automatic)
{
	const struct td_pause *recorded = td_pause_record_find(automatic, job->pause.changefeed);
	const struct td_note note = td_notes_get(notes, TD_NOTE_PAUSE, &job->pause);
	bool is_same_pause =
		note.checkpoint_tso == job->info.checkpoint_tso ||
		td_pause_is_recent(note.wall_ms, SAME_PAUSE_MS, td_invocation_wall_ms(notes->run));
	int64_t noted_ms = is_same_pause ? note.wall_ms : 0;
	int64_t latest_ms = td_max_ms(noted_ms, recorded ? recorded->paused_wall_ms : 0);

	if (latest_ms)
		job->pause.paused_wall_ms = latest_ms;
	job->pause.is_repeated =
		(is_same_pause && note.is_repeated) || (recorded && recorded->is_repeated);
}

void td_job_recall_checkpoint(struct td_job *job, const struct td_notes *notes)
{
	uint64_t noted_tso = td_notes_get(notes, TD_NOTE_PAUSE, &job->pause).checkpoint_tso;

	if (!td_changefeed_needs_replay(&job->info))
		return;
	job->pause.checkpoint_tso = td_reports_find_checkpoint(notes->run, &job->pause);
	if (td_checkpoint_is_lost(job->pause.checkpoint_tso))
		job->pause.checkpoint_tso = noted_tso;
}

void td_job_warn_of_unproven_replay(const struct td_job *job, const struct td_note *replay)
{
	if (replay->wall_ms && !replay->has_begun && replay->from_tso < replay->reached_tso)
		td_say("%s: its replay from %" PRIu64 " is not known to have started there, so "
		       "compare the data",
		       job->pause.changefeed, replay->from_tso);
}

void td_job_note_pause(const struct td_job *job, struct td_notes *notes)
{
	const struct td_note note = {.wall_ms = job->pause.paused_wall_ms,
				     .command_wall_ms = job->pause_command_wall_ms,
				     .is_repeated = job->pause.is_repeated,
				     .checkpoint_tso = job->info.checkpoint_tso};

	td_notes_set(notes, TD_NOTE_PAUSE, &job->pause, &note);
}
