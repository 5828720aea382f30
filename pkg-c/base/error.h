/* The error type of the whole program. An error is a value: each layer adds its context, and the
 * top layer logs it. Reporting an error cannot fail, because a long message is truncated and
 * nothing is allocated. */
#ifndef TD_BASE_ERROR_H
#define TD_BASE_ERROR_H

#include <stdbool.h>
#include <stdint.h>

enum td_error_code {
	TD_OK = 0,
	/* Invalid input, such as an option, a file or a user's object. */
	TD_ERR_INVALID,
	/* A system call failed. See sys_errno. */
	TD_ERR_SYSTEM,
	/* The request did not reach the server. */
	TD_ERR_CONNECT,
	/* A deadline passed. The request may have taken effect. */
	TD_ERR_TIMEOUT,
	/* The connection broke. The request may have taken effect. */
	TD_ERR_TRANSPORT,
	/* The input exceeds a size limit of this program. */
	TD_ERR_TOO_LARGE,
	/* The response is malformed: invalid JSON, a wrong type or a missing field. */
	TD_ERR_PROTOCOL,
	/* The response has an HTTP error status. See http_status. */
	TD_ERR_HTTP,
	/* This process has aborted the request. */
	TD_ERR_CANCELLED,
	TD_ERR_COUNT
};

/* The buffer size of an error message. The API server's long "exceeded quota" message must fit. */
#define TD_ERROR_TEXT_MAX 1024

struct td_error {
	enum td_error_code code;
	/* The response's HTTP status, or 0 if there was no response. */
	int http_status;
	/* The errno of the failed system call, or 0 if none has failed. */
	int sys_errno;
	/* The server's Retry-After. -1 if it has sent none. */
	int64_t retry_after_ms;
	/* The message for the user. */
	char text[TD_ERROR_TEXT_MAX];
};

/* The name of a code in logs and metrics, for example "timeout". */
const char *td_error_name(enum td_error_code code);

void td_error_clear(struct td_error *err);

/* Sets *err and returns its code. err may be NULL: then only the code is returned. */
enum td_error_code td_error_set(struct td_error *err, enum td_error_code code, const char *format,
				...) __attribute__((format(printf, 3, 4)));

/* Prefixes the message with context, as in "get pod a/b: connection refused". The other fields do
 * not change. err may be NULL. */
void td_error_wrap(struct td_error *err, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

#endif
