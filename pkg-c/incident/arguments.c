/* Implements arguments.h. */
#include "incident/arguments.h"

#include "base/date.h"
#include "messages/message.h"
#include "ticdc/types.h"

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

static void add_name(const char *word, struct td_arguments *arguments)
{
	/* The buffer is larger than any valid name, so a name that is cut off stays invalid. */
	char name[2 * TD_NAME_MAX];

	td_snprintf_utf8(name, sizeof(name), "%s%s", strchr(word, '/') ? "" : "default/", word);
	if (td_is_changefeed_name(name))
		td_names_add(&arguments->names, name);
	else
		td_strv_add(&arguments->invalid_names, &word, 1);
}

/* Returns the first TSO of a time, or 0 if the word is no time that a TSO can have. */
static int64_t tso_of_time(const char *word)
{
	int64_t wall_ms;

	if (!td_time_parse_zoned(word, &wall_ms))
		return 0;
	if (wall_ms <= TSO_MIN >> TD_TSO_LOGICAL_BITS || wall_ms > TSO_MAX >> TD_TSO_LOGICAL_BITS)
		return 0;
	return wall_ms << TD_TSO_LOGICAL_BITS;
}

/* TiCDC's pods and the user may be in different zones, so none is assumed. */
static bool lacks_zone(const char *word)
{
	char in_utc[64];

	td_snprintf_utf8(in_utc, sizeof(in_utc), "%sZ", word);
	return strlen(word) < sizeof(in_utc) - 1 && tso_of_time(in_utc);
}

static enum td_error_code parse_tso(const char *word, struct td_arguments *arguments,
				    struct td_error *err)
{
	int64_t tso = tso_of_time(word);

	if (arguments->from_tso)
		return td_error_set(err, TD_ERR_INVALID, "--from is given twice");
	if (lacks_zone(word))
		return td_error_set(
			err, TD_ERR_INVALID,
			"--from is \"%s\", which has no time zone. Append Z for UTC, or "
			"an offset such as +08:00",
			word);
	if (!tso && !td_parse_int64(word, TSO_MIN, TSO_MAX, &tso))
		return td_error_set(
			err, TD_ERR_INVALID,
			"--from is \"%.300s\", but must be a TSO of 18 digits, or a time "
			"such as 2027-01-02T03:04:05Z. kubectl ticdc-drain explain "
			"shows the TSO of each incident",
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

/* A pause protects rows, so a bad name must not keep the other names from it. */
static bool pauses_valid_names(const struct td_arguments *arguments)
{
	return arguments->command == TD_COMMAND_PAUSE && arguments->names.count;
}

void td_arguments_done(struct td_arguments *arguments)
{
	td_strv_done(&arguments->names);
	td_strv_done(&arguments->invalid_names);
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
			add_name(*cursor, ret);
		if (code != TD_OK)
			return code;
	}
	if (ret->invalid_names.count && !pauses_valid_names(ret))
		return td_error_set(err, TD_ERR_INVALID, TD_INVALID_NAME, ret->invalid_names.at[0]);
	if (ret->names.count > TD_JOBS_MAX && ret->command != TD_COMMAND_PAUSE)
		return td_error_set(err, TD_ERR_INVALID,
				    "%s has got %zu names. Give at most %d at a time", words[0],
				    ret->names.count, TD_JOBS_MAX);
	need = ret->wants_help ? NULL : find_unmet_need(ret);
	return need ? td_error_set(err, TD_ERR_INVALID, "%s takes %s", words[0], need) : TD_OK;
}
