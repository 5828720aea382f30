/* What is kept of objects of one kind: compact, in order of name. Pure. */
#ifndef TD_KUBE_STORE_H
#define TD_KUBE_STORE_H

#include "base/error.h"

#include <jansson.h>
#include <stddef.h>

/* One allocation with all that it points to; free() frees it. */
struct td_kube_object {
	const char *name, *uid,
		*version; /* metadata's, version: the resourceVersion; "" when absent */
	void *value;	  /* the user's, see informer.h */
};

/* Its value is value_size bytes of 0. NULL with *err set to TD_ERR_PROTOCOL: no name. */
struct td_kube_object *td_kube_object_new(const json_t *json, size_t value_size,
					  struct td_error *err);

/* Starts as {0}. Names are unique. The objects are owned. */
struct td_store {
	struct td_kube_object **objects;
	size_t count, cap, bytes; /* that the objects take */
};

void td_store_done(struct td_store *store); /* leaves it empty and usable */

struct td_kube_object *td_store_get(const struct td_store *store,
				    const char *name); /* borrowed; NULL: not there */

/* Takes the object, and returns the one that had its name before, or NULL. */
struct td_kube_object *td_store_put(struct td_store *store, struct td_kube_object *object);

/* Gives the object to the caller. NULL: not there. */
struct td_kube_object *td_store_take(struct td_store *store, const char *name);

#endif
