/* Prints --help from the table of options.h. */
#include "base/text.h"
#include "settings/config.h"
#include "settings/options.h"

#include <string.h>

#define WIDTH 100
/* The column at which the description of each option begins. */
#define INDENT 30

static const char *const headings[TD_OPTIONS_GROUP_COUNT] = {
	[TD_OPTIONS_ROLE] = "Roles (by default, the program runs as the sidecar)",
	[TD_OPTIONS_ALL_ROLES] = "Options of all roles",
	[TD_OPTIONS_DAEMON] = "Options of the sidecar and the controller",
	[TD_OPTIONS_SIDECAR] = "Options of the sidecar",
};

struct printer {
	FILE *out;
	size_t column;
};

/* Prints a space and `len` bytes of text, on a new line if they do not fit the current line. */
static void print_unbroken(struct printer *printer, const char *text, size_t len)
{
	if (printer->column + 1 + len > WIDTH) {
		(void)fprintf(printer->out, "\n%*s", INDENT - 1, "");
		printer->column = INDENT - 1;
	}
	(void)fprintf(printer->out, " %.*s", (int)len, text);
	printer->column += 1 + len;
}

static void print_words(struct printer *printer, const char *text)
{
	while (*text) {
		size_t len = strcspn(text, " ");

		print_unbroken(printer, text, len);
		text += len;
		text += strspn(text, " ");
	}
}

static void print_option(FILE *out, const struct td_option *option)
{
	struct printer printer = {.out = out, .column = INDENT - 1};
	char note[WIDTH];

	(void)fprintf(out, "  --%-*s", INDENT - 5, option->flag);
	print_words(&printer, option->help);
	if (option->kind == TD_OPTION_NUMBER || option->kind == TD_OPTION_LIMIT)
		td_snprintf_utf8(note, sizeof(note), "(range: %lld to %lld) (default: %s)",
				 (long long)option->min, (long long)option->max,
				 option->default_value[0] ? option->default_value : "not set");
	else if (option->variable)
		td_snprintf_utf8(note, sizeof(note), "(default: $%s)", option->variable);
	else if (option->default_value[0])
		td_snprintf_utf8(note, sizeof(note), "(default: %s)", option->default_value);
	else
		note[0] = '\0';
	if (note[0])
		print_unbroken(&printer, note, strlen(note));
	(void)fputc('\n', out);
}

static void print_settings(FILE *out)
{
	struct printer printer = {.out = out, .column = INDENT - 1};

	(void)fprintf(out, "\n%-*s", INDENT - 1, "Keys of the settings file:");
	for (size_t i = 0; i < td_option_count; i++)
		if (!(td_options[i].traits & TD_OPTION_FIXED))
			print_words(&printer, td_options[i].flag);
	(void)fputc('\n', out);
}

void td_config_print_help(FILE *out)
{
	(void)fputs("ticdc-drain-sidecar: drains the TiCDC capture of its pod before the pod "
		    "stops.\n\n  --help, --version\n",
		    out);
	for (enum td_option_group group = 0; group < TD_OPTIONS_GROUP_COUNT; group++) {
		(void)fprintf(out, "\n%s:\n", headings[group]);
		for (size_t i = 0; i < td_option_count; i++)
			if (td_options[i].group == group)
				print_option(out, &td_options[i]);
	}
	print_settings(out);
}
