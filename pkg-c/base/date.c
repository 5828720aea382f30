/* Formats and parses RFC 3339 timestamps in UTC. Any input is safe, and nothing is allocated. */
#include "base/date.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

/* Converts wall_ms, which may be negative, to a date. Returns the remaining milliseconds. */
static int split_ms(int64_t wall_ms, struct tm *tm)
{
	int64_t ms = wall_ms % 1000;
	time_t second = (time_t)(wall_ms / 1000);

	if (ms < 0) {
		ms += 1000;
		second--;
	}
	/* gmtime_r() fails if the year does not fit an int. */
	if (!gmtime_r(&second, tm))
		*tm = (struct tm){.tm_year = 70, .tm_mday = 1};
	return (int)ms;
}

void td_time_format(int64_t wall_ms, char into[TD_TIME_TEXT_MAX])
{
	struct tm tm;

	(void)split_ms(wall_ms, &tm);
	(void)strftime(into, TD_TIME_TEXT_MAX, "%Y-%m-%dT%H:%M:%SZ", &tm);
}

void td_time_format_micro(int64_t wall_ms, char into[TD_TIME_TEXT_MAX])
{
	struct tm tm;
	int ms = split_ms(wall_ms, &tm);
	size_t used = strftime(into, TD_TIME_TEXT_MAX, "%Y-%m-%dT%H:%M:%S", &tm);

	(void)snprintf(into + used, TD_TIME_TEXT_MAX - used, ".%03d000Z", ms);
}

bool td_time_parse(const char *text, int64_t *ret_wall_ms)
{
	struct tm tm = {0};
	const char *end = text ? strptime(text, "%Y-%m-%dT%H:%M:%SZ", &tm) : NULL;
	char canonical[TD_TIME_TEXT_MAX];
	int64_t wall_ms;

	if (!end)
		return false;
	wall_ms = (int64_t)timegm(&tm) * 1000;
	/* Reject dates that do not exist. timegm() turns February 30 into a day of March, so the
	 * formatted result then differs from the input. */
	td_time_format(wall_ms, canonical);
	if (strcmp(text, canonical) != 0)
		return false;
	*ret_wall_ms = wall_ms;
	return true;
}
