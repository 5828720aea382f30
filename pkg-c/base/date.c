/* Formats and parses RFC 3339 timestamps. Any input is safe, and nothing is allocated. */
#include "base/date.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define DAY_S 86400L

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

/* Parses an optional fraction such as ".25", and returns the text after it. strptime() has no
 * conversion for it. */
static const char *parse_fraction(const char *text, int64_t *ret_ms)
{
	size_t digit_count = text[0] == '.' ? strspn(text + 1, "0123456789") : 0;
	char ms[] = "000";

	memcpy(ms, text + 1, digit_count < 3 ? digit_count : 3);
	*ret_ms = strtol(ms, NULL, 10);
	return digit_count ? text + 1 + digit_count : text;
}

static bool parse_zone(const char *text, int64_t *ret_offset_ms)
{
	struct tm tm = {0};
	/* Unlike RFC 3339, strptime() knows only the capital Z, and takes offsets of up to 99
	 * hours. */
	const char *end = strptime(strcmp(text, "z") == 0 ? "Z" : text, "%z", &tm);

	if (!end || *end || labs(tm.tm_gmtoff) >= DAY_S)
		return false;
	*ret_offset_ms = (int64_t)tm.tm_gmtoff * 1000;
	return true;
}

bool td_time_parse_zoned(const char *text, int64_t *ret_wall_ms)
{
	const size_t date_len = strlen("2027-01-02");
	const size_t len = strlen("2027-01-02T03:04:05");
	int64_t local_ms, fraction_ms, offset_ms;
	char as_utc[TD_TIME_TEXT_MAX];

	if (strlen(text) < len || !strchr("Tt ", text[date_len]))
		return false;
	(void)snprintf(as_utc, sizeof(as_utc), "%.*sZ", (int)len, text);
	as_utc[date_len] = 'T';
	if (!td_time_parse(as_utc, &local_ms))
		return false;
	if (!parse_zone(parse_fraction(text + len, &fraction_ms), &offset_ms))
		return false;
	*ret_wall_ms = local_ms + fraction_ms - offset_ms;
	return true;
}
