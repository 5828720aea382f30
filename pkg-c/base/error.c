/* Builds and wraps error messages within the fixed buffer of struct td_error. */
#include "base/error.h"

#include "base/text.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

static const char *const names[] = {
	[TD_OK] = "ok",
	[TD_ERR_INVALID] = "invalid",
	[TD_ERR_SYSTEM] = "system",
	[TD_ERR_CONNECT] = "connect",
	[TD_ERR_TIMEOUT] = "timeout",
	[TD_ERR_TRANSPORT] = "transport",
	[TD_ERR_TOO_LARGE] = "too-large",
	[TD_ERR_PROTOCOL] = "protocol",
	[TD_ERR_HTTP] = "http",
	[TD_ERR_CANCELLED] = "cancelled",
};
static_assert(sizeof(names) / sizeof(names[0]) == TD_ERR_COUNT, "a name for every code");

const char *td_error_name(enum td_error_code code)
{
	return (unsigned)code < TD_ERR_COUNT ? names[code] : "unknown";
}

void td_error_clear(struct td_error *err)
{
	*err = (struct td_error){.code = TD_OK, .retry_after_ms = -1};
}

enum td_error_code td_error_set(struct td_error *err, enum td_error_code code, const char *format,
				...)
{
	/* One byte larger than err->text, so that td_strlcpy_utf8() notices an overlong message and
	 * cuts it between two UTF-8 characters. */
	char text[TD_ERROR_TEXT_MAX + 1];
	va_list args;

	if (!err)
		return code;
	td_error_clear(err);
	err->code = code;
	va_start(args, format);
	(void)vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	(void)td_strlcpy_utf8(err->text, sizeof(err->text), text);
	return code;
}

static void append(struct td_error *err, const char *text)
{
	size_t used = strlen(err->text);

	(void)td_strlcpy_utf8(err->text + used, sizeof(err->text) - used, text);
}

void td_error_wrap(struct td_error *err, const char *format, ...)
{
	struct td_error inner;
	va_list args;

	if (!err)
		return;
	inner = *err;
	va_start(args, format);
	(void)vsnprintf(err->text, sizeof(err->text), format, args);
	va_end(args);
	append(err, ": ");
	append(err, inner.text);
}
