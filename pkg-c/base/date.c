/* See date.h. Everything here is total: any input gives a defined answer, nothing is allocated. */
#include "base/date.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

/* The wall second that contains wall_ms, also before 1970. Returns the milliseconds within it. */
static int split_ms(int64_t wall_ms, struct tm *tm)
{
	int64_t ms = wall_ms % 1000;
	time_t second = (time_t)(wall_ms / 1000);

	if (ms < 0) {
		ms += 1000;
		second--;
	}
	if (!gmtime_r(&second, tm))
		*tm = (struct tm){.tm_year = 70,
				  .tm_mday = 1}; /* a year that does not fit an int */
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
	char again[TD_TIME_TEXT_MAX];
	int64_t wall_ms;

	if (!end)
		return false;
	wall_ms = (int64_t)timegm(&tm) * 1000;
	td_time_format(wall_ms, again);
	if (strcmp(text, again) != 0)
		return false; /* such as the 30th of February, of which timegm made a day of March
			       */
	*ret_wall_ms = wall_ms;
	return true;
}
