/* A sorted array of pointers, searched by halves. For 10,000 objects that is 80 KB, and an insert
 * moves at most that; a tree would cost more memory than it saves time. A list comes from the API
 * server in order of name: then nothing is moved.
 *
 * resourceVersions are opaque and never ordered: what is put last counts. */
#include "kube/store.h"

#include "base/json.h"
#include "base/memory.h"

#include <assert.h>
#include <malloc.h>
#include <stdalign.h>
#include <stdlib.h>
#include <string.h>

static_assert(sizeof(struct td_kube_object) % alignof(max_align_t) == 0,
	      "a value behind it is aligned for everything");

struct td_kube_object *td_kube_object_new(const json_t *json, size_t value_size,
					  struct td_error *err)
{
	const char *name = td_json_get_string_or(json, "metadata.name", ""),
		   *uid = td_json_get_string_or(json, "metadata.uid", "");
	const char *version = td_json_get_string_or(json, "metadata.resourceVersion", "");
	size_t name_size = strlen(name) + 1, uid_size = strlen(uid) + 1,
	       version_size = strlen(version) + 1;
	struct td_kube_object *object;
	char *text;

	if (!*name) {
		(void)td_error_set(err, TD_ERR_PROTOCOL, "an object without a name");
		return NULL;
	}
	object = td_alloc(sizeof(*object) + value_size + name_size + uid_size + version_size);
	text = (char *)(object + 1) + value_size;
	*object = (struct td_kube_object){
		.name = memcpy(text, name, name_size),
		.uid = memcpy(text + name_size, uid, uid_size),
		.version = memcpy(text + name_size + uid_size, version, version_size),
		.value = object + 1};
	return object;
}

void td_store_done(struct td_store *store)
{
	for (size_t i = 0; i < store->count; i++)
		free(store->objects[i]);
	free(store->objects);
	*store = (struct td_store){0};
}

/* The index of name, or of where it belongs. */
static size_t position(const struct td_store *store, const char *name, bool *ret_found)
{
	size_t low = 0, high = store->count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (strcmp(store->objects[middle]->name, name) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	*ret_found = low < store->count && !strcmp(store->objects[low]->name, name);
	return low;
}

struct td_kube_object *td_store_get(const struct td_store *store, const char *name)
{
	bool found;
	size_t at = position(store, name, &found);

	return found ? store->objects[at] : NULL;
}

struct td_kube_object *td_store_put(struct td_store *store, struct td_kube_object *object)
{
	struct td_kube_object *old;
	bool found;
	size_t at = position(store, object->name, &found);

	if (!found && store->count == store->cap) {
		size_t cap = store->cap ? store->cap * 2 : 8;

		store->objects = td_realloc(store->objects, cap * sizeof(store->objects[0]));
		store->cap = cap;
	}
	old = found ? store->objects[at] : NULL;
	if (!found)
		memmove(&store->objects[at + 1], &store->objects[at],
			(store->count++ - at) * sizeof(store->objects[0]));
	store->objects[at] = object;
	store->bytes += malloc_usable_size(object) - (old ? malloc_usable_size(old) : 0);
	return old;
}

struct td_kube_object *td_store_take(struct td_store *store, const char *name)
{
	struct td_kube_object *object;
	bool found;
	size_t at = position(store, name, &found);

	if (!found)
		return NULL;
	object = store->objects[at];
	store->bytes -= malloc_usable_size(object);
	memmove(&store->objects[at], &store->objects[at + 1],
		(--store->count - at) * sizeof(store->objects[0]));
	return object;
}
