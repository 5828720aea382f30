/* The HTTP client, see http_client.h. How libcurl, the loop and the callers' callbacks fit
 *together:
 *
 * libcurl tells which sockets and which single timer it waits for (on_want_socket, on_want_timer);
 *the loop waits; drive() hands what happened to libcurl. libcurl may not be re-entered, and on_data
 *runs inside of it. So a call is a small state machine, and start and cancel only write its state;
 *settle() lets libcurl know once libcurl is left:
 *
 *	QUEUED -> RUNNING -> ENDED (taken out of libcurl, done is being called, freed)
 *	              \---> GIVEN_UP (cancelled, from any state but ENDED: no callback any more,
 *freed at the next settle)
 *
 * done is called from finish() alone, after the call has left libcurl and the list: it may start
 *and cancel anything else.
 *
 * Not here: retries, redirects, proxies, cookies, HTTP/2, compression. */
#include "net/http_client.h"

#include "base/memory.h"
#include "net/http_call.h"

#include <assert.h>
#include <event2/event.h>
#include <stdlib.h>

struct td_http_client {
	struct td_loop *loop;
	CURLM *multi;
	struct td_timer *timer; /* the one timer libcurl asks for */
	LIST_HEAD(http_calls, td_http_call) calls;
	bool inside; /* libcurl is on the stack */
};

/* ---- the life of a call ---- */

/* Out of libcurl and out of the list. */
static void call_detach(struct td_http_call *call)
{
	struct td_http_client *client = call->client;

	client->inside = true;
	(void)curl_multi_remove_handle(client->multi,
				       call->easy); /* harmless when it never was added */
	client->inside = false;
	LIST_REMOVE(call, link);
}

/* Does what start and cancel had to leave undone while libcurl was on the stack. Calls no callback.
 */
static void settle(struct td_http_client *client)
{
	struct td_http_call *next;

	if (client->inside)
		return;
	for (struct td_http_call *call = LIST_FIRST(&client->calls); call; call = next) {
		next = LIST_NEXT(call, link);
		if (call->state == TD_CALL_CANCELLED) {
			call_detach(call);
			td_http_call_free(call);
		} else if (call->state == TD_CALL_QUEUED) {
			if (call->stop.code == TD_OK)
				(void)curl_multi_add_handle(client->multi, call->easy);
			else
				td_timer_arm(call->timer, 0);
			call->state = TD_CALL_RUNNING;
		}
	}
}

static void finish(struct td_http_call *call, const struct td_error *err)
{
	struct td_http_response response = {.content_type = "", .retry_after_ms = -1, .body = ""};

	assert(call->state == TD_CALL_RUNNING);
	call->state = TD_CALL_ENDED;
	if (err->code == TD_OK)
		response = td_http_call_response(call);
	call_detach(call);
	call->done(&response, err, call->userdata);
	td_http_call_free(call);
}

static void on_call_timer(void *userdata)
{
	struct td_http_call *call = userdata;

	if (call->stop.code == TD_OK)
		(void)td_error_set(&call->stop, TD_ERR_TIMEOUT, "no data for %lld ms",
				   (long long)call->idle_timeout_ms);
	finish(call, &call->stop);
}

/* ---- libcurl's sockets and timer, and the loop ---- */

/* After libcurl has worked. done may start and cancel, so each message is fetched anew. */
static void collect(struct td_http_client *client)
{
	CURLMsg *message;
	int left;

	settle(client);
	while ((message = curl_multi_info_read(client->multi, &left)) != NULL) {
		struct td_http_call *call = NULL;
		struct td_error err;

		(void)curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &call);
		td_http_call_error(call, message->data.result, &err);
		finish(call, &err);
	}
}

static void drive(struct td_http_client *client, curl_socket_t fd, int what)
{
	int running;

	client->inside = true;
	(void)curl_multi_socket_action(client->multi, fd, what, &running);
	client->inside = false;
	collect(client);
}

static void on_timer(void *userdata)
{
	drive(userdata, CURL_SOCKET_TIMEOUT, 0);
}

static void on_socket(evutil_socket_t fd, short what, void *userdata)
{
	drive(userdata, fd,
	      (what & EV_READ ? CURL_CSELECT_IN : 0) | (what & EV_WRITE ? CURL_CSELECT_OUT : 0));
}

static int on_want_timer(CURLM *multi, long timeout_ms, void *userdata)
{
	struct td_http_client *client = userdata;

	(void)multi;
	if (timeout_ms < 0)
		td_timer_disarm(client->timer);
	else
		td_timer_arm(client->timer, timeout_ms);
	return 0;
}

static int on_want_socket(CURL *easy, curl_socket_t fd, int what, void *userdata, void *socket_data)
{
	struct td_http_client *client = userdata;
	struct event *event = socket_data;
	int wanted = (what & CURL_POLL_IN ? EV_READ : 0) | (what & CURL_POLL_OUT ? EV_WRITE : 0);

	(void)easy;
	if (event)
		event_free(event);
	event = NULL;
	if (what != CURL_POLL_REMOVE && wanted) {
		event = event_new(td_loop_event_base(client->loop), fd,
				  (short)(wanted | EV_PERSIST), on_socket, client);
		(void)event_add(event, NULL);
	}
	(void)curl_multi_assign(client->multi, fd, event);
	return 0;
}

static void *alloc_many(size_t count, size_t size)
{
	return td_alloc(count * size); /* libcurl's own structures: this does not overflow */
}

struct td_http_client *td_http_client_new(struct td_loop *loop)
{
	struct td_http_client *client = td_alloc(sizeof(*client));

	client->loop = loop;
	client->timer = td_timer_new(loop, on_timer, client);
	(void)curl_global_init_mem(CURL_GLOBAL_DEFAULT, td_alloc, free, td_realloc, td_strdup,
				   alloc_many); /* the first time */
	client->multi = curl_multi_init();
	(void)curl_multi_setopt(client->multi, CURLMOPT_SOCKETFUNCTION, on_want_socket);
	(void)curl_multi_setopt(client->multi, CURLMOPT_SOCKETDATA, client);
	(void)curl_multi_setopt(client->multi, CURLMOPT_TIMERFUNCTION, on_want_timer);
	(void)curl_multi_setopt(client->multi, CURLMOPT_TIMERDATA, client);
#if LIBCURL_VERSION_NUM >=                                                                         \
	0x081400 /* resolvers are the client's from then on: ending must not wait for them */
	(void)curl_multi_setopt(client->multi, CURLMOPT_QUICK_EXIT, 1L);
#endif
	return client;
}

struct td_http_client *td_http_client_free(struct td_http_client *client)
{
	if (!client)
		return NULL;
	assert(!client->inside);
	for (struct td_http_call *call = LIST_FIRST(&client->calls); call;
	     call = LIST_NEXT(call, link))
		call->state = TD_CALL_CANCELLED;
	settle(client);
	(void)curl_multi_cleanup(client->multi);
	td_timer_free(client->timer);
	free(client);
	return NULL;
}

static struct td_http_call *queue(struct td_http_client *client, td_http_data_fn on_data,
				  td_http_done_fn done, void *userdata)
{
	struct td_http_call *call = td_alloc(sizeof(*call));

	*call = (struct td_http_call){
		.client = client, .on_data = on_data, .done = done, .userdata = userdata};
	call->timer = td_timer_new(client->loop, on_call_timer, call);
	LIST_INSERT_HEAD(&client->calls, call, link);
	return call;
}

struct td_http_call *td_http_start(struct td_http_client *client,
				   const struct td_http_request *request, td_http_data_fn on_data,
				   td_http_done_fn done, void *userdata)
{
	struct td_http_call *call = queue(client, on_data, done, userdata);

	td_http_call_prepare(call, request);
	settle(client);
	return call;
}

struct td_http_call *td_http_fail(struct td_http_client *client, const struct td_error *why,
				  td_http_done_fn done, void *userdata)
{
	struct td_http_call *call = queue(client, NULL, done, userdata);

	call->stop = *why;
	settle(client);
	return call;
}

bool td_http_append_escaped(struct td_buf *url, const char *text, size_t len)
{
	char *escaped = len ? curl_easy_escape(NULL, text, (int)len) : NULL;
	bool ok = !len || (escaped && td_buf_append_str(url, escaped));

	curl_free(escaped);
	return ok;
}

void td_http_cancel(struct td_http_call *call)
{
	assert(call->state < TD_CALL_ENDED);
	call->state = TD_CALL_CANCELLED;
	td_timer_disarm(call->timer);
	settle(call->client);
}
