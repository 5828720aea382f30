/* An API server with one namespace, behind kube/client.h. Objects are jansson trees that pass by
 * reference, so a stored object is never changed in place: a write stores a new tree.
 *
 * It has uid, resourceVersion and generation, preconditions, both merge patches, the status
 * subresource, dry runs, label selectors, paged lists, and watches with bookmarks. It has no
 * schema, RBAC, admission, eviction, grace period or garbage collector: a world adds them in
 * `intercept`. */
#ifndef TD_VIRTUAL_APISERVER_H
#define TD_VIRTUAL_APISERVER_H

#include "kube/client.h"

#define API_NAMESPACE "tidb"

/* ---- a process's connection ---- */

/* The network between a process and the server. All zeros is a healthy network. The world owns it,
 * may change it at any time, and keeps it until the life ends: requests outlive their process. */
struct api_link {
	bool is_refused;	    /* connections are refused, and open watches break */
	bool is_silent;		    /* packets vanish: requests time out, and watches get nothing */
	int64_t latency_ms;	    /* each way takes 1 ms and at most this much more */
	int lost_request_permille;  /* times out without effect */
	int lost_response_permille; /* takes effect, and times out */
	int late_request_permille;  /* takes effect up to 15 s late, also after its timeout */
	int late_response_permille; /* the response takes up to 15 s */
	int error_permille;	    /* 429, 500 or 503 without effect */
	int64_t stale_until_ms;	    /* watches deliver nothing until then, and then catch up */
	const char *stale_plural;   /* only the watches of this kind; NULL: all */
};

/* Free it with api_client_free. Requests that were sent still arrive. `owner` is the world's,
 * and comes back in each api_request. name is for the trace, and is copied. */
struct td_kube_client *api_client_new(struct td_loop *loop, const char *name, const struct api_link *link, void *owner);
struct td_kube_client *api_client_free(struct td_kube_client *client);

/* True if the server has accepted its watch of this kind, and has not ended it. */
bool api_client_is_watching(const struct td_kube_client *client, const char *plural);

/* ---- the world's part ---- */

struct api_request {
	void *owner;
	enum td_kube_verb verb;
	const char *plural;
	const char *name, *subresource;		     /* "" if there is none */
	const char *label_selector, *field_selector; /* "" if there is none */
	bool is_dry_run;
	bool has_foreign_token;
	json_t *body; /* the server's own copy, which `intercept` may change; NULL if there is none */
	int64_t sent_ms;
};

/* Each may be NULL. */
struct api_hooks {
	/* A process has sent a request, which may never arrive. */
	void (*sent)(const struct api_request *request);
	/* A request has arrived. Returns the response (an object, or api_status), or NULL to have
	 * it served. */
	json_t *(*intercept)(const struct api_request *request);
	/* An object has changed. before is NULL if it is new, after if it is gone. cause is NULL if
	 * the world did it. The hook may write objects. */
	void (*changed)(const char *plural, const json_t *before, const json_t *after, const struct api_request *cause);
};

void api_set_hooks(const struct api_hooks *hooks); /* for this life; copied */

/* A new Status object. */
json_t *api_status(int code, const char *reason, const char *format, ...) __attribute__((format(printf, 3, 4)));

/* Borrowed until the life ends. NULL if there is no such object. */
json_t *api_get(const char *plural, const char *name);
json_t *api_at(const char *plural, size_t index); /* in order of name, from 0 */

/* The world's own writes. They take their tree, bypass `intercept`, and may write spec and status
 * together. They return the stored object, borrowed, or NULL if the name is taken or missing. */
json_t *api_create(const char *plural, json_t *object);
json_t *api_patch(const char *plural, const char *name, json_t *merge_patch);
json_t *api_delete(const char *plural, const char *name);

/* Forgets the history, as a restart of the server does: each watch gets 410, and has to list. */
void api_compact(void);

#endif
