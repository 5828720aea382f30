/* Implements console.h. */
#include "incident/console.h"

#include "base/text.h"
#include "messages/message.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

static bool has_failed;

__attribute__((format(printf, 2, 0))) static void print_line(FILE *out, const char *format,
							     va_list arguments)
{
	char line[4096];

	(void)vsnprintf(line, sizeof(line), format, arguments);
	td_message_sanitize(line);
	(void)fprintf(out, "%s%s\n", out == stderr ? "error: " : "", line);
	(void)fflush(out);
}

void td_say(const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	print_line(stdout, format, arguments);
	va_end(arguments);
}

void td_complain(const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	print_line(stderr, format, arguments);
	va_end(arguments);
	has_failed = true;
}

void td_fail(const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	print_line(stderr, format, arguments);
	va_end(arguments);
	_exit(1);
}

void td_finish(void)
{
	_exit(has_failed ? 1 : 0);
}

bool td_ask(const char *question)
{
	char answer[16];

	td_say("%s [y/N]", question);
	if (!fgets(answer, sizeof(answer), stdin))
		return false;
	answer[strcspn(answer, "\r\n")] = '\0';
	return strcasecmp(answer, "y") == 0 || strcasecmp(answer, "yes") == 0;
}

void td_format_span(int64_t span_ms, char into[TD_SPAN_TEXT_MAX])
{
	long long seconds = span_ms > 0 ? span_ms / 1000 : 0;
	long long minutes = seconds / 60;

	if (minutes < 2)
		td_snprintf_utf8(into, TD_SPAN_TEXT_MAX, "%llds", seconds);
	else if (minutes < 60)
		td_snprintf_utf8(into, TD_SPAN_TEXT_MAX, "%lldm%llds", minutes, seconds % 60);
	else
		td_snprintf_utf8(into, TD_SPAN_TEXT_MAX, "%lldh%lldm", minutes / 60, minutes % 60);
}
