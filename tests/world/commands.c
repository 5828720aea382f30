/* Implements commands.h, incident/process.h and incident/container.h. */
#include "commands.h"
#include "judges/pauses.h"
#include "ticdc_call.h"

#include "base/memory.h"
#include "incident/commands.h"
#include "incident/container.h"
#include "incident/process.h"
#include "settings/reload.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WORDS_MAX 16
#define OUTPUT_MAX 65536

json_t *(*command_refusal)(const struct api_request *request);
json_t *(*daemon_refusal)(const struct api_request *request);

static struct command commands[COMMANDS_MAX];
static int command_count;
/* The command whose code runs. Each command has a thread of its own. */
static _Thread_local struct command *self;

/* ---- questions ---- */

struct command *command_at(int index)
{
	return index < command_count ? &commands[index] : NULL;
}

bool command_is(const struct command *command, const char *name)
{
	return is_equal(command->words.at[0], name);
}

const char *command_word_after(const struct command *command, const char *word)
{
	for (size_t i = 0; i < command->words.count; i++)
		if (is_equal(command->words.at[i], word))
			return i + 1 < command->words.count ? command->words.at[i + 1] : "";
	return NULL;
}

bool command_names(const struct command *command, int feed)
{
	const char *name = changefeed_names[feed];

	return command_word_after(command, name) || command_word_after(command, strchr(name, '/') + 1);
}

bool command_has_said(const struct command *command, const char *text)
{
	return strstr(td_buf_str(&command->output), text) != NULL;
}

/* ---- a command's life ---- */

static void record(const struct command *command, const char *event, const char *text)
{
	const char *pod = command->process.pod->name;
	int number = (int)(command - commands);

	sim_trace(pod, "command %d %s: %.*s", number, event, (int)strcspn(text, "\n"), text);
	transcript_add(sim_now_ms(), pod, "command %d %s: %s", number, event, text);
}

static void run_command(void *userdata)
{
	const char *words[WORDS_MAX + 1] = {0};

	self = userdata;
	assert(self->words.count <= WORDS_MAX);
	for (size_t i = 0; i < self->words.count; i++)
		words[i] = self->words.at[i];
	td_commands_run(words);
}

static struct td_strv split(const char *line)
{
	struct td_strv words = {0};
	char *copy = td_strdup(line);
	char *rest = copy;
	const char *word;

	while ((word = strsep(&rest, " ")))
		td_strv_add(&words, &word, 1);
	free(copy);
	return words;
}

struct command *command_start(struct pod *pod, const char *line)
{
	struct command *command = &commands[command_count];

	assert(command_count < COMMANDS_MAX);
	command_count++;
	command->line = td_strdup(line);
	command->words = split(line);
	td_buf_init(&command->output, OUTPUT_MAX);
	command->process = (struct daemon){.pod = pod, .command = command, .started_ms = sim_now_ms()};
	command->process.loop = sim_spawn(run_command, command);
	sim_name_process(command->process.loop, pod->name);
	record(command, "starts", line);
	judge_command_start(command);
	return command;
}

static void end(struct command *command, int status)
{
	char text[16];

	(void)snprintf(text, sizeof(text), "%d", status);
	record(command, "exits", text);
	command->status = status;
	command->process.is_dead = true;
	memset(command->has_lock, 0, sizeof(command->has_lock));
	sim_kill(command->process.loop);
}

void command_kill(struct command *command)
{
	if (!command->process.is_dead)
		end(command, KILLED_STATUS);
}

void commands_kill_in(const struct pod *pod)
{
	for (int i = 0; i < command_count; i++)
		if (commands[i].process.pod == pod)
			command_kill(&commands[i]);
}

/* ---- incident/process.h ---- */

void td_process_write(enum td_stream stream, const char *text)
{
	record(self, stream == TD_STDERR ? "complains" : "says", text);
	if (!td_buf_append_str(&self->output, text))
		sim_abort("command: \"%s\" prints without end", self->line);
	self->has_written_error |= stream == TD_STDERR;
}

bool td_process_has_written_error(void)
{
	return self->has_written_error;
}

bool td_process_read_line(char *into, int size)
{
	self->asked_for_ms += self->think_ms;
	sim_sleep(self->think_ms);
	if (!self->answer)
		return false;
	(void)snprintf(into, (size_t)size, "%s\n", self->answer);
	return true;
}

void td_process_exit(int status)
{
	end(self, status);
	judge_command_exit(self);
	sim_exit();
}

/* ---- incident/container.h ---- */

bool td_container_load_config(struct td_config *ret)
{
	const struct pod *pod = self->process.pod;
	struct td_settings_text settings = {0};

	if (!is_serving(&pod->sidecar) || !pod->last_daemon)
		return false;
	td_settings_load(ret, &pod->last_daemon->options, &settings);
	return true;
}

bool td_container_try_lock(const char *pod_uid, const char *changefeed)
{
	int feed = parse_changefeed(changefeed);

	if (feed == NOBODY)
		return true;
	for (const struct command *other = commands; other < commands + command_count; other++)
		if (other != self && other->has_lock[feed] && is_equal(other->process.pod->uid, pod_uid))
			return false;
	self->has_lock[feed] = true;
	return true;
}

void td_container_unlock_all(void)
{
	memset(self->has_lock, 0, sizeof(self->has_lock));
}
