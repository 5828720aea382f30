/* A replay is a resume from another checkpoint. TiCDC accepts any, but a later checkpoint skips
 * rows. So the only later checkpoint that is allowed here is that which the changefeed had reached
 * before a replay, as the way out of a replay that is stuck.
 *
 * A refusal for one changefeed stops the whole command. The changefeeds are checked again after the
 * user's answer, which can take any time. */
#include "incident/replay.h"

#include "base/date.h"
#include "incident/console.h"
#include "incident/reports.h"
#include "incident/resume.h"
#include "messages/message.h"

#include <inttypes.h>

/* Within this time, the same command counts as a repetition after Ctrl-C. */
#define REPETITION_MS 600000

#define refuse(...) td_fail("nothing was replayed: " __VA_ARGS__)

static bool skips_ahead(const struct td_job *job)
{
	return job->from_tso > job->info.checkpoint_tso;
}

/* True if the noted replay has begun. Only a replay sets a checkpoint back. */
static bool has_begun(const struct td_job *job)
{
	const struct td_note *note = &job->last_replay;
	uint64_t checkpoint_tso = job->info.checkpoint_tso;

	if (note->has_begun)
		return true;
	if (checkpoint_tso < note->from_tso)
		return false;
	return checkpoint_tso < note->checkpoint_tso || note->from_tso >= note->checkpoint_tso;
}

static bool is_repetition(const struct td_job *job, int64_t wall_ms)
{
	const struct td_note *note = &job->last_replay;

	if (job->info.state != TD_CHANGEFEED_RUNNING || note->from_tso != job->from_tso)
		return false;
	return has_begun(job) && td_pause_is_recent(note->wall_ms, REPETITION_MS, wall_ms);
}

/* ---- refusals ---- */

static void read_or_refuse(struct td_jobs *jobs, struct td_job *job)
{
	if (!td_job_read(jobs, job))
		td_fail("nothing was replayed");
}

static void check_changefeed(const struct td_job *job)
{
	const char *name = job->pause.changefeed;
	uint64_t reached_tso = job->last_replay.reached_tso;

	if (job->info.state == TD_CHANGEFEED_RUNNING)
		refuse("%s is not paused. First run: kubectl ticdc-drain pause %s", name, name);
	if (job->info.checkpoint_tso <= 1)
		refuse("TiCDC shows no valid checkpoint of %s. See " TD_PAUSE_CURES, name);
	if (!skips_ahead(job) || job->from_tso == reached_tso)
		return;
	if (reached_tso > job->info.checkpoint_tso)
		td_say("%s: to skip the rest of its last replay, use --from %" PRIu64, name,
		       reached_tso);
	refuse("--from %" PRIu64 " is later than the checkpoint %" PRIu64
	       " of %s, so it would skip rows that were never written",
	       job->from_tso, job->info.checkpoint_tso, name);
}

/* A part of a changefeed that still runs would keep its own checkpoint. */
static void check_pods(const struct td_jobs *jobs)
{
	td_invocation_take_census(jobs->run);
	td_jobs_foreach (jobs, job) {
		const struct td_pause_view view = td_job_view(jobs, job);
		const char *name = job->pause.changefeed;

		if (view.error)
			refuse("TiCDC's pods could not be checked. The error: %s", view.error);
		if (view.silent_pod)
			refuse("%s does not respond, and may still run %s", view.silent_pod, name);
		if (td_pause_view_closing_pod(&view))
			refuse("the pause of %s has not finished in %s. Repeat the command. If "
			       "this lasts for 150 s, resume and pause it again, or restart that "
			       "pod",
			       name, td_pause_view_closing_pod(&view));
	}
}

/* ---- messages ---- */

static void describe(const struct td_jobs *jobs, uint64_t from_tso)
{
	int64_t from_wall_ms = (int64_t)(from_tso >> TD_TSO_LOGICAL_BITS);
	const struct td_name_list missed = td_reports_find_risks(jobs->run, jobs->names, from_tso);
	struct td_name_list skipping = {0};
	struct td_name_list replaying = {0};
	char date[TD_TIME_TEXT_MAX];
	char age[TD_SPAN_TEXT_MAX];

	td_jobs_foreach (jobs, job)
		td_name_list_add(skips_ahead(job) ? &skipping : &replaying, job->pause.changefeed);
	td_time_format(from_wall_ms, date);
	td_format_span(td_invocation_wall_ms(jobs->run) - from_wall_ms, age);
	td_say("The TSO %" PRIu64 " is %s, %s ago.", from_tso, date, age);
	if (skipping.count)
		td_say("This skips the rest of the last replay of %s. Afterwards, copy the tables, "
		       "because their rows may keep older values.",
		       skipping.text);
	if (!replaying.count)
		return;
	if (missed.count)
		td_say("WARNING: a report has an earlier checkpoint of %s, and this replay "
		       "restores no row from in between. To see it: kubectl ticdc-drain explain",
		       missed.text);
	td_say("All later changes of %s are sent again, so downstream rows go back to older values "
	       "for a while.",
	       replaying.text);
	td_say("DDLs are repeated too. After any but CREATE TABLE, ADD COLUMN or TRUNCATE, copy "
	       "the tables instead: a replay can stop, or fill the wrong table. ADMIN SHOW DDL "
	       "JOBS lists them upstream.");
}

static void show_way_out(const struct td_job *job)
{
	const struct td_note *note = &job->last_replay;

	if (note->from_tso != note->reached_tso)
		td_say("  If it gets stuck at a DDL, pause it, and skip the rest: kubectl "
		       "ticdc-drain replay %s --from %" PRIu64,
		       job->pause.changefeed, note->reached_tso);
}

/* ---- the command ---- */

static void note_way_out(struct td_job *job, struct td_notes *notes)
{
	struct td_note *note = &job->last_replay;

	note->wall_ms = td_invocation_wall_ms(notes->run);
	note->checkpoint_tso = job->info.checkpoint_tso;
	note->from_tso = job->from_tso;
	note->has_begun = false;
	if (note->checkpoint_tso > note->reached_tso)
		note->reached_tso = note->checkpoint_tso;
	td_notes_set(notes, TD_NOTE_REPLAY, &job->pause, note);
}

static void report_result(struct td_job *job, struct td_notes *notes)
{
	const char *name = job->pause.changefeed;

	if (!td_job_is_resume_accepted(job) && !has_begun(job)) {
		td_complain("%s: runs, but may not have been replayed. Pause it, and repeat the "
			    "command",
			    name);
		return;
	}
	td_say("%s: the replay has begun", name);
	show_way_out(job);
	job->last_replay.has_begun = true;
	td_notes_set(notes, TD_NOTE_REPLAY, &job->pause, &job->last_replay);
}

static void carry_out(struct td_jobs *jobs, struct td_notes *notes)
{
	td_reports_take_over(jobs->run, jobs->names);
	td_jobs_foreach (jobs, job) {
		read_or_refuse(jobs, job);
		check_changefeed(job);
		note_way_out(job, notes);
		/* The steps never resume a new pause beside a part that still runs. */
		job->pause.paused_wall_ms = td_invocation_wall_ms(jobs->run);
	}
	if (!td_notes_save(notes))
		refuse("the present checkpoint cannot be noted in the Lease. The error: %s",
		       notes->err.text);
	td_jobs_resume(jobs, notes);
	td_jobs_foreach (jobs, job)
		report_result(job, notes);
	if (td_jobs_next(jobs, NULL))
		td_say("Compare the data when the lag is gone. If a checkpoint stands still while "
		       "its sink works, pause and resume that changefeed.");
	/* Without this, a repetition is refused, which does no harm. */
	(void)td_notes_save(notes);
}

static void prepare(struct td_jobs *jobs, struct td_job *job, const struct td_notes *notes)
{
	read_or_refuse(jobs, job);
	job->last_replay = td_notes_get(notes, TD_NOTE_REPLAY, &job->pause);
	if (!is_repetition(job, td_invocation_wall_ms(jobs->run))) {
		check_changefeed(job);
		return;
	}
	td_say("%s: this replay has already begun. To replay again, pause first",
	       job->pause.changefeed);
	show_way_out(job);
	job->is_finished = true;
}

void td_command_replay(struct td_invocation *run, const struct td_arguments *arguments)
{
	struct td_notes notes;
	struct td_jobs jobs;

	td_reports_require(run);
	td_jobs_init(&jobs, run, &arguments->names);
	td_jobs_lock(&jobs);
	td_notes_load(&notes, run);
	if (notes.err.code != TD_OK)
		refuse("the Lease cannot be read. The error: %s", notes.err.text);
	td_jobs_foreach (&jobs, job) {
		job->from_tso = arguments->from_tso;
		prepare(&jobs, job, &notes);
	}
	if (td_jobs_next(&jobs, NULL)) {
		check_pods(&jobs);
		describe(&jobs, arguments->from_tso);
		if (!arguments->assumes_yes && !td_invocation_ask(run, "Go ahead?"))
			refuse("answer yes, or add --yes");
		carry_out(&jobs, &notes);
	}
	td_notes_done(&notes);
	td_jobs_done(&jobs);
}
