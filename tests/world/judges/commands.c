/* What must hold for each command of pkg-c/incident, under any faults. pauses.c and jumps.c also judge its requests.
 *
 *  - A command changes only the changefeeds that it names, or those that lag if it is `pause --lagging`.
 *  - No resume or replay comes while a pod stops, and no replay skips rows that were never written.
 *  - After the status 0, a pause has stopped its changefeeds, and no daemon will resume them.
 *  - After the status 0, a resume's checkpoints have advanced, and a replay's tables have started at its TSO.
 *  - A command ends within 75 s, without the time that its user takes to answer. */
#include "pauses.h"

#include "../changefeeds.h"
#include "../commands.h"
#include "../replays.h"
#include "../ticdc_call.h"
#include "truth.h"

#include <stdlib.h>

#define LIMIT_MS SECONDS(75)
/* A watch and a request together take less than this in a sound network. */
#define NOTICE_MS SECONDS(2)
/* The manual says that `pause --lagging` selects a lag above this. */
#define LAGGING_MS SECONDS(10)

/* What was true of each changefeed while a command ran. */
static struct witness {
	int64_t lowest_checkpoint_ms;
	bool was_selectable; /* by `pause --lagging` */
	bool was_resumed_by_others;
	bool was_paused; /* by this command */
} witnesses[COMMANDS_MAX][FEEDS_MAX];

static struct witness *witness_of(const struct command *command, int feed)
{
	return &witnesses[command - command_at(0)][feed];
}

static void observe(const struct command *command)
{
	for (int feed = 0; feed < FEEDS; feed++) {
		struct witness *witness = witness_of(command, feed);
		bool lags = is_listed_as_running(feed) && !is_recent(world.checkpoint_ms[feed], LAGGING_MS - SECOND);

		witness->lowest_checkpoint_ms = td_min_ms(witness->lowest_checkpoint_ms, world.checkpoint_ms[feed]);
		witness->was_selectable |= lags || has_open_pause(feed);
	}
}

void judge_command_start(const struct command *command)
{
	for (int feed = 0; feed < FEEDS; feed++)
		witness_of(command, feed)->lowest_checkpoint_ms = NEVER;
	observe(command);
}

static void judge_duration(const struct command *command)
{
	if (!is_recent(command->process.started_ms + command->asked_for_ms, LIMIT_MS))
		sim_fail("command: \"%s\" runs for more than 75 s", command->line);
}

void judge_commands_step(void)
{
	const struct command *command;

	for (int i = 0; (command = command_at(i)); i++) {
		if (command->process.is_dead)
			continue;
		observe(command);
		judge_duration(command);
	}
}

bool are_commands_pending(void)
{
	const struct command *command;

	for (int i = 0; (command = command_at(i)); i++)
		if (!command->process.is_dead)
			return true;
	return false;
}

/* ---- requests ---- */

bool pauses_by_name(const struct command *command, int feed)
{
	return command && command_is(command, "pause") && command_names(command, feed);
}

void judge_commands_pause(const struct command *command, int feed)
{
	bool is_selected = command_word_after(command, "--lagging") && witness_of(command, feed)->was_selectable;

	if (!command_names(command, feed) && !is_selected)
		sim_fail("command: \"%s\" pauses %s", command->line, changefeed_names[feed]);
	witness_of(command, feed)->was_paused = true;
}

static void judge_stopping_pods(const struct command *command, int feed)
{
	if (!has_been_sound(command->process.pod, sim_now_ms() - command->process.started_ms))
		return;
	FOR_EACH_REPLICA (pod)
		if (pod_is_terminating(pod) && !is_recent(pod->deleted_ms, NOTICE_MS))
			sim_fail("command: \"%s\" resumes %s while %s stops", command->line, changefeed_names[feed],
				 pod->name);
}

void judge_commands_resume(const struct command *command, int feed)
{
	bool may_resume = command_is(command, "resume") || command_is(command, "replay");

	if (!may_resume || !command_names(command, feed))
		sim_fail("command: \"%s\" resumes %s", command->line, changefeed_names[feed]);
	judge_stopping_pods(command, feed);
}

void judge_resume_stored(const struct daemon *caller, int feed, uint64_t from_tso)
{
	int64_t written_ms = later(starts[feed].written_ms, world.checkpoint_ms[feed]);
	const struct command *other;

	if (from_tso > to_tso(written_ms))
		sim_fail("command: a replay of %s skips rows that were never written", changefeed_names[feed]);
	for (int i = 0; caller->command && (other = command_at(i)); i++)
		witness_of(other, feed)->was_resumed_by_others |= other != caller->command;
}

/* ---- exits ---- */

static void judge_finished_pause(const struct command *command, int feed)
{
	if (witness_of(command, feed)->was_resumed_by_others)
		return;
	if (!changefeeds[feed].is_shown_stopped || !is_paused(feed))
		sim_fail("command: \"%s\" succeeds, but %s runs on", command->line, changefeed_names[feed]);
	else if (has_open_pause(feed) && !is_recent(pause_history.recorded_ms[feed], NOTICE_MS))
		sim_fail("command: \"%s\" succeeds, but a daemon will resume %s", command->line, changefeed_names[feed]);
	else
		sim_count(PAUSE_SUCCEEDED);
}

static void judge_finished_resume(const struct command *command, int feed)
{
	if (world.checkpoint_ms[feed] <= witness_of(command, feed)->lowest_checkpoint_ms)
		sim_fail("command: \"%s\" succeeds, but the checkpoint of %s has not advanced", command->line,
			 changefeed_names[feed]);
	else
		sim_count(RESUME_SUCCEEDED);
}

static void judge_finished_replay(const struct command *command, int feed)
{
	uint64_t from_tso = strtoull(command_word_after(command, "--from"), NULL, 10);

	if (!starts[feed].true_start_ms || to_tso(starts[feed].true_start_ms) != from_tso)
		sim_fail("command: \"%s\" succeeds, but the tables of %s have not started there", command->line,
			 changefeed_names[feed]);
	else
		sim_count(REPLAY_SUCCEEDED);
}

void judge_command_exit(const struct command *command)
{
	judge_duration(command);
	for (int feed = 0; feed < FEEDS && command->status == 0; feed++) {
		if (!command_names(command, feed) && !witness_of(command, feed)->was_paused)
			continue;
		if (command_is(command, "pause"))
			judge_finished_pause(command, feed);
		else if (command_is(command, "resume"))
			judge_finished_resume(command, feed);
		else if (command_is(command, "replay"))
			judge_finished_replay(command, feed);
	}
}
