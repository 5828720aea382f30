/* A replay is a resume from another checkpoint. TiCDC accepts any, but a later checkpoint skips
 * rows. So the only later checkpoint that is allowed here is that which the changefeed had reached
 * before a replay, as the way out of a replay that is stuck.
 *
 * The checks run again after the user's answer, which can take any time. */
#include "incident/replay.h"

#include "base/date.h"
#include "incident/console.h"
#include "incident/reports.h"
#include "incident/resume.h"

#include <inttypes.h>

/* Within this time, the same command counts as a repetition after Ctrl-C. */
#define REPETITION_MS 600000

#define refuse(...) td_fail("nothing was replayed: " __VA_ARGS__)

struct replay {
	struct td_jobs jobs;
	struct td_job *job;
	const char *name;
	struct td_notes notes;
	/* The note of the changefeed's last replay. */
	struct td_note note;
};

static bool skips_ahead(const struct replay *replay)
{
	return replay->job->from_tso > replay->job->info.checkpoint_tso;
}

/* True if the noted replay has begun. Only a replay sets a checkpoint back. */
static bool has_begun(const struct replay *replay)
{
	const struct td_note *note = &replay->note;
	uint64_t checkpoint_tso = replay->job->info.checkpoint_tso;

	if (note->has_begun)
		return true;
	if (checkpoint_tso < note->from_tso)
		return false;
	return checkpoint_tso < note->checkpoint_tso || note->from_tso >= note->checkpoint_tso;
}

static bool is_repetition(const struct replay *replay)
{
	int64_t wall_ms = td_invocation_wall_ms(replay->jobs.run);

	if (replay->job->info.state != TD_CHANGEFEED_RUNNING)
		return false;
	return replay->note.from_tso == replay->job->from_tso && has_begun(replay) &&
	       td_pause_is_recent(replay->note.wall_ms, REPETITION_MS, wall_ms);
}

/* ---- refusals ---- */

static void check_changefeed(const struct replay *replay)
{
	const struct td_job *job = replay->job;
	const struct td_note *note = &replay->note;

	if (job->info.state == TD_CHANGEFEED_RUNNING)
		refuse("%s is not paused. First run: kubectl ticdc-drain pause %s", replay->name,
		       replay->name);
	if (job->info.checkpoint_tso <= 1)
		refuse("TiCDC shows no valid checkpoint. See "
		       "docs/operations.md#a-pause-does-not-end");
	if (!skips_ahead(replay) || job->from_tso == note->reached_tso)
		return;
	if (note->reached_tso > job->info.checkpoint_tso)
		td_say("To skip the rest of the last replay, use --from %" PRIu64 ".",
		       note->reached_tso);
	refuse("--from %" PRIu64 " is later than the checkpoint %" PRIu64
	       ", so it would skip rows that were never written",
	       job->from_tso, job->info.checkpoint_tso);
}

/* A part of the changefeed that still runs would keep its own checkpoint. */
static void check_pods(const struct replay *replay)
{
	struct td_pause_view view;

	td_invocation_take_census(replay->jobs.run);
	view = td_job_view(&replay->jobs, replay->job);
	if (view.error)
		refuse("TiCDC's pods could not be checked. The error: %s", view.error);
	if (view.silent_pod)
		refuse("%s does not respond, and may still run the changefeed", view.silent_pod);
	if (td_pause_view_closing_pod(&view))
		refuse("the pause has not finished in %s. Repeat the command. If this lasts for "
		       "150 s, resume and pause the changefeed again, or restart that pod",
		       td_pause_view_closing_pod(&view));
}

/* ---- messages ---- */

static void describe(const struct replay *replay)
{
	uint64_t from_tso = replay->job->from_tso;
	int64_t from_wall_ms = (int64_t)(from_tso >> TD_TSO_LOGICAL_BITS);
	char date[TD_TIME_TEXT_MAX];
	char age[TD_SPAN_TEXT_MAX];

	td_time_format(from_wall_ms, date);
	td_format_span(td_invocation_wall_ms(replay->jobs.run) - from_wall_ms, age);
	td_say("%s will continue from %" PRIu64 ", which is %s, %s ago.", replay->name, from_tso,
	       date, age);
	if (skips_ahead(replay)) {
		td_say("This skips the rest of the last replay. Afterwards, copy the tables, "
		       "because their rows may keep older values.");
		return;
	}
	td_say("All later changes are sent again, so downstream rows go back to older values until "
	       "it has caught up.");
	td_say("DDLs are repeated too. After any but CREATE TABLE, ADD COLUMN or TRUNCATE, copy "
	       "the tables instead: a replay can stop, or fill the wrong table. ADMIN SHOW DDL "
	       "JOBS lists them upstream.");
}

static void show_way_out(const struct replay *replay)
{
	td_say("If its checkpoint stands still while the sink works, pause and resume it.");
	if (replay->note.from_tso == replay->note.reached_tso)
		return;
	td_say("If it gets stuck at a DDL, pause the changefeed, and skip the rest with:");
	td_say("  kubectl ticdc-drain replay %s --from %" PRIu64, replay->name,
	       replay->note.reached_tso);
}

/* ---- the command ---- */

static bool save_note(struct replay *replay)
{
	td_notes_set(&replay->notes, TD_NOTE_REPLAY, &replay->job->pause, &replay->note);
	return td_notes_save(&replay->notes);
}

static void note_way_out(struct replay *replay)
{
	struct td_note *note = &replay->note;

	note->wall_ms = td_invocation_wall_ms(replay->jobs.run);
	note->checkpoint_tso = replay->job->info.checkpoint_tso;
	note->from_tso = replay->job->from_tso;
	note->has_begun = false;
	if (note->checkpoint_tso > note->reached_tso)
		note->reached_tso = note->checkpoint_tso;
	if (!save_note(replay))
		refuse("the present checkpoint cannot be noted in the Lease. The error: %s",
		       replay->notes.err.text);
}

static void carry_out(struct replay *replay)
{
	struct td_job *job = replay->job;

	td_reports_take_over(replay->jobs.run, replay->jobs.names);
	if (!td_job_read(&replay->jobs, job))
		return;
	check_changefeed(replay);
	note_way_out(replay);
	/* The steps never resume a new pause beside a part that still runs. */
	job->pause.paused_wall_ms = replay->note.wall_ms;
	td_jobs_resume(&replay->jobs, &replay->notes);
	if (job->is_finished)
		return;
	if (!td_job_is_resume_accepted(job) && !has_begun(replay))
		td_fail("%s runs, but may not have been replayed. Pause it, and repeat the command",
			replay->name);
	td_say("%s: the replay has begun. Compare the data when it has caught up.", replay->name);
	show_way_out(replay);
	replay->note.has_begun = true;
	/* Without this, a repetition is refused, which does no harm. */
	(void)save_note(replay);
}

static void confirm_and_replay(struct replay *replay, bool assumes_yes)
{
	if (is_repetition(replay)) {
		td_say("%s: this replay has already begun. To replay again, pause first.",
		       replay->name);
		show_way_out(replay);
		return;
	}
	check_changefeed(replay);
	check_pods(replay);
	describe(replay);
	if (!assumes_yes && !td_invocation_ask(replay->jobs.run, "Go ahead?"))
		refuse("answer yes, or add --yes");
	carry_out(replay);
}

void td_command_replay(struct td_invocation *run, const struct td_arguments *arguments)
{
	struct replay replay = {.name = arguments->names.at[0]};

	td_reports_require(run);
	td_jobs_init(&replay.jobs, run, &arguments->names);
	td_jobs_lock(&replay.jobs);
	replay.job = &replay.jobs.at[0];
	replay.job->from_tso = arguments->from_tso;
	(void)td_job_read(&replay.jobs, replay.job);
	td_notes_load(&replay.notes, run);
	if (replay.notes.err.code != TD_OK)
		refuse("the Lease cannot be read. The error: %s", replay.notes.err.text);
	replay.note = td_notes_get(&replay.notes, TD_NOTE_REPLAY, &replay.job->pause);
	if (!replay.job->is_finished)
		confirm_and_replay(&replay, arguments->assumes_yes);
	td_notes_done(&replay.notes);
	td_jobs_done(&replay.jobs);
}
