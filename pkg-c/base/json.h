/* Reading foreign JSON without believing it: a missing member, a wrong type and an out-of-range
 * number are told apart from every value. Thin over jansson; the tree is always borrowed. */
#ifndef TD_BASE_JSON_H
#define TD_BASE_JSON_H

#include "base/error.h"

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

/* One whole JSON value. flags: jansson's decoding flags. NULL with *err set: TD_ERR_PROTOCOL with
 * the place and the reason, or TD_ERR_TOO_LARGE: the text may be short, and its tree need 32 MiB
 * all the same. */
json_t *td_json_parse(const char *text, size_t len, size_t flags, struct td_error *err);

/* A string of any bytes: what is not UTF-8 loses all but its ASCII. */
json_t *td_json_string(const char *text);

/* Walks a dotted path of object members ("metadata.deletionTimestamp"). NULL when a step is missing
 * or no object. A JSON null counts as missing. */
json_t *td_json_get_path(const json_t *root, const char *path);

/* The string at path, or NULL when missing or not a string. Borrowed. */
const char *td_json_get_string(const json_t *root, const char *path);
const char *td_json_get_string_or(const json_t *root, const char *path, const char *otherwise);
bool td_json_string_equals(const json_t *root, const char *path,
			   const char *wanted); /* never when one of them is missing */

/* The same for a key that has dots itself: that of a label or an annotation in the object at path.
 */
const char *td_json_get_map_value(const json_t *root, const char *path, const char *key);

/* The first item of a list that has this text at path, or this "name"; NULL: there is none.
 * Borrowed. */
json_t *td_json_find(const json_t *list, const char *path, const char *wanted);
json_t *td_json_find_by_name(const json_t *list, const char *name);

/* False, and *ret untouched, when missing or of another type. */
bool td_json_get_int(const json_t *root, const char *path, int64_t *ret);
bool td_json_get_bool(const json_t *root, const char *path, bool *ret);

#endif
