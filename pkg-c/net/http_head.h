/* Parses the head of an HTTP/1.1 request: its request line and its headers (RFC 9112). The parser
 * rejects a malformed head instead of guessing what it means. */
#ifndef TD_NET_HTTP_HEAD_H
#define TD_NET_HTTP_HEAD_H

#include <stddef.h>
#include <stdint.h>

struct td_http_request_head {
	const char *method;
	/* The path without the query. Percent escapes are not decoded. */
	const char *path;
	/* The header lines lie between these two pointers, separated by NUL bytes. */
	const char *headers, *end;
	int64_t body_len;
	/* The connection is closed after the response to this request. */
	bool closes_connection;
};

/* Parses text, which is the head including its final empty line, followed by a NUL byte. The parser
 * modifies text, and *ret points into it. Returns 0, or an HTTP error status. */
int td_http_request_head_parse(char *text, size_t len, struct td_http_request_head *ret);

/* Returns the value of the first header with this name, or NULL if there is none. */
const char *td_http_request_head_find(const struct td_http_request_head *head, const char *name);

#endif
