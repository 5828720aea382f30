/* An asynchronous REST client for the API server. Bodies are JSON trees, so unknown fields are
 * preserved. A failed call reports its request and the server's message, for example
 * "patch drainrequests/status ns/name: 409 Conflict: the object has been modified". */
#ifndef TD_KUBE_CLIENT_H
#define TD_KUBE_CLIENT_H

#include "kube/config.h"
#include "net/http_client.h"

#include <jansson.h>

/* An API resource. Its strings must outlive all requests, so declare it as static const. */
struct td_kube_resource {
	/* "" for the core group. */
	const char *group;
	const char *version;
	/* The resource's name in URLs, such as "pods". */
	const char *plural;
};

struct td_kube_client;
struct td_kube_call;

/* Receives the result of a call. `object` is the parsed response, and is borrowed: use
 * json_incref() to keep it. It is NULL after an error, and if the response was streamed. The
 * callback may start and cancel other calls, and may free the client. */
typedef void (*td_kube_done_fn)(json_t *object, const struct td_error *err, void *userdata);

/* The arguments must outlive the client. user_agent is a complete header: "User-Agent: ...". */
struct td_kube_client *td_kube_client_new(struct td_http_client *http,
					  const struct td_kube_config *config,
					  const char *user_agent);

enum td_kube_verb {
	TD_KUBE_GET,
	TD_KUBE_LIST,
	/* The caller must put watch=1 into the query, and set timeout_ms. */
	TD_KUBE_WATCH,
	TD_KUBE_CREATE,
	/* A JSON merge patch, which replaces a list as a whole. */
	TD_KUBE_MERGE_PATCH,
	/* A patch that merges the items of a list by their key. Only built-in kinds support it. */
	TD_KUBE_STRATEGIC_MERGE_PATCH,
	TD_KUBE_DELETE
};

/* A request and its strings only need to live until td_kube_start() returns. */
struct td_kube_request {
	enum td_kube_verb verb;
	const struct td_kube_resource *resource;
	/* The object's namespace, or NULL for the namespace of this pod. */
	const char *namespace_;
	/* True if the resource has no namespaces, so that namespace_ does not count. */
	bool is_cluster_scoped;
	/* The object's name. NULL for a list, a watch, and a create without a subresource. */
	const char *name;
	/* "status", "eviction" or NULL. */
	const char *subresource;
	/* The query parameters as {name, value, ..., NULL}. May be NULL. */
	const char *const *query;
	/* The request's body, or NULL. td_kube_start() takes ownership of it. */
	json_t *body;
	/* The timeout of the whole call. 0 means 60 s for a list, and 10 s for a single object. */
	int64_t timeout_ms;
	/* A bearer token to send instead of the token of this pod's ServiceAccount. May be NULL. */
	const char *token;
	/* A callback that receives the body of a 2xx response in chunks. It can return false to end
	 * the call with TD_ERR_CANCELLED. Without this callback, the body is buffered, up to 4
	 * MiB. */
	td_http_data_fn on_data;
};

/* The query for a server-side dry run. */
extern const char *const td_kube_dry_run[];

/* Starts a request to the API server. The callback `done` runs exactly once, unless the call is
 * cancelled, and never before this function has returned. Even an invalid name or a missing token
 * is reported through the callback. */
struct td_kube_call *td_kube_start(struct td_kube_client *client,
				   const struct td_kube_request *request, td_kube_done_fn done,
				   void *userdata);

/* Cancels a call, which may be NULL. Its callback does not run. Returns NULL. */
struct td_kube_call *td_kube_cancel(struct td_kube_call *call);

#endif
