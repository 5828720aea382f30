/* The store is a sorted array of pointers with binary search. For 10,000 objects an insert moves at
 * most 80 KB, so a tree would not be worth its memory. The API server lists objects in order of
 * name, so filling the store from a list moves nothing.
 *
 * The store does not compare resourceVersions: the last put wins. */
#include "kube/store.h"

#include "base/json.h"
#include "base/memory.h"

#include <malloc.h>
#include <stdlib.h>
#include <string.h>

#define INITIAL_CAP 8

static_assert(sizeof(struct td_kube_object) % alignof(max_align_t) == 0,
	      "the value that follows the struct must be aligned for any type");

struct td_kube_object *td_kube_object_new(const json_t *json, size_t value_size,
					  struct td_error *err)
{
	const char *name = td_json_get_string_or(json, "metadata.name", "");
	const char *uid = td_json_get_string_or(json, "metadata.uid", "");
	const char *version = td_json_get_string_or(json, "metadata.resourceVersion", "");
	size_t name_size = strlen(name) + 1;
	size_t uid_size = strlen(uid) + 1;
	size_t version_size = strlen(version) + 1;
	struct td_kube_object *object;
	char *text;

	if (!*name) {
		(void)td_error_set(err, TD_ERR_PROTOCOL,
				   "the API server sent an object without a name");
		return NULL;
	}
	/* The allocation contains the struct, then the value, then the three strings. */
	object = td_alloc(sizeof(*object) + value_size + name_size + uid_size + version_size);
	text = (char *)(object + 1) + value_size;
	*object = (struct td_kube_object){
		.name = memcpy(text, name, name_size),
		.uid = memcpy(text + name_size, uid, uid_size),
		.version = memcpy(text + name_size + uid_size, version, version_size),
		.value = object + 1,
	};
	return object;
}

void td_store_done(struct td_store *store)
{
	for (size_t i = 0; i < store->count; i++)
		free(store->objects[i]);
	free(store->objects);
	*store = (struct td_store){0};
}

/* The index of the object with this name, or the index at which it would be inserted. */
static size_t find_index(const struct td_store *store, const char *name, bool *ret_found)
{
	size_t low = 0, high = store->count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (strcmp(store->objects[middle]->name, name) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	*ret_found = low < store->count && strcmp(store->objects[low]->name, name) == 0;
	return low;
}

struct td_kube_object *td_store_get(const struct td_store *store, const char *name)
{
	bool found;
	size_t at = find_index(store, name, &found);

	return found ? store->objects[at] : NULL;
}

/* Opens a gap at this index of the array. */
static void insert_slot(struct td_store *store, size_t at)
{
	const size_t slot_size = sizeof(store->objects[0]);

	if (store->count == store->cap) {
		store->cap = store->cap ? store->cap * 2 : INITIAL_CAP;
		store->objects = td_realloc(store->objects, store->cap * slot_size);
	}
	memmove(&store->objects[at + 1], &store->objects[at], (store->count - at) * slot_size);
	store->count++;
}

struct td_kube_object *td_store_put(struct td_store *store, struct td_kube_object *object)
{
	struct td_kube_object *old = NULL;
	bool found;
	size_t at = find_index(store, object->name, &found);

	if (found) {
		old = store->objects[at];
		store->bytes -= malloc_usable_size(old);
	} else {
		insert_slot(store, at);
	}
	store->objects[at] = object;
	store->bytes += malloc_usable_size(object);
	return old;
}

struct td_kube_object *td_store_take(struct td_store *store, const char *name)
{
	struct td_kube_object *object;
	bool found;
	size_t at = find_index(store, name, &found);

	if (!found)
		return NULL;
	object = store->objects[at];
	store->bytes -= malloc_usable_size(object);
	store->count--;
	memmove(&store->objects[at], &store->objects[at + 1],
		(store->count - at) * sizeof(store->objects[0]));
	return object;
}
