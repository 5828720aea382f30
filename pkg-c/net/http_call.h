/* The libcurl side of one HTTP request: its options, its callbacks and its result. This header is
 * private to the HTTP client. http_client.c decides when a call is added to libcurl and removed. */
#ifndef TD_NET_HTTP_CALL_H
#define TD_NET_HTTP_CALL_H

#include "base/buf.h"
#include "net/http_client.h"

#include <curl/curl.h>
#include <sys/queue.h>

enum td_call_state {
	/* The call has not been added to libcurl yet. */
	TD_CALL_QUEUED,
	/* The call is under way. Only in this state do libcurl's callbacks accept data. */
	TD_CALL_RUNNING,
	/* The call's done callback is running. */
	TD_CALL_ENDED,
	/* The call waits to be freed, and its owner gets no further callback. */
	TD_CALL_CANCELLED
};

struct td_http_call {
	LIST_ENTRY(td_http_call) link;
	struct td_http_client *client;
	enum td_call_state state;
	CURL *easy;
	struct curl_slist *headers;
	struct curl_slist *connect_to;
	/* Ends the call when it has been idle for too long, or when it cannot be sent. */
	struct td_timer *timer;
	int64_t idle_timeout_ms;
	const char *require_local_ip;
	/* The request is a GET, so libcurl may repeat it on a new connection. */
	bool may_resend;
	/* libcurl has rejected an option that the request needs. */
	bool lacks_option;
	/* A connection was established, so the server may have received the request. */
	bool is_sent;
	size_t header_bytes;
	/* The empty line after the headers of the latest response has arrived. */
	bool has_all_headers;
	/* True after td_http_skip_rest(). */
	bool has_enough;
	struct td_buf body;
	/* An error that this code has detected itself, as opposed to an error from libcurl. TD_OK
	 * if there is none. */
	struct td_error abort_error;
	td_http_data_fn on_data;
	td_http_done_fn done;
	void *userdata;
	char curl_message[CURL_ERROR_SIZE];
};

/* Sets libcurl's options for the request. Sets call->abort_error if the request cannot be sent. */
void td_http_call_prepare(struct td_http_call *call, const struct td_http_request *request);

/* Frees a call that has been removed from libcurl. */
void td_http_call_free(struct td_http_call *call);

/* Translates libcurl's result into *err, which is TD_OK if a complete response has arrived. */
void td_http_call_error(const struct td_http_call *call, CURLcode code, struct td_error *err);

/* Returns the response of a successful call. Its strings belong to the call. */
struct td_http_response td_http_call_response(const struct td_http_call *call);

#endif
