/* Tells the API server from other clients of the webhook, which must not learn what a
 * SidecarTemplate holds.
 *
 * An API server shows a webhook no credentials by default. So the chart writes a random path into
 * the MutatingWebhookConfigurations, and a client that knows it counts as the API server. The
 * webhook reads the path from those objects, and has no copy of its own. So a new path works at
 * once, as it must where each rendering of the chart draws another.
 *
 * The path is a secret, and must appear in no log and no error. */
#ifndef TD_WEBHOOK_CALLER_H
#define TD_WEBHOOK_CALLER_H

#include "kube/client.h"

/* The buffer size for the path, without its slash. */
#define TD_CALLER_SECRET_MAX 64

/* What the checks of all callers share. To initialize it, set `loop` and `kube`, and zero the rest.
 */
struct td_callers {
	struct td_loop *loop;
	struct td_kube_client *kube;
	/* The path that was last found in a configuration, and until when it needs no new read. */
	char secret[TD_CALLER_SECRET_MAX];
	int64_t valid_until_ms;
};

/* err is that of a configuration that could not be read, or TD_OK. td_caller_is_known() has the
 * result. */
typedef void (*td_caller_done_fn)(const struct td_error *err, void *userdata);

/* The check of one caller. To initialize it, set the first three members, and zero the rest. */
struct td_caller {
	struct td_callers *callers;
	td_caller_done_fn done;
	void *userdata;

	char secret[TD_CALLER_SECRET_MAX];
	bool is_confirmed;
	/* The read in flight, and the index of the configuration that it reads. */
	struct td_kube_call *call;
	size_t configuration;
	struct td_error err;
};

/* Stores the path of the caller's request, without its slash. It need not end with a NUL. */
void td_caller_set_secret(struct td_caller *caller, const char *secret, size_t len);

/* True if its own check, or a recent one, has found the caller's path. */
bool td_caller_is_known(const struct td_caller *caller);

/* Looks for the caller's path in the configurations. Call it once. It calls `done` once, and never
 * before it has returned. */
void td_caller_check(struct td_caller *caller);

/* Ends a check without calling `done`. */
void td_caller_cancel(struct td_caller *caller);

#endif
