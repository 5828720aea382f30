/* Reads untrusted JSON with jansson. A missing member or a wrong type is never mistaken for a
 * value. The accessors accept a NULL root, and return pointers that are borrowed from the tree. */
#ifndef TD_BASE_JSON_H
#define TD_BASE_JSON_H

#include "base/error.h"

#include <jansson.h>
#include <stdint.h>

/* Parses one JSON value, with jansson's decoding flags, and returns a new reference. On failure it
 * returns NULL and sets *err: TD_ERR_PROTOCOL if the JSON is invalid, or TD_ERR_TOO_LARGE if the
 * tree needs more than 32 MiB. */
json_t *td_json_parse(const char *text, size_t len, size_t flags, struct td_error *err);

/* Creates a JSON string. If text is not valid UTF-8, each non-ASCII byte becomes '?'. */
json_t *td_json_string(const char *text);

/* The node at a dotted path such as "metadata.deletionTimestamp". NULL if it is missing or null. */
json_t *td_json_get_path(const json_t *root, const char *path);

/* Both functions return the string at path. If there is no string, they return NULL and `fallback`,
 * respectively. */
const char *td_json_get_string(const json_t *root, const char *path);
const char *td_json_get_string_or(const json_t *root, const char *path, const char *fallback);

/* True if the string at path equals wanted. False if it is missing, or wanted is NULL. */
bool td_json_string_equals(const json_t *root, const char *path, const char *wanted);

/* Returns the string for `key` in the object at `path`. Unlike a path, the key may contain dots, as
 * in "app.kubernetes.io/name". */
const char *td_json_get_map_value(const json_t *root, const char *path, const char *key);

/* The first item of list whose string at path equals wanted. NULL if there is none. */
json_t *td_json_find(const json_t *list, const char *path, const char *wanted);

/* The first item of list whose member "name" equals name. NULL if there is none. */
json_t *td_json_find_by_name(const json_t *list, const char *name);

/* If the node is missing or has another type, these return false and leave *ret unchanged. */
bool td_json_get_int(const json_t *root, const char *path, int64_t *ret);
bool td_json_get_bool(const json_t *root, const char *path, bool *ret);

#endif
