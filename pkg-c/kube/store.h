/* The storage of an informer's cache: compact objects with unique names, sorted by name. */
#ifndef TD_KUBE_STORE_H
#define TD_KUBE_STORE_H

#include "base/error.h"

#include <jansson.h>
#include <stddef.h>

/* A cached object. Its strings and its value share its allocation, so free() frees them all. */
struct td_kube_object {
	const char *name;
	/* metadata.uid, or "" if the object has none. */
	const char *uid;
	/* metadata.resourceVersion, or "" if the object has none. */
	const char *version;
	/* The struct that the informer's transform() has filled in. */
	void *value;
};

/* Creates an object from the metadata in json, with a zeroed value of value_size bytes. Returns
 * NULL and sets *err to TD_ERR_PROTOCOL if json has no name. */
struct td_kube_object *td_kube_object_new(const json_t *json, size_t value_size,
					  struct td_error *err);

/* A store owns its objects. Initialize it with {0}. */
struct td_store {
	struct td_kube_object **objects;
	size_t count;
	size_t cap;
	/* The memory that the objects occupy. */
	size_t bytes;
};

/* Frees all objects. The store is then empty, and can be used again. */
void td_store_done(struct td_store *store);

/* The object with this name, or NULL. The store still owns it. */
struct td_kube_object *td_store_get(const struct td_store *store, const char *name);

/* Takes ownership of object. Returns the replaced object for the caller to free, or NULL. */
struct td_kube_object *td_store_put(struct td_store *store, struct td_kube_object *object);

/* Removes the object with this name. Returns it for the caller to free, or NULL. */
struct td_kube_object *td_store_take(struct td_store *store, const char *name);

#endif
