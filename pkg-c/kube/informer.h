/* A live copy of what matters about the objects of one kind in one namespace: list, then watch from
 * there, for ever.
 *
 * Of each object the user keeps one small struct of his own, which project() fills; with name, uid
 * and resourceVersion that is all that stays in memory, 18 MiB at most. During a list, however
 * long, one object is there as JSON at a time.
 *
 * changed() says that the copy is another one: after each whole list, and after each event that
 * changes a struct or a uid. It does not say what has changed: users look at everything, so nothing
 * depends on which event came first.
 *
 * Failures are followed by waits of 0.8 to 30 s (Retry-After respected) for as long as it takes;
 * the copy stays, and td_informer_staleness_ms says how old it is. */
#ifndef TD_KUBE_INFORMER_H
#define TD_KUBE_INFORMER_H

#include "kube/client.h"
#include "kube/store.h"

struct td_informer;

/* What it points to must outlive the informer. */
struct td_informer_options {
	const struct td_kube_resource *resource;
	const char *namespace_;
	const char *label_selector; /* NULL or "": all */

	/* Takes what matters out of an object into a struct of value_size bytes. They begin as
	 * zeros. No pointers, and filled member by member: two structs are the same when all their
	 * bytes are. */
	size_t value_size;
	void (*transform)(const json_t *object, void *value);

	void (*changed)(void *userdata);
	void (*failed)(const struct td_error *err, void *userdata); /* each failed list or watch */
	void *userdata;
};

/* Starts by itself; nothing is called from inside. */
struct td_informer *td_informer_new(struct td_loop *loop, struct td_kube_client *client,
				    const struct td_informer_options *options);
struct td_informer *
td_informer_free(struct td_informer *informer); /* not from a handler; returns NULL */

/* Milliseconds since the server last confirmed the copy (the start of a list, an event, a
 * bookmark); -1 before the first list is complete. Healthy, it stays below 75 s: bookmarks come
 * every minute. Where they do not, lists keep it below three minutes. */
int64_t td_informer_staleness_ms(const struct td_informer *informer);

/* Why the last list or watch ended; code TD_OK: it has not failed. Borrowed for as long as the
 * informer lives. */
const struct td_error *td_informer_last_error(const struct td_informer *informer);

/* Borrowed until the loop's next turn. NULL: not there. */
const struct td_kube_object *td_informer_get(const struct td_informer *informer, const char *name);
const struct td_kube_object *td_informer_at(const struct td_informer *informer,
					    size_t index); /* in order of name, from 0 */

#endif
