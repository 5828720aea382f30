/* Puts the findings of health/remaining_work.c into words. */
#include "messages/remaining_work.h"

#include "base/date.h"
#include "base/text.h"

#define append(text, format, ...)                                                                  \
	td_snprintf_utf8(text, TD_MESSAGE_MAX, "%s" format, text, __VA_ARGS__)

void td_remaining_work_describe(const struct td_remaining_work *remaining,
				char into[TD_MESSAGE_MAX])
{
	size_t left = remaining->left.count;
	char since[TD_TIME_TEXT_MAX];

	td_time_format(remaining->since_wall_ms, since);
	td_snprintf_utf8(into, TD_MESSAGE_MAX, "No work has left the pod since %s", since);
	if (left)
		append(into, ". It has work of %zu changefeed%s: %s", left, left == 1 ? "" : "s",
		       remaining->left.text);
	if (remaining->in_ddl.count)
		append(into, ". It is executing a DDL of %s", remaining->in_ddl.text);
	else if (remaining->still.count)
		append(into, ". The checkpoint stands still for %s", remaining->still.text);
}
