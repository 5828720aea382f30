/* A cache of the objects of one resource in one namespace, kept current by list and watch.
 *
 * For each object the cache keeps the name, the uid, the resourceVersion, and a small struct that
 * the user's transform() fills in. It is limited to 18 MiB. Lists are streamed, so only one object
 * is in memory as JSON at a time.
 *
 * Notifications are level-triggered: changed() does not say what has changed. Users reconcile the
 * whole cache, so they do not depend on the order of events.
 *
 * A failed list or watch is retried indefinitely, with a backoff of 0.8 to 30 s, or after the
 * server's Retry-After. Meanwhile the cache stays, and td_informer_staleness_ms() gives its age. */
#ifndef TD_KUBE_INFORMER_H
#define TD_KUBE_INFORMER_H

#include "kube/client.h"
#include "kube/failures.h"
#include "kube/store.h"

struct td_informer;

/* Everything that the options point to must outlive the informer. */
struct td_informer_options {
	const struct td_kube_resource *resource;
	const char *namespace_;
	/* NULL or "" selects all objects. */
	const char *label_selector;
	/* NULL selects all objects. */
	const char *field_selector;

	/* The size of the struct that transform() fills in. */
	size_t value_size;
	/* Copies the relevant fields of `object` into `value`, which starts zeroed. Values are
	 * compared with memcmp(), so they must contain no pointers. Set each member separately:
	 * assigning a whole struct may copy garbage into the padding. */
	void (*transform)(const json_t *object, void *value);

	/* Called after each complete list, and after each watch event that adds, removes or
	 * replaces an object, or changes a cached field. */
	void (*changed)(void *userdata);
	/* Called after each failed list or watch. */
	void (*failed)(const struct td_error *err, void *userdata);
	void *userdata;
};

/* Creates and starts an informer. No callback runs before this function has returned. */
struct td_informer *td_informer_new(struct td_loop *loop, struct td_kube_client *client,
				    const struct td_informer_options *options);

/* Replaces the watch by a new list and watch, for a caller that has found the cache behind. */
void td_informer_relist(struct td_informer *informer);

/* Returns the age of the cache: the time since the last list, watch event or bookmark. Returns -1
 * until the first list is complete. Bookmarks normally keep the age below 75 s. Without bookmarks,
 * repeated lists keep it below three minutes. */
int64_t td_informer_staleness_ms(const struct td_informer *informer);

/* The error of the last list or watch, or TD_OK. The next attempt clears it. The pointer is valid
 * for as long as the informer exists. */
const struct td_error *td_informer_last_error(const struct td_informer *informer);

/* The lists and watches that have failed since the API server last confirmed the cache. */
struct td_failures td_informer_failures(const struct td_informer *informer);

/* The cached object with this name, or NULL. It is valid until the event loop runs again. */
const struct td_kube_object *td_informer_get(const struct td_informer *informer, const char *name);

/* The cached object at this index, in order of name. NULL if index is past the last object. */
const struct td_kube_object *td_informer_at(const struct td_informer *informer, size_t index);

#endif
