/* The commands of pkg-c/incident, as `kubectl exec` starts them in a sidecar's or a controller's container. Each is the
 * real code in a process of its own. commands.c takes the place of incident/process.c and incident/container.c, and adds
 * each command's words, output and exit status to the transcript.
 *
 * Not simulated: signals. A command that is killed ends like one whose container stops. */
#ifndef TD_WORLD_COMMANDS_H
#define TD_WORLD_COMMANDS_H

#include "world.h"

#include "base/buf.h"
#include "base/text.h"

#define COMMANDS_MAX 64	  /* of a whole life */
#define KILLED_STATUS 137 /* as a shell shows SIGKILL */

/* A command is never freed, because its requests outlive it. */
struct command {
	struct daemon process; /* is_dead once the command has ended */
	char *line;
	struct td_strv words;

	/* The user gives this answer to a question after think_ms. NULL is the end of the input. */
	const char *answer;
	int64_t think_ms;
	int64_t asked_for_ms; /* the time that its questions take, including one that is still open */

	struct td_buf output; /* of both streams */
	bool has_written_error;
	int status;
	bool has_lock[FEEDS_MAX];
};

/* If a mix sets this, the API server responds with the Status that it returns to a command, unless that is NULL. */
extern json_t *(*command_refusal)(const struct api_request *request);
/* The same for the requests of sidecars and controllers. */
extern json_t *(*daemon_refusal)(const struct api_request *request);

/* Starts a command in a later step. Spaces separate the words of the line. */
struct command *command_start(struct pod *pod, const char *line);
struct command *command_at(int index); /* NULL past the last */
void command_kill(struct command *command);
void commands_kill_in(const struct pod *pod);

bool command_is(const struct command *command, const char *name);
bool command_names(const struct command *command, int feed);
bool command_has_said(const struct command *command, const char *text);
/* Returns the word after `word`, "" if that is the last, or NULL if the command lacks it. */
const char *command_word_after(const struct command *command, const char *word);

#endif
