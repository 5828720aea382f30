/* Accessors for jansson's trees, and jansson's allocator. The allocator limits the memory of a
 * parse, because a short text can expand into a huge tree. */
#include "base/json.h"

#include "base/memory.h"

#include <stdlib.h>
#include <string.h>

/* The memory limit of one parsed tree. It is enough for a list of 20,000 changefeeds. */
#define TREE_MAX ((size_t)32 * 1024 * 1024)
/* About what malloc() adds to each allocation, in bytes. */
#define MALLOC_OVERHEAD 16
#define UNLIMITED SIZE_MAX

/* The bytes that the current parse may still allocate. UNLIMITED outside a parse. This is global
 * because jansson's allocator has no context, and safe because the program has one thread. */
static size_t budget = UNLIMITED;
static bool budget_exceeded;

static void *allocate(size_t size)
{
	size_t cost = budget == UNLIMITED ? 0 : size + MALLOC_OVERHEAD;

	if (cost > budget)
		budget_exceeded = true;
	if (budget_exceeded)
		return NULL;
	budget -= cost;
	return td_realloc(NULL, size);
}

__attribute__((constructor)) static void install_allocator(void)
{
	json_set_alloc_funcs(allocate, free);
}

json_t *td_json_parse(const char *text, size_t len, size_t flags, struct td_error *err)
{
	json_error_t parse_error;
	json_t *root;
	bool is_too_large;

	budget = TREE_MAX;
	root = json_loadb(text, len, flags, &parse_error);
	is_too_large = budget_exceeded;
	budget = UNLIMITED;
	budget_exceeded = false;
	/* After a failed allocation, jansson 2.14 may drop a byte of a key or a number and still
	 * return a tree. Such a tree must not be used. */
	if (root && !is_too_large)
		return root;
	json_decref(root);
	if (is_too_large)
		(void)td_error_set(err, TD_ERR_TOO_LARGE,
				   "the JSON is too large: parsing it needs more than 32 MiB");
	else
		(void)td_error_set(err, TD_ERR_PROTOCOL, "bad JSON at byte %d: %s",
				   parse_error.position, parse_error.text);
	return NULL;
}

json_t *td_json_string(const char *text)
{
	json_t *string = json_string(text);
	char *ascii;

	if (string)
		return string;
	ascii = td_strdup(text);
	for (char *c = ascii; *c; c++)
		if (*c & 0x80)
			*c = '?';
	string = json_string(ascii);
	free(ascii);
	return string;
}

json_t *td_json_get_path(const json_t *root, const char *path)
{
	size_t len = strcspn(path, ".");
	json_t *node = json_object_getn(root, path, len);

	while (path[len] != '\0') {
		path += len + 1;
		len = strcspn(path, ".");
		node = json_object_getn(node, path, len);
	}
	return json_is_null(node) ? NULL : node;
}

const char *td_json_get_string(const json_t *root, const char *path)
{
	return json_string_value(td_json_get_path(root, path));
}

const char *td_json_get_map_value(const json_t *root, const char *path, const char *key)
{
	return json_string_value(json_object_get(td_json_get_path(root, path), key));
}

const char *td_json_get_string_or(const json_t *root, const char *path, const char *fallback)
{
	const char *text = td_json_get_string(root, path);

	return text ? text : fallback;
}

bool td_json_string_equals(const json_t *root, const char *path, const char *wanted)
{
	const char *text = td_json_get_string(root, path);

	return text && wanted && strcmp(text, wanted) == 0;
}

json_t *td_json_find(const json_t *list, const char *path, const char *wanted)
{
	json_t *item;
	size_t i;

	json_array_foreach (list, i, item)
		if (td_json_string_equals(item, path, wanted))
			return item;
	return NULL;
}

json_t *td_json_find_by_name(const json_t *list, const char *name)
{
	return td_json_find(list, "name", name);
}

bool td_json_get_int(const json_t *root, const char *path, int64_t *ret)
{
	const json_t *node = td_json_get_path(root, path);

	if (!json_is_integer(node))
		return false;
	*ret = json_integer_value(node);
	return true;
}

bool td_json_get_bool(const json_t *root, const char *path, bool *ret)
{
	const json_t *node = td_json_get_path(root, path);

	if (!json_is_boolean(node))
		return false;
	*ret = json_is_true(node);
	return true;
}
