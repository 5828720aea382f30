/* REST calls: one HTTP request each, JSON in, JSON out.
 *
 * A call knows in words what it is for ("get pods ns/name"), so that every error says it. It lives
 * from td_kube_start until its done returns, or until it is cancelled; done runs last, when the
 * call is gone already, so that it may cancel others, start new ones, and free the client.
 *
 * What is not done here: retries, rate limits, redirects. */
#include "kube/client.h"

#include "base/buf.h"
#include "base/file.h"
#include "base/memory.h"
#include "kube/status.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#define CONNECT_MS 3000
#define BODY_MAX (4u << 20)
#define URL_MAX 16384 /* selectors are long; servers take about this much */

const char *const td_kube_dry_run[] = {"dryRun", "All", NULL};

struct td_kube_client {
	struct td_http_client *http;
	const struct td_kube_config *config;
	const char *user_agent;
	LIST_HEAD(kube_calls, td_kube_call) calls;
};

struct td_kube_call {
	LIST_ENTRY(td_kube_call) link;
	struct td_http_call *http;
	td_http_data_fn on_data;
	td_kube_done_fn done;
	void *userdata;
	char what[224];
};

static const struct {
	const char *method, *word, *content_type;
	int64_t total_ms, idle_ms;
} verbs[] = {
	[TD_KUBE_GET] = {"GET", "get", NULL, 10000, 10000},
	[TD_KUBE_LIST] = {"GET", "list", NULL, 60000,
			  30000}, /* before the first byte of a large one there is silence */
	[TD_KUBE_WATCH] = {"GET", "watch", NULL, 0, 90000}, /* bookmarks come every minute */
	[TD_KUBE_CREATE] = {"POST", "create", "Content-Type: application/json", 10000, 10000},
	[TD_KUBE_MERGE_PATCH] = {"PATCH", "patch", "Content-Type: application/merge-patch+json",
				 10000, 10000},
	[TD_KUBE_STRATEGIC_MERGE_PATCH] = {"PATCH", "patch",
					   "Content-Type: application/strategic-merge-patch+json",
					   10000, 10000},
	[TD_KUBE_DELETE] = {"DELETE", "delete", "Content-Type: application/json", 10000, 10000},
};

struct td_kube_client *td_kube_client_new(struct td_http_client *http,
					  const struct td_kube_config *config,
					  const char *user_agent)
{
	struct td_kube_client *client = td_alloc(sizeof(*client));

	*client = (struct td_kube_client){.http = http, .config = config, .user_agent = user_agent};
	return client;
}

struct td_kube_call *td_kube_cancel(struct td_kube_call *call)
{
	if (!call)
		return NULL;
	td_http_cancel(call->http);
	LIST_REMOVE(call, link);
	free(call);
	return NULL;
}

struct td_kube_client *td_kube_client_free(struct td_kube_client *client)
{
	if (!client)
		return NULL;
	while (!LIST_EMPTY(&client->calls))
		td_kube_cancel(LIST_FIRST(&client->calls));
	free(client);
	return NULL;
}

/* ---- the answer ---- */

/* An answer with a status that is not success. */
static void refuse(const struct td_http_response *response, struct td_error *err)
{
	json_t *status = td_kube_parse(response->body, response->body_len, NULL);

	(void)td_kube_error_from_status(err, response->status, status);
	json_decref(status);
	if (response->retry_after_ms >= 0)
		err->retry_after_ms = response->retry_after_ms;
}

/* The object of the answer, or NULL with *err set; for a stream always NULL. */
static json_t *take_answer(const struct td_kube_call *call, const struct td_http_response *response,
			   struct td_error *err)
{
	json_t *object;

	if (response->status < 200 || response->status > 299) {
		refuse(response, err);
		return NULL;
	}
	if (call->on_data)
		return NULL;
	object = td_kube_parse(response->body, response->body_len, err);
	if (object && !json_is_object(object)) {
		json_decref(object);
		object = NULL;
		(void)td_error_set(err, TD_ERR_PROTOCOL, "the answer is no object");
	}
	if (!object)
		err->http_status = response->status;
	return object;
}

static void on_http_done(const struct td_http_response *response, const struct td_error *err,
			 void *userdata)
{
	struct td_kube_call *call = userdata;
	td_kube_done_fn done = call->done;
	void *done_userdata = call->userdata;
	struct td_error result = *err;
	json_t *object = NULL;

	if (result.code == TD_OK)
		object = take_answer(call, response, &result);
	if (result.code != TD_OK)
		td_error_wrap(&result, "%s", call->what);
	LIST_REMOVE(call, link);
	free(call);
	done(object, &result, done_userdata);
	json_decref(object);
}

static bool on_http_data(const char *bytes, size_t len, void *userdata)
{
	struct td_kube_call *call = userdata;

	return call->on_data(bytes, len, call->userdata);
}

/* ---- the request ---- */

/* "patch drainrequests/status ns/name", "list pods in ns" */
static void describe(char *into, size_t size, const struct td_kube_request *request)
{
	const char *word = verbs[request->verb].word, *plural = request->resource->plural;
	const char *sub = request->subresource ? request->subresource : "";

	if (request->name)
		(void)snprintf(into, size, "%s %s%s%s %.64s/%.64s", word, plural, *sub ? "/" : "",
			       sub, request->namespace_, request->name);
	else
		(void)snprintf(into, size, "%s %s in %.64s", word, plural, request->namespace_);
}

static bool append(struct td_buf *url, const char *before, const char *text)
{
	return td_buf_append_str(url, before) && td_http_append_escaped(url, text, strlen(text));
}

/* What a URL parser would treat as a step: a name out of an object must not lead a request
 * elsewhere. */
static bool is_step(const char *name)
{
	return name && (!*name || !strcmp(name, ".") || !strcmp(name, ".."));
}

/* /api/v1/... for the core group, /apis/<group>/<version>/... for the others. NULL with *err set;
 * the caller frees. */
static char *make_url(const char *server, const struct td_kube_request *request,
		      struct td_error *err)
{
	const struct td_kube_resource *resource = request->resource;
	struct td_buf url;
	bool ok;

	if (is_step(request->namespace_) || is_step(request->name)) {
		(void)td_error_set(err, TD_ERR_INVALID, "not the name of an object or namespace");
		return NULL;
	}
	td_buf_init(&url, URL_MAX);
	ok = td_buf_append_format(&url, "%s/%s%s/%s", server, *resource->group ? "apis/" : "api",
				  resource->group, resource->version) &&
	     append(&url, "/namespaces/", request->namespace_) &&
	     append(&url, "/", resource->plural) &&
	     (!request->name || append(&url, "/", request->name)) &&
	     (!request->subresource || append(&url, "/", request->subresource));
	for (const char *const *query = request->query; ok && query && *query; query += 2)
		ok = append(&url, query == request->query ? "?" : "&", query[0]) &&
		     append(&url, "=", query[1]);
	if (ok)
		return td_buf_take(&url);
	td_buf_done(&url);
	(void)td_error_set(err, TD_ERR_TOO_LARGE, "the URL is longer than %d bytes", URL_MAX);
	return NULL;
}

static void send_request(struct td_kube_client *client, struct td_kube_call *call,
			 const struct td_kube_request *request, const char *url,
			 const char *token_header)
{
	int64_t total_ms =
		request->timeout_ms ? request->timeout_ms : verbs[request->verb].total_ms;
	int64_t idle_ms = verbs[request->verb].idle_ms;
	char *body = request->body ? json_dumps(request->body, JSON_COMPACT) : NULL;
	const char *headers[5] = {"Accept: application/json", client->user_agent};
	size_t count = 2;
	struct td_http_request http = {
		.method = verbs[request->verb].method,
		.url = url,
		.headers = headers,
		.body = body,
		.body_len = body ? strlen(body) : 0,
		.tls = {.ca_file = client->config->ca_file},
		.connect_timeout_ms = total_ms < CONNECT_MS ? total_ms : CONNECT_MS,
		.total_timeout_ms = total_ms,
		.idle_timeout_ms = total_ms < idle_ms ? total_ms : idle_ms,
		.body_max = BODY_MAX,
	};

	if (token_header)
		headers[count++] = token_header;
	if (body)
		headers[count++] = verbs[request->verb].content_type;
	call->http = td_http_start(client->http, &http, call->on_data ? on_http_data : NULL,
				   on_http_done, call);
	free(body);
}

struct td_kube_call *td_kube_start(struct td_kube_client *client,
				   const struct td_kube_request *request, td_kube_done_fn done,
				   void *userdata)
{
	struct td_kube_call *call = td_alloc(sizeof(*call));
	struct td_kube_request whole = *request;
	char *token = td_strdup(request->token), *header, *url;
	struct td_error err = {.code = TD_OK};

	assert((request->verb == TD_KUBE_LIST || request->verb == TD_KUBE_WATCH ||
		(request->verb == TD_KUBE_CREATE && !request->subresource)) == !request->name);
	if (!whole.namespace_)
		whole.namespace_ = client->config->namespace_;
	*call = (struct td_kube_call){
		.on_data = request->on_data, .done = done, .userdata = userdata};
	LIST_INSERT_HEAD(&client->calls, call, link);
	describe(call->what, sizeof(call->what), &whole);
	if (!token && client->config->token_file)
		token = td_file_read_trimmed(client->config->token_file, &err);
	header = token ? td_kube_token_header(token, &err) : NULL;
	url = err.code == TD_OK ? make_url(client->config->server, &whole, &err) : NULL;
	if (url)
		send_request(client, call, &whole, url, header);
	else
		call->http = td_http_fail(client->http, &err, on_http_done, call);
	free(url);
	td_secret_free(header);
	td_secret_free(token);
	json_decref(request->body);
	return call;
}
