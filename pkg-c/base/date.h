/* Timestamps in Kubernetes' formats. A wall_ms is Unix time in milliseconds. */
#ifndef TD_BASE_DATE_H
#define TD_BASE_DATE_H

#include <stdint.h>

#define TD_TIME_TEXT_MAX 32

/* Formats a metav1.Time: "2026-11-23T13:18:38Z". */
void td_time_format(int64_t wall_ms, char into[TD_TIME_TEXT_MAX]);

/* Formats a metav1.MicroTime: "2026-11-23T13:18:38.123000Z". */
void td_time_format_micro(int64_t wall_ms, char into[TD_TIME_TEXT_MAX]);

/* Parses a metav1.Time. False if text is NULL or has any other format. */
bool td_time_parse(const char *text, int64_t *ret_wall_ms);

/* Parses a time of RFC 3339 as users write it: "2027-01-02T03:04:05Z", also with a space for the T,
 * with a fraction, which is cut to milliseconds, and with a zone such as +08:00, -0500 or +08. */
bool td_time_parse_zoned(const char *text, int64_t *ret_wall_ms);

#endif
