/* Implements arguments.h. */
#include "incident/arguments.h"

#include "messages/message.h"

#include <string.h>

/* A TSO has 18 digits from 1982 until 2090. Any other number is a mistake, such as a Unix time. */
#define TSO_MIN 100000000000000000
#define TSO_MAX 999999999999999999

static const char *const command_names[TD_COMMAND_COUNT] = {
	[TD_COMMAND_CHANGEFEEDS] = "changefeeds",
	[TD_COMMAND_PAUSE] = "pause",
	[TD_COMMAND_RESUME] = "resume",
	[TD_COMMAND_REPLAY] = "replay",
};

enum td_command td_command_find(const char *name)
{
	enum td_command command = 0;

	while (command < TD_COMMAND_COUNT && strcmp(name, command_names[command]) != 0)
		command++;
	return command;
}

bool td_names_contain(const struct td_strv *names, const char *changefeed)
{
	return td_strv_contains((const char *const *)names->at, names->count, changefeed);
}

void td_names_add(struct td_strv *names, const char *changefeed)
{
	bool is_last = !names->count || strcmp(names->at[names->count - 1], changefeed) < 0;

	if (td_names_contain(names, changefeed))
		return;
	td_strv_add(names, &changefeed, 1);
	if (!is_last)
		td_strv_sort(names->at, names->count);
}

static enum td_error_code parse_name(const char *word, struct td_arguments *arguments,
				     struct td_error *err)
{
	/* The buffer is larger than any valid name, so a name that is cut off stays invalid. */
	char name[2 * TD_NAME_MAX];

	td_snprintf_utf8(name, sizeof(name), "%s%s", strchr(word, '/') ? "" : "default/", word);
	if (!td_is_changefeed_name(name))
		return td_error_set(err, TD_ERR_INVALID,
				    "\"%.300s\" is not a changefeed's name. The command "
				    "changefeeds lists the names",
				    word);
	td_names_add(&arguments->names, name);
	return TD_OK;
}

static enum td_error_code parse_tso(const char *word, struct td_arguments *arguments,
				    struct td_error *err)
{
	int64_t tso;

	if (arguments->from_tso)
		return td_error_set(err, TD_ERR_INVALID, "--from is given twice");
	if (!td_parse_int64(word, TSO_MIN, TSO_MAX, &tso))
		return td_error_set(err, TD_ERR_INVALID,
				    "--from is \"%.300s\", but a TSO has 18 digits. kubectl "
				    "ticdc-drain explain shows the TSO of each incident",
				    word);
	arguments->from_tso = (uint64_t)tso;
	return TD_OK;
}

/* Parses the option at *cursor. If its value is the next word, the cursor moves there. */
static enum td_error_code parse_option(const char *const **cursor, struct td_arguments *arguments,
				       struct td_error *err)
{
	static const char from_prefix[] = "--from=";
	const char *word = **cursor;
	bool is_replay = arguments->command == TD_COMMAND_REPLAY;

	if (is_replay && strcmp(word, "--from") == 0) {
		*cursor += 1;
		return parse_tso(**cursor ? **cursor : "", arguments, err);
	}
	if (is_replay && strncmp(word, from_prefix, strlen(from_prefix)) == 0)
		return parse_tso(word + strlen(from_prefix), arguments, err);
	if (strcmp(word, "--help") == 0 || strcmp(word, "-h") == 0)
		arguments->wants_help = true;
	else if (strcmp(word, "--yes") == 0)
		arguments->assumes_yes = true;
	else if (strcmp(word, "--lagging") == 0 && arguments->command == TD_COMMAND_PAUSE)
		arguments->selects_lagging = true;
	else
		return td_error_set(err, TD_ERR_INVALID, "%s has no option %.300s",
				    command_names[arguments->command], word);
	return TD_OK;
}

/* Returns what the command needs and has not got, or NULL. */
static const char *find_unmet_need(const struct td_arguments *arguments)
{
	size_t names = arguments->names.count;

	switch (arguments->command) {
	case TD_COMMAND_CHANGEFEEDS:
		return names ? "no name" : NULL;
	case TD_COMMAND_PAUSE:
		if (arguments->selects_lagging == (names > 0))
			return "either the names of changefeeds, or --lagging";
		return NULL;
	case TD_COMMAND_RESUME:
		return names ? NULL : "the names of changefeeds";
	case TD_COMMAND_REPLAY:
		if (!names || !arguments->from_tso)
			return "the names of changefeeds, and --from TSO";
		return NULL;
	case TD_COMMAND_COUNT:
		break;
	}
	return NULL;
}

enum td_error_code td_arguments_parse(const char *const *words, struct td_arguments *ret,
				      struct td_error *err)
{
	bool has_options = true;
	const char *need;

	*ret = (struct td_arguments){.command = td_command_find(words[0])};
	for (const char *const *cursor = words + 1; *cursor; cursor++) {
		enum td_error_code code = TD_OK;

		if (has_options && strcmp(*cursor, "--") == 0)
			has_options = false;
		else if (has_options && (*cursor)[0] == '-')
			code = parse_option(&cursor, ret, err);
		else
			code = parse_name(*cursor, ret, err);
		if (code != TD_OK)
			return code;
	}
	if (ret->names.count > TD_JOBS_MAX && ret->command != TD_COMMAND_PAUSE)
		return td_error_set(err, TD_ERR_INVALID,
				    "%s has got %zu names. Give at most %d at a time", words[0],
				    ret->names.count, TD_JOBS_MAX);
	need = ret->wants_help ? NULL : find_unmet_need(ret);
	return need ? td_error_set(err, TD_ERR_INVALID, "%s takes %s", words[0], need) : TD_OK;
}
