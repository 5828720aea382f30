/* See json.h. */
#include "base/json.h"

#include "base/memory.h"

#include <stdlib.h>
#include <string.h>

#define TREE_MAX ((size_t)32 * 1024 * 1024) /* a list of 20,000 changefeeds */

/* What the parse under way may still take; SIZE_MAX: there is none. jansson's allocator is global,
 * and so is this: one thread. */
static size_t room = SIZE_MAX;
static bool is_too_large;

static void *allocate(size_t size)
{
	size_t cost = room == SIZE_MAX ? 0 : size + 16; /* about what malloc takes besides */

	is_too_large = is_too_large || cost > room;
	if (is_too_large)
		return NULL;
	room -= cost;
	return td_realloc(NULL, size);
}

__attribute__((constructor)) static void share_memory(void)
{
	json_set_alloc_funcs(allocate, free);
}

/* Where its memory ends, jansson 2.14's lexer may lose a byte of a key or a number, and the parse
 * succeed. */
json_t *td_json_parse(const char *text, size_t len, size_t flags, struct td_error *err)
{
	json_error_t why;
	json_t *root;
	bool failed;

	room = TREE_MAX;
	root = json_loadb(text, len, flags, &why);
	failed = is_too_large;
	room = SIZE_MAX;
	is_too_large = false;
	if (root && !failed)
		return root;
	json_decref(root);
	if (failed)
		(void)td_error_set(err, TD_ERR_TOO_LARGE, "JSON that needs more than 32 MiB");
	else
		(void)td_error_set(err, TD_ERR_PROTOCOL, "bad JSON at byte %d: %s", why.position,
				   why.text);
	return NULL;
}

json_t *td_json_string(const char *text)
{
	json_t *string = json_string(text);
	char *plain;

	if (string)
		return string;
	plain = td_strdup(text);
	for (char *c = plain; *c; c++)
		if (*c & 0x80)
			*c = '?';
	string = json_string(plain);
	free(plain);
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

const char *td_json_get_string_or(const json_t *root, const char *path, const char *otherwise)
{
	const char *text = td_json_get_string(root, path);

	return text ? text : otherwise;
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
