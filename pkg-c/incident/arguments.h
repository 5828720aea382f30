/* The command line of the commands for an incident. This module does no I/O. */
#ifndef TD_INCIDENT_ARGUMENTS_H
#define TD_INCIDENT_ARGUMENTS_H

#include "base/error.h"
#include "base/text.h"

/* At most this many changefeeds get their requests together. TiCDC accepts only 1,000 connections.
 */
#define TD_JOBS_MAX 100

#define TD_INVALID_NAME                                                                            \
	"\"%.300s\" is not a changefeed's name. The command changefeeds lists the names"

enum td_command {
	TD_COMMAND_CHANGEFEEDS,
	TD_COMMAND_PAUSE,
	TD_COMMAND_RESUME,
	TD_COMMAND_REPLAY,
	TD_COMMAND_COUNT
};

struct td_arguments {
	enum td_command command;
	/* The changefeeds as "keyspace/name", sorted and without repetitions. */
	struct td_strv names;
	/* The words that cannot be names. Only a pause goes on without them. */
	struct td_strv invalid_names;
	/* The value of --from, or 0. */
	uint64_t from_tso;
	bool selects_lagging;
	bool assumes_yes;
	bool wants_help;
};

/* Returns the command of this name, or TD_COMMAND_COUNT. */
enum td_command td_command_find(const char *name);

/* Parses a NULL-terminated list of words, of which the first names a command. Even after an error,
 * the caller calls td_arguments_done(). */
enum td_error_code td_arguments_parse(const char *const *words, struct td_arguments *ret,
				      struct td_error *err);
void td_arguments_done(struct td_arguments *arguments);

/* Adds a changefeed to sorted names, unless it is among them. */
void td_names_add(struct td_strv *names, const char *changefeed);
bool td_names_contain(const struct td_strv *names, const char *changefeed);

#endif
