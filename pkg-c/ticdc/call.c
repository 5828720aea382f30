/* See call.h. This file holds the client, and sends questions as HTTP requests with their deadlines
 * and limits. What an answer means is not decided here.
 *
 * A call is in its client's list until it ends, and out of it before anybody hears: the receiver
 * may free the client. */
#include "ticdc/call.h"

#include "base/buf.h"
#include "base/file.h"
#include "base/memory.h"
#include "base/text.h"
#include "ticdc/response.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CONNECT_MS 2000
#define SHORT_MS 5000
#define SILENCE_MS                                                                                 \
	60000 /* of a long answer: with many tables the first byte of the metrics takes 11 s */
#define ANSWER_MAX ((size_t)12 * 1024 * 1024) /* a changefeed of 330,000 tables takes 3 */
#define URL_MAX ((size_t)8 * 1024)

struct td_ticdc_client {
	struct td_http_client *http;
	struct td_ticdc_options options;
	LIST_HEAD(ticdc_calls, td_ticdc_call) calls;
};

struct td_ticdc_client *td_ticdc_client_new(struct td_http_client *http,
					    const struct td_ticdc_options *options)
{
	struct td_ticdc_client *client = td_alloc(sizeof(*client));

	*client = (struct td_ticdc_client){.http = http, .options = *options};
	return client;
}

struct td_ticdc_client *td_ticdc_client_free(struct td_ticdc_client *client)
{
	if (!client)
		return NULL;
	while (!LIST_EMPTY(&client->calls))
		td_ticdc_cancel(LIST_FIRST(&client->calls));
	free(client);
	return NULL;
}

void *td_ticdc_call_new(struct td_ticdc_client *client, const struct td_ticdc_endpoint *peer,
			size_t size, td_ticdc_tell_fn tell,
			void (*release)(struct td_ticdc_call *call), void *userdata)
{
	struct td_ticdc_call *call = td_alloc(size);

	call->userdata = userdata;
	call->client = client;
	call->home = peer->require_local_ip;
	call->tell = tell;
	call->release = release;
	if (!td_strlcpy_utf8(call->name, sizeof(call->name), peer->name) ||
	    !td_strlcpy_utf8(call->connect_to, sizeof(call->connect_to), peer->connect_to))
		call->name[0] = '\0'; /* cut, it could be another one's address */
	LIST_INSERT_HEAD(&client->calls, call, link);
	return call;
}

static void free_call(struct td_ticdc_call *call)
{
	if (call->release)
		call->release(call);
	free(call);
}

struct td_ticdc_call *td_ticdc_cancel(struct td_ticdc_call *call)
{
	if (!call)
		return NULL;
	td_http_cancel(call->http);
	LIST_REMOVE(call, link);
	free_call(call);
	return NULL;
}

static void on_answer(const struct td_http_response *response, const struct td_error *transport,
		      void *userdata)
{
	struct td_ticdc_call *call = userdata;
	struct td_error err = *transport;
	size_t used = strlen(call->asked);

	call->http = NULL;
	if (err.code == TD_OK) {
		(void)snprintf(call->asked + used, sizeof(call->asked) - used, ": %d",
			       response->status);
		call->step(call, response, &err);
	}
	err.http_status = response->status;
	if (call->http)
		return; /* the step has asked the next question */
	if (err.code != TD_OK)
		td_error_wrap(&err, "%s", call->asked);
	LIST_REMOVE(call, link);
	call->tell(call, &err);
	free_call(call);
}

static bool append_path(struct td_buf *url, const char *path, const char *changefeed)
{
	const char *slash = changefeed ? strchr(changefeed, '/') : NULL;

	for (const char *dollar; (dollar = strchr(path, '$')); path = dollar + 2) {
		if (!slash || !td_buf_append(url, path, (size_t)(dollar - path)) ||
		    !(dollar[1] == 'K' ? td_http_append_escaped(url, changefeed,
								(size_t)(slash - changefeed))
				       : td_http_append_escaped(url, slash + 1, strlen(slash + 1))))
			return false;
	}
	return td_buf_append_str(url, path);
}

static struct td_http_call *send_request(struct td_ticdc_call *call,
					 const struct td_ticdc_request *question, const char *url,
					 const char *user, const char *password)
{
	const char *const headers[] = {question->body ? "Content-Type: application/json" : NULL,
				       NULL};

	return td_http_start(
		call->client->http,
		&(struct td_http_request){
			.method = question->method,
			.url = url,
			.connect_to = call->connect_to[0] ? call->connect_to : NULL,
			.require_local_ip = call->home,
			.user = user,
			.password = password,
			.headers = headers,
			.body = question->body,
			.body_len = question->body ? strlen(question->body) : 0,
			.tls = call->client->options.tls,
			.connect_timeout_ms = CONNECT_MS,
			.total_timeout_ms = question->total_ms ? question->total_ms : SHORT_MS,
			.idle_timeout_ms = SILENCE_MS,
			.body_max = ANSWER_MAX,
		},
		question->on_data, on_answer, call);
}

/* Who asks, where TiCDC may want to know. False with *err set: a file cannot be read. */
static bool read_user(const struct td_ticdc_options *o, char **ret_user, char **ret_password,
		      struct td_error *err)
{
	*ret_user = o->user_file ? td_file_read_trimmed(o->user_file, err) : td_strdup(o->user);
	if (!*ret_user)
		return !o->user_file;
	return !o->password_file ||
	       (*ret_password = td_file_read_trimmed(o->password_file, err)) != NULL;
}

/* For people: the address that is dialled, since the name may be there for the certificate alone.
 */
static void tell_asked(struct td_ticdc_call *call, const char *method, const char *scheme,
		       const char *url)
{
	const char *name = call->name[0] ? strstr(url, call->name) : NULL,
		   *address = call->connect_to[0] ? call->connect_to : call->name;
	const char *path = name ? name + strlen(call->name) : "";

	td_snprintf_utf8(call->asked, sizeof(call->asked), "%s %s://%s%.*s", method, scheme,
			 address, (int)strcspn(path, "?"), path);
}

struct td_ticdc_call *td_ticdc_send(struct td_ticdc_call *call,
				    const struct td_ticdc_request *question, td_ticdc_step_fn step)
{
	const struct td_ticdc_options *options = &call->client->options;
	const char *scheme = options->tls.ca_file ? "https" : "http";
	char *user = NULL, *password = NULL;
	struct td_error err;
	struct td_buf url;

	td_buf_init(&url, URL_MAX);
	if (!td_buf_append_format(&url, "%s://%s", scheme, call->name) || !question->path ||
	    !append_path(&url, question->path, question->changefeed) ||
	    !td_ticdc_is_address(call->name))
		td_error_set(&err, TD_ERR_INVALID, "no request can be made of this");
	else if (strcmp(question->method, "GET") == 0 || read_user(options, &user, &password, &err))
		call->http = send_request(call, question, url.data, user, password);
	if (!call->http)
		call->http = td_http_fail(call->client->http, &err, on_answer, call);
	td_secret_free(user);
	td_secret_free(password);
	call->step = step;
	tell_asked(call, question->method, scheme, td_buf_str(&url));
	td_buf_done(&url);
	return call;
}

static void tell_one(struct td_ticdc_call *call, const struct td_error *err)
{
	call->answer.error = err->code == TD_OK ? NULL : err->text;
	call->answer.refused = err->sys_errno == ECONNREFUSED;
	call->done(&call->answer, err, call->userdata);
}

struct td_ticdc_call *
td_ticdc_call_simple(struct td_ticdc_client *client, const struct td_ticdc_endpoint *peer,
		     enum td_request_kind kind, const struct td_ticdc_request *question,
		     td_ticdc_step_fn step, td_ticdc_answer_fn done, void *userdata)
{
	struct td_ticdc_call *call =
		td_ticdc_call_new(client, peer, sizeof(*call), tell_one, NULL, userdata);

	call->answer = (struct td_response){.kind = kind, .remaining = -1};
	call->done = done;
	return td_ticdc_send(call, question, step);
}
