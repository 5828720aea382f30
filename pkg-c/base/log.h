/* Structured logging: one JSON object per line on standard error, with "ts", "level", "event" and
 * the caller's fields. Library layers such as net/, kube/ and ticdc/ do not log; they return
 * errors. Never log a token or the body of a request. */
#ifndef TD_BASE_LOG_H
#define TD_BASE_LOG_H

#include <stdint.h>

enum td_log_level { TD_LOG_DEBUG, TD_LOG_INFO, TD_LOG_WARN, TD_LOG_ERROR, TD_LOG_LEVEL_COUNT };

/* Lines below level are dropped. Default: info. */
void td_log_set_level(enum td_log_level level);

/* Parses "debug", "info", "warn" or "error", ignoring case. Returns -1 for any other text. */
int td_log_level_from_text(const char *text);

/* Logs an event, whose name is a constant in snake_case. Pairs of key and value follow, all of them
 * strings, and NULL ends the list. A NULL value is logged as null. For example:
 *
 *   td_log(TD_LOG_INFO, "drain_started", "request", name, "capture", id, NULL);
 *
 * A key has the same meaning in all events: "request" is the name of a DrainRequest, "request_uid"
 * is its uid, and "pod" is the name of a pod. */
void td_log(enum td_log_level level, const char *event, ...) __attribute__((sentinel));

#endif
