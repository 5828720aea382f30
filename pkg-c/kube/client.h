/* REST calls to the API server. Bodies are JSON trees, so that nothing unknown is lost.
 * An answer that is not success becomes an error whose text holds the server's own message:
 * "patch drainrequests/status ns/name: 409 Conflict: the object has been modified", with
 * http_status and retry_after_ms. */
#ifndef TD_KUBE_CLIENT_H
#define TD_KUBE_CLIENT_H

#include "kube/config.h"
#include "net/http_client.h"

#include <jansson.h>

/* A kind of object. All strings outlive every use: declare these as static const. */
struct td_kube_resource {
	const char *group;   /* "" for the core group */
	const char *version; /* "v1" */
	const char *plural;  /* "pods" */
};

struct td_kube_client;
struct td_kube_call;

/* On success err->code is TD_OK and object is the parsed answer (borrowed; json_incref to keep),
 * NULL with on_data. Otherwise object is NULL. May start and cancel other calls and free the
 * client. */
typedef void (*td_kube_done_fn)(json_t *object, const struct td_error *err, void *userdata);

/* All is borrowed and must outlive the client. user_agent: the whole header, "User-Agent: ...". */
struct td_kube_client *td_kube_client_new(struct td_http_client *http,
					  const struct td_kube_config *config,
					  const char *user_agent);
struct td_kube_client *
td_kube_client_free(struct td_kube_client *client); /* cancels without callbacks; returns NULL */

enum td_kube_verb {
	TD_KUBE_GET,
	TD_KUBE_LIST,
	TD_KUBE_WATCH, /* a list whose query has watch=1 */
	TD_KUBE_CREATE,
	TD_KUBE_MERGE_PATCH,	       /* JSON merge patch */
	TD_KUBE_STRATEGIC_MERGE_PATCH, /* strategic merge patch, for built-in kinds: it finds items
					  of a list by their name */
	TD_KUBE_DELETE
};

/* Borrowed for the time of td_kube_start, but for the body. */
struct td_kube_request {
	enum td_kube_verb verb;
	const struct td_kube_resource *resource;
	const char *namespace_; /* NULL: our own */
	const char *name; /* NULL for list, watch and create, and only for them; a subresource is
			     created with one */
	const char *subresource;  /* "status", "eviction" or NULL */
	const char *const *query; /* names and values by turns, ended by NULL; may be NULL */
	json_t *body;		  /* is taken; may be NULL */
	int64_t timeout_ms;	  /* total; 0: 10 s, a minute for a list */

	/* Somebody else's bearer token: the request is made with his rights alone, neither our
	 * token nor our certificate goes with it. NULL: ours. */
	const char *token;

	/* Gets a 2xx answer in pieces, as it comes, instead of done; with the userdata of done.
	 * Return false to end the request with TD_ERR_CANCELLED. NULL: the answer is collected, 4
	 * MiB at most. */
	td_http_data_fn on_data;
};

extern const char *const td_kube_dry_run[]; /* the query of a request that shall have no effect */

/* done is called exactly once, later, never from inside: also when the request makes no sense, or
 * there is no token. */
struct td_kube_call *td_kube_start(struct td_kube_client *client,
				   const struct td_kube_request *request, td_kube_done_fn done,
				   void *userdata);
struct td_kube_call *
td_kube_cancel(struct td_kube_call *call); /* no callback follows. NULL is fine; returns NULL */

#endif
