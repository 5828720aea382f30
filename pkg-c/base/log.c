/* Writes log lines without blocking, because a drain must not wait for the log's reader.
 *
 * A line has at most PIPE_BUF bytes, so a writable pipe accepts all of it. If the pipe is full, the
 * line is dropped. A key-value pair that does not fit is omitted, and the line gets "cut":true. */
#include "base/log.h"

#include "base/date.h"
#include "base/json.h"

#include <limits.h>
#include <poll.h>
#include <stdarg.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

/* The size limit of a log line's fields. It leaves room for ,"cut":true and the newline. */
#define FIELDS_MAX (PIPE_BUF - sizeof(",\"cut\":true\n"))

static const char *const level_names[] = {
	[TD_LOG_DEBUG] = "debug",
	[TD_LOG_INFO] = "info",
	[TD_LOG_WARN] = "warn",
	[TD_LOG_ERROR] = "error",
};
static_assert(sizeof(level_names) / sizeof(level_names[0]) == TD_LOG_LEVEL_COUNT,
	      "a name for every level");

static enum td_log_level min_level = TD_LOG_INFO;

void td_log_set_level(enum td_log_level level)
{
	min_level = level;
}

int td_log_level_from_text(const char *text)
{
	for (int level = 0; level < TD_LOG_LEVEL_COUNT; level++) {
		if (strcasecmp(level_names[level], text) == 0)
			return level;
	}
	return -1;
}

static json_t *begin_line(enum td_log_level level, const char *event)
{
	char now[TD_TIME_TEXT_MAX];
	struct timespec ts;

	(void)clock_gettime(CLOCK_REALTIME, &ts);
	td_time_format_micro((int64_t)ts.tv_sec * 1000 + (int64_t)ts.tv_nsec / 1000000, now);
	return json_pack("{s:s, s:s, s:s}", "ts", now, "level", level_names[level], "event", event);
}

static void write_unless_blocked(const char *text, size_t len)
{
	struct pollfd output = {.fd = STDERR_FILENO, .events = POLLOUT};
	ssize_t written;

	if (poll(&output, 1, 0) != 1)
		return;
	written = write(STDERR_FILENO, text, len);
	/* A failed write to standard error cannot be reported anywhere. */
	(void)written;
}

void td_log(enum td_log_level level, const char *event, ...)
{
	char text[PIPE_BUF];
	json_t *line;
	const char *key;
	va_list args;
	size_t len;

	if (level < min_level)
		return;
	line = begin_line(level, event);
	va_start(args, event);
	while ((key = va_arg(args, const char *)) != NULL) {
		const char *value = va_arg(args, const char *);

		(void)json_object_set_new(line, key, value ? td_json_string(value) : json_null());
		if (json_dumpb(line, NULL, 0, JSON_COMPACT) <= FIELDS_MAX)
			continue;
		(void)json_object_del(line, key);
		(void)json_object_set_new(line, "cut", json_true());
	}
	va_end(args);
	len = json_dumpb(line, text, sizeof(text) - 1, JSON_COMPACT);
	json_decref(line);
	text[len++] = '\n';
	write_unless_blocked(text, len);
}
