/* Turns a td_kube_request into one HTTP request, and its response into a JSON tree or an error.
 * There are no retries, rate limits or redirects at this level.
 *
 * A call is freed before its done callback runs, so the callback may start or cancel other calls.
 */
#include "kube/client.h"

#include "base/buf.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/memory.h"
#include "kube/status.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#define CONNECT_TIMEOUT_MS 3000
#define BODY_MAX (4u << 20)
/* The size limit of a URL, which label selectors can make long. Servers accept about this much. */
#define URL_MAX 16384

#define CONTENT_JSON "Content-Type: application/json"
#define CONTENT_MERGE_PATCH "Content-Type: application/merge-patch+json"
#define CONTENT_STRATEGIC_PATCH "Content-Type: application/strategic-merge-patch+json"

const char *const td_kube_dry_run[] = {"dryRun", "All", NULL};

struct td_kube_client {
	struct td_http_client *http;
	const struct td_kube_config *config;
	const char *user_agent;
	/* The calls in flight. The client owns them, since a caller need not keep its handle. */
	LIST_HEAD(kube_calls, td_kube_call) calls;
};

struct td_kube_call {
	LIST_ENTRY(td_kube_call) link;
	struct td_http_call *http;
	td_http_data_fn on_data;
	td_kube_done_fn done;
	void *userdata;
	/* The prefix of the call's errors, such as "get pods ns/name". */
	char description[224];
};

struct verb {
	const char *method;
	/* The verb's name in RBAC rules and in error messages. */
	const char *name;
	const char *content_type;
	int64_t total_timeout_ms;
	int64_t idle_timeout_ms;
};

static const struct verb verbs[] = {
	[TD_KUBE_GET] = {"GET", "get", NULL, 10000, 10000},
	/* The API server can take long to send the first byte of a large list. */
	[TD_KUBE_LIST] = {"GET", "list", NULL, 60000, 30000},
	/* A healthy watch gets a bookmark every minute. */
	[TD_KUBE_WATCH] = {"GET", "watch", NULL, 0, 90000},
	[TD_KUBE_CREATE] = {"POST", "create", CONTENT_JSON, 10000, 10000},
	[TD_KUBE_MERGE_PATCH] = {"PATCH", "patch", CONTENT_MERGE_PATCH, 10000, 10000},
	[TD_KUBE_STRATEGIC_MERGE_PATCH] = {"PATCH", "patch", CONTENT_STRATEGIC_PATCH, 10000, 10000},
	[TD_KUBE_DELETE] = {"DELETE", "delete", CONTENT_JSON, 10000, 10000},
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

/* ---- the response ---- */

static void set_http_error(const struct td_http_response *response, struct td_error *err)
{
	json_t *status = td_kube_parse(response->body, response->body_len, NULL);

	(void)td_kube_error_from_status(err, response->status, status);
	json_decref(status);
	if (response->retry_after_ms >= 0)
		err->retry_after_ms = response->retry_after_ms;
}

/* Returns the response's object, or NULL with *err set. A streamed response has no object. */
static json_t *parse_response(const struct td_kube_call *call,
			      const struct td_http_response *response, struct td_error *err)
{
	json_t *object;

	if (response->status < 200 || response->status > 299) {
		set_http_error(response, err);
		return NULL;
	}
	if (call->on_data)
		return NULL;
	object = td_kube_parse(response->body, response->body_len, err);
	if (object && !json_is_object(object)) {
		json_decref(object);
		object = NULL;
		(void)td_error_set(err, TD_ERR_PROTOCOL, "the response is not a JSON object");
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
		object = parse_response(call, response, &result);
	if (result.code != TD_OK)
		td_error_wrap(&result, "%s", call->description);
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

/* Describes the request for errors: "patch drainrequests/status ns/name" or "list pods in ns". */
static void describe(char *into, size_t size, const struct td_kube_request *request)
{
	const char *verb = verbs[request->verb].name;
	const char *plural = request->resource->plural;
	const char *subresource = request->subresource ? request->subresource : "";
	const char *slash = subresource[0] ? "/" : "";

	if (request->is_cluster_scoped)
		(void)snprintf(into, size, "%s %s %.64s", verb, plural,
			       request->name ? request->name : "in the cluster");
	else if (request->name)
		(void)snprintf(into, size, "%s %s%s%s %.64s/%.64s", verb, plural, slash,
			       subresource, request->namespace_, request->name);
	else
		(void)snprintf(into, size, "%s %s in %.64s", verb, plural, request->namespace_);
}

static bool append_escaped(struct td_buf *url, const char *prefix, const char *text)
{
	return td_buf_append_str(url, prefix) && td_http_append_escaped(url, text, strlen(text));
}

/* Appends the request's path to url. False if the URL would be too long. */
static bool append_path(struct td_buf *url, const struct td_kube_request *request)
{
	const struct td_kube_resource *resource = request->resource;
	const char *root = resource->group[0] ? "/apis/" : "/api";

	if (!td_buf_append_format(url, "%s%s/%s", root, resource->group, resource->version))
		return false;
	if (!request->is_cluster_scoped &&
	    !append_escaped(url, "/namespaces/", request->namespace_))
		return false;
	if (!append_escaped(url, "/", resource->plural))
		return false;
	if (request->name && !append_escaped(url, "/", request->name))
		return false;
	return !request->subresource || append_escaped(url, "/", request->subresource);
}

/* Appends the query parameters, if any, to url. False if the URL would be too long. */
static bool append_query(struct td_buf *url, const char *const *query)
{
	for (size_t i = 0; query && query[i]; i += 2) {
		const char *separator = i == 0 ? "?" : "&";

		if (!append_escaped(url, separator, query[i]))
			return false;
		if (!append_escaped(url, "=", query[i + 1]))
			return false;
	}
	return true;
}

/* True if the name is "", "." or "..". In a URL these would change the path, and names can come
 * from untrusted objects. */
static bool is_unsafe_segment(const char *name)
{
	if (!name)
		return false;
	return name[0] == '\0' || strcmp(name, ".") == 0 || strcmp(name, "..") == 0;
}

/* Returns the request's URL, which the caller must free, or NULL with *err set. */
static char *build_url(const char *server, const struct td_kube_request *request,
		       struct td_error *err)
{
	const char *namespace_ = request->is_cluster_scoped ? NULL : request->namespace_;
	struct td_buf url;
	bool fits;

	if (is_unsafe_segment(namespace_) || is_unsafe_segment(request->name)) {
		(void)td_error_set(err, TD_ERR_INVALID,
				   "the name of the object or of its namespace is not valid");
		return NULL;
	}
	td_buf_init(&url, URL_MAX);
	fits = td_buf_append_str(&url, server) && append_path(&url, request) &&
	       append_query(&url, request->query);
	if (fits)
		return td_buf_take(&url);
	td_buf_done(&url);
	(void)td_error_set(err, TD_ERR_TOO_LARGE, "the URL is longer than %d bytes", URL_MAX);
	return NULL;
}

static void send_request(struct td_kube_client *client, struct td_kube_call *call,
			 const struct td_kube_request *request, const char *url,
			 const char *token_header)
{
	const struct verb *verb = &verbs[request->verb];
	int64_t total_ms = request->timeout_ms ? request->timeout_ms : verb->total_timeout_ms;
	char *body = request->body ? json_dumps(request->body, JSON_COMPACT) : NULL;
	const char *headers[5] = {"Accept: application/json", client->user_agent};
	size_t count = 2;
	struct td_http_request http = {
		.method = verb->method,
		.url = url,
		.headers = headers,
		.body = body,
		.body_len = body ? strlen(body) : 0,
		.tls = {.ca_file = client->config->ca_file},
		.connect_timeout_ms = td_min_ms(total_ms, CONNECT_TIMEOUT_MS),
		.total_timeout_ms = total_ms,
		.idle_timeout_ms = td_min_ms(total_ms, verb->idle_timeout_ms),
		.body_max = BODY_MAX,
	};

	if (token_header)
		headers[count++] = token_header;
	if (body)
		headers[count++] = verb->content_type;
	call->http = td_http_start(client->http, &http, call->on_data ? on_http_data : NULL,
				   on_http_done, call);
	free(body);
}

static inline bool addresses_collection(const struct td_kube_request *request)
{
	if (request->verb == TD_KUBE_CREATE)
		return !request->subresource;
	return request->verb == TD_KUBE_LIST || request->verb == TD_KUBE_WATCH;
}

struct td_kube_call *td_kube_start(struct td_kube_client *client,
				   const struct td_kube_request *request, td_kube_done_fn done,
				   void *userdata)
{
	struct td_kube_call *call = td_alloc(sizeof(*call));
	struct td_kube_request resolved = *request;
	char *token = td_strdup(request->token);
	char *header = NULL;
	char *url = NULL;
	struct td_error err = {.code = TD_OK};

	assert(addresses_collection(request) == !request->name);
	if (!resolved.namespace_)
		resolved.namespace_ = client->config->namespace_;
	*call = (struct td_kube_call){
		.on_data = request->on_data, .done = done, .userdata = userdata};
	LIST_INSERT_HEAD(&client->calls, call, link);
	describe(call->description, sizeof(call->description), &resolved);
	if (!token && client->config->token_file)
		token = td_file_read_trimmed(client->config->token_file, &err);
	if (token)
		header = td_kube_token_header(token, &err);
	if (err.code == TD_OK)
		url = build_url(client->config->server, &resolved, &err);
	if (url)
		send_request(client, call, &resolved, url, header);
	else
		call->http = td_http_fail(client->http, &err, on_http_done, call);
	free(url);
	td_secret_free(header);
	td_secret_free(token);
	json_decref(request->body);
	return call;
}
