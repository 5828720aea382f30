/* An asynchronous HTTP client: libcurl's multi interface, driven by the event loop. Every request
 * has timeouts and a limit on the response's size. The client follows no redirects, and ignores the
 * proxy settings of the environment.
 *
 * A request that is not cancelled ends with exactly one call of its done callback, which never
 * comes from inside td_http_start(). Callbacks may start and cancel other requests.
 *
 * Requests reuse idle connections, and never wait for each other. If a reused connection turns out
 * to be dead, a GET is repeated on a new connection. Any other request is sent at most once, and
 * fails with TD_ERR_TRANSPORT: the server may or may not have acted on it. */
#ifndef TD_NET_HTTP_CLIENT_H
#define TD_NET_HTTP_CLIENT_H

#include "base/buf.h"
#include "base/error.h"
#include "net/loop.h"

#include <stddef.h>

struct td_http_client;
struct td_http_call;

/* The paths of PEM files, each of which may be NULL. The files are read for each new connection, so
 * rotated certificates take effect without a restart. */
struct td_http_tls {
	/* The CA certificates to trust. With NULL, the system's are trusted, and with "" none. */
	const char *ca_file;
	/* The client certificate and its key. */
	const char *certificate_file;
	const char *key_file;
};

/* td_http_start() copies the request and its strings, so they need not outlive that call. The
 * exception is require_local_ip. */
struct td_http_request {
	/* Any method but HEAD, such as "GET" or "PUT". */
	const char *method;
	/* The URL must begin with http:// or https://. */
	const char *url;

	/* If set, the client connects to this "host:port". The Host header, SNI and the certificate
	 * check still use the host of the URL. */
	const char *connect_to;

	/* If not NULL, the server must be in this pod, or the request fails unsent with
	 * TD_ERR_CONNECT. Pass this pod's IP, or "" if it is unknown. A server at the connection's
	 * source IP is always accepted.
	 *
	 * The string must outlive the request. */
	const char *require_local_ip;

	/* The credentials for basic authentication, or NULL. */
	const char *user, *password;
	/* A NULL-terminated list of "Name: value" lines, or NULL. */
	const char *const *headers;
	/* The request's body, or NULL. */
	const void *body;
	size_t body_len;
	struct td_http_tls tls;
	/* If true, the request has the header "Connection: close", and its connection is not used
	 * again. */
	bool closes_connection;
	/* If true, the request does not reuse an idle connection. */
	bool needs_new_connection;

	int64_t connect_timeout_ms;
	/* The time limit of the whole request, or 0 for no limit. */
	int64_t total_timeout_ms;
	/* The longest time without data from the server, once the connection is established. */
	int64_t idle_timeout_ms;
	/* A larger response body fails with TD_ERR_TOO_LARGE. Streamed bodies have no limit. */
	size_t body_max;
};

struct td_http_response {
	/* The HTTP status, or 0 if the request has failed. */
	int status;
	/* The Content-Type header, or "" if there is none. */
	const char *content_type;
	/* The Retry-After header, or -1 if it is missing or is not a number of seconds. */
	int64_t retry_after_ms;
	/* The NUL-terminated body. It is "" if the body was streamed. */
	const char *body;
	size_t body_len;
};

/* Receives the result of a request. err->code is TD_OK if a complete response has arrived, whatever
 * its status. Otherwise it is TD_ERR_CONNECT, _TIMEOUT, _TRANSPORT, _TOO_LARGE, _CANCELLED or
 * _INVALID. The response and the error are valid only during the callback. */
typedef void (*td_http_done_fn)(const struct td_http_response *response, const struct td_error *err,
				void *userdata);

/* Receives each piece of a streamed 2xx response, such as a watch. Return false to end the request
 * with TD_ERR_CANCELLED. The body of an error response goes to the `done` callback instead. */
typedef bool (*td_http_data_fn)(const char *bytes, size_t len, void *userdata);

struct td_http_client *td_http_client_new(struct td_loop *loop);

/* Cancels all requests and frees the client. Must not be called from a callback of this client's
 * requests. Accepts NULL. Returns NULL. */
struct td_http_client *td_http_client_free(struct td_http_client *client);

struct td_loop *td_http_client_loop(const struct td_http_client *client);

/* Starts a request, and never returns NULL. An invalid request, such as a request with a line break
 * in a header, ends with TD_ERR_INVALID. on_data is NULL unless the response is to be streamed. */
struct td_http_call *td_http_start(struct td_http_client *client,
				   const struct td_http_request *request, td_http_data_fn on_data,
				   td_http_done_fn done, void *userdata);

/* Starts a call that sends nothing and ends with the given error. A caller that cannot build its
 * request uses this to report the failure through the usual callback. */
struct td_http_call *td_http_fail(struct td_http_client *client, const struct td_error *why,
				  td_http_done_fn done, void *userdata);

/* Appends text to a URL with percent escapes, so that a "/" or "&" in it cannot begin another path
 * segment or parameter. Returns false if the buffer is full. */
bool td_http_append_escaped(struct td_buf *url, const char *text, size_t len);

/* Tells a streamed request that its receiver has enough. The rest of the body is not read, the
 * connection is closed, and the request succeeds. Only the request's on_data may call this. */
void td_http_skip_rest(struct td_http_call *call);

/* Cancels a request: no further callback comes, and the handle becomes invalid. Must not be called
 * from the request's own done callback. */
void td_http_cancel(struct td_http_call *call);

#endif
