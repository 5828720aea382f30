/* Implements console.h. */
#include "incident/console.h"

#include "base/text.h"
#include "incident/process.h"
#include "messages/message.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define ERROR_PREFIX "error: "

__attribute__((format(printf, 2, 0))) static void print_line(enum td_stream stream,
							     const char *format, va_list arguments)
{
	char line[4096];
	char text[sizeof(ERROR_PREFIX) + sizeof(line)];

	(void)vsnprintf(line, sizeof(line), format, arguments);
	td_message_sanitize(line);
	(void)snprintf(text, sizeof(text), "%s%s\n", stream == TD_STDERR ? ERROR_PREFIX : "", line);
	td_process_write(stream, text);
}

void td_say(const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	print_line(TD_STDOUT, format, arguments);
	va_end(arguments);
}

void td_complain(const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	print_line(TD_STDERR, format, arguments);
	va_end(arguments);
}

void td_fail(const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	print_line(TD_STDERR, format, arguments);
	va_end(arguments);
	td_process_exit(1);
}

void td_finish(void)
{
	td_process_exit(td_process_has_written_error() ? 1 : 0);
}

bool td_ask(const char *question)
{
	char answer[16];

	td_say("%s [y/N]", question);
	if (!td_process_read_line(answer, sizeof(answer)))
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
