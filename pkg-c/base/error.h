/* The error type of the whole program. An error is a value: each layer adds its context, and the
 * top layer logs it. Reporting an error cannot fail, because a long message is truncated and
 * nothing is allocated. */
#ifndef TD_BASE_ERROR_H
#define TD_BASE_ERROR_H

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

/* Why a request failed. The code says what may have happened to the request, and the cause says
 * what has to change. It is set where the error arises, and the text of another program is
 * classified only there. Decisions and advice (messages/advice.h) use the cause, never the text. */
enum td_error_cause {
	TD_ERROR_CAUSE_UNKNOWN = 0,

	/* Nothing listens at the port. */
	TD_ERROR_CAUSE_CONNECTION_REFUSED,
	/* No connection or no response came in time. */
	TD_ERROR_CAUSE_SILENCE,
	/* The request had to stay inside the pod, and would have left it. */
	TD_ERROR_CAUSE_OUTSIDE_POD,
	/* The request was not sent, because a pod on the host network does not tell its port. */
	TD_ERROR_CAUSE_UNDECLARED_PORT,

	/* The client's CA, certificate or key cannot be loaded. */
	TD_ERROR_CAUSE_CERTIFICATE_FILE,
	/* The server's certificate cannot be verified, as when another CA has signed it. */
	TD_ERROR_CAUSE_UNTRUSTED_CERTIFICATE,
	/* The server's certificate, or that of its CA, has expired. */
	TD_ERROR_CAUSE_SERVER_CERTIFICATE_EXPIRED,
	/* The server's TLS alert says that the client's certificate has expired. */
	TD_ERROR_CAUSE_CLIENT_CERTIFICATE_EXPIRED,
	/* The server's certificate is not valid for the requested name. */
	TD_ERROR_CAUSE_WRONG_NAME,
	/* The server has refused the client's certificate, or the lack of it, with a TLS alert. */
	TD_ERROR_CAUSE_HANDSHAKE_REFUSED,
	/* The server speaks TLS, and the client does not. */
	TD_ERROR_CAUSE_TLS_REQUIRED,
	/* The client speaks TLS, and the server does not. */
	TD_ERROR_CAUSE_TLS_NOT_SERVED,

	/* The file with TiCDC's user or password cannot be read. */
	TD_ERROR_CAUSE_CREDENTIALS_FILE,
	/* TiCDC responded 401, and no user is configured. */
	TD_ERROR_CAUSE_NO_CREDENTIALS,
	/* TiCDC responded 401: it does not allow the user, or TiDB has refused the password. */
	TD_ERROR_CAUSE_LOGIN_REFUSED,
	/* TiCDC responded 401, because TiDB has locked the account. */
	TD_ERROR_CAUSE_ACCOUNT_LOCKED,
	/* TiCDC responded 401 without a verdict on the user, as it does when no TiDB runs. */
	TD_ERROR_CAUSE_LOGIN_UNCHECKED,
	/* A request with credentials got no response in time. TiCDC may be waiting for TiDB. */
	TD_ERROR_CAUSE_LOGIN_SILENCE,

	/* The request was not sent, because an address or a name in it is not valid. */
	TD_ERROR_CAUSE_INVALID_REQUEST,
	/* The response is not what TiCDC is known to send. */
	TD_ERROR_CAUSE_UNEXPECTED_RESPONSE,
	/* TiCDC responded that it has no coordinator. */
	TD_ERROR_CAUSE_NO_LEADER,
	/* TiCDC responded that its new coordinator has not taken up its work yet. */
	TD_ERROR_CAUSE_COORDINATOR_STARTING,
	/* TiCDC refused a drain, because it does not support TiKV's version. */
	TD_ERROR_CAUSE_INCOMPATIBLE_VERSIONS,
	/* TiCDC's status has an empty capture ID, as while the process starts. */
	TD_ERROR_CAUSE_NO_CAPTURE_ID,
	/* The capture ID changed between two requests of one call. */
	TD_ERROR_CAUSE_ID_CHANGED,
	/* Another pod's TiCDC does not list this pod's capture. */
	TD_ERROR_CAUSE_NOT_LISTED,
	/* A changefeed runs on no capture. */
	TD_ERROR_CAUSE_CHANGEFEED_NOT_RUNNING,
	/* TiCDC refused a resume, because it takes the changefeed for running. */
	TD_ERROR_CAUSE_CHANGEFEED_NOT_PAUSED,
	/* TiCDC refused a resume, because TiDB no longer keeps the changes since the checkpoint. */
	TD_ERROR_CAUSE_GARBAGE_COLLECTED,
	/* TiCDC refused a changefeed's name or keyspace, or ignored that keyspace. */
	TD_ERROR_CAUSE_INVALID_NAME,
	TD_ERROR_CAUSE_COUNT
};

/* The buffer size of an error message. The API server's long "exceeded quota" message must fit. */
#define TD_ERROR_TEXT_MAX 1024

struct td_error {
	enum td_error_code code;
	enum td_error_cause cause;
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

/* Sets *err, with an unknown cause, and returns its code.
 * err may be NULL: then only the code is returned. */
enum td_error_code td_error_set(struct td_error *err, enum td_error_code code, const char *format,
				...) __attribute__((format(printf, 3, 4)));

/* Prefixes the message with context, as in "get pod a/b: connection refused". The other fields do
 * not change. err may be NULL. */
void td_error_wrap(struct td_error *err, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

#endif
