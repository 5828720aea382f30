/* What stands before the body of a request, taken apart. Strict: what is not exactly as RFC 9112
 * wants it is refused, not guessed. */
#ifndef TD_NET_HTTP_HEAD_H
#define TD_NET_HTTP_HEAD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct td_http_request_head {
	const char *method;
	const char *path; /* as it came, percent signs and all, without the query */
	const char *headers, *end;
	int64_t body_len;
	bool last; /* the client wants no other request on this connection */
};

/* text: all up to the empty line and with it, and a 0. It is cut up in place and must outlive *ret.
 * Returns 0, or the status to refuse the request with. */
int td_http_request_head_parse(char *text, size_t len, struct td_http_request_head *ret);

/* The value of the first header of that name; NULL: none. */
const char *td_http_request_head_find(const struct td_http_request_head *head, const char *name);

#endif
