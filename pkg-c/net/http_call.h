/* One HTTP call, as libcurl sees it: its options, its callbacks, and what came of it. For
 * net/http_client.c alone, which decides when a call enters and leaves libcurl. */
#ifndef TD_NET_HTTP_CALL_H
#define TD_NET_HTTP_CALL_H

#include "base/buf.h"
#include "net/http_client.h"

#include <curl/curl.h>
#include <sys/queue.h>

enum td_call_state {
	TD_CALL_QUEUED,	 /* libcurl does not know it yet */
	TD_CALL_RUNNING, /* in libcurl: the only state in which the callbacks of libcurl do anything
			  */
	TD_CALL_ENDED,	 /* done is being called */
	TD_CALL_CANCELLED /* cancelled, to be freed; no callback any more */
};

struct td_http_call {
	LIST_ENTRY(td_http_call) link;
	struct td_http_client *client;
	enum td_call_state state;
	CURL *easy;
	struct curl_slist *headers;
	struct curl_slist *connect_to;
	struct td_timer *timer; /* the idle deadline */
	int64_t idle_timeout_ms;
	const char *require_local_ip;
	bool may_resend;
	bool lacks_option; /* this libcurl was built without one */
	bool sent;	   /* a connection stood: the other side may have seen the request */
	size_t header_bytes;
	bool headers_whole; /* the empty line after the last headers came */
	struct td_buf body;
	struct td_error stop; /* why it was never sent, or a callback of ours made libcurl fail;
				 code TD_OK: neither */
	td_http_data_fn on_data;
	td_http_done_fn done;
	void *userdata;
	char reason[CURL_ERROR_SIZE];
};

/* Sets libcurl's options for the request; or call->stop, if it cannot be sent. */
void td_http_call_prepare(struct td_http_call *call, const struct td_http_request *request);
void td_http_call_free(struct td_http_call *call); /* must be out of libcurl */

/* How libcurl ended, as an error of ours; TD_OK: a complete answer. */
void td_http_call_error(const struct td_http_call *call, CURLcode code, struct td_error *err);

/* The complete answer. Borrowed from the call. */
struct td_http_response td_http_call_response(const struct td_http_call *call);

#endif
