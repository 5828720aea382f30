/* What a command tells its user, and asks. Each message is one line without control characters,
 * because it can quote TiCDC, a sink or the user. */
#ifndef TD_INCIDENT_CONSOLE_H
#define TD_INCIDENT_CONSOLE_H

#include <stdint.h>

#define TD_SPAN_TEXT_MAX 32

/* Prints a result or the progress. */
void td_say(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* Prints an error. The command goes on with its other changefeeds, and fails at its end. */
void td_complain(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* Prints an error, and ends the process. */
[[noreturn]] void td_fail(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* Ends the process, with the status 1 if there was an error. */
[[noreturn]] void td_finish(void);

/* True if the user answers "y" or "yes". The end of the input, as after Ctrl-C, is a no. */
bool td_ask(const char *question);

/* Writes a span of time like "45s", "12m5s" or "3h20m". */
void td_format_span(int64_t span_ms, char into[TD_SPAN_TEXT_MAX]);

#endif
