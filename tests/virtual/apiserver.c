/* See apiserver.h. The history owns every version of every object until the life ends, and versions
 * share the subtrees that a write has not changed. */
#include "internal.h"

#include "base/date.h"
#include "base/json.h"
#include "base/memory.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define KINDS_MAX 32

struct entry {
	const char *name;
	json_t *object;
};

struct kind {
	char plural[64];
	struct entry *entries; /* in order of name */
	size_t count;
};

struct change {
	const char *plural;
	json_t *before, *after;
};

static struct {
	struct kind kinds[KINDS_MAX];
	size_t kind_count;
	struct change *history;
	size_t change_count, change_capacity, first_kept_change;
	struct api_hooks hooks;
} server;

void api_set_hooks(const struct api_hooks *hooks)
{
	server.hooks = *hooks;
}

const struct api_hooks *apiserver_hooks(void)
{
	return &server.hooks;
}

json_t *api_status(int code, const char *reason, const char *format, ...)
{
	json_t *message;
	va_list args;

	va_start(args, format);
	message = json_vsprintf(format, args);
	va_end(args);
	return json_pack("{s:s, s:i, s:s, s:o}", "kind", "Status", "code", code, "reason", reason, "message", message);
}

/* ---- the store ---- */

static struct kind *find_kind(const char *plural)
{
	struct kind *kind;

	for (kind = server.kinds; kind < server.kinds + server.kind_count; kind++)
		if (strcmp(kind->plural, plural) == 0)
			return kind;
	assert(server.kind_count < KINDS_MAX);
	server.kind_count++;
	(void)snprintf(kind->plural, sizeof(kind->plural), "%s", plural);
	return kind;
}

/* Where the name stands, or would stand. */
static size_t position_of(const struct kind *kind, const char *name)
{
	size_t position = 0;

	while (position < kind->count && strcmp(kind->entries[position].name, name) < 0)
		position++;
	return position;
}

json_t *api_get(const char *plural, const char *name)
{
	const struct kind *kind = find_kind(plural);
	size_t position = position_of(kind, name);

	if (position == kind->count || strcmp(kind->entries[position].name, name) != 0)
		return NULL;
	return kind->entries[position].object;
}

json_t *api_at(const char *plural, size_t index)
{
	const struct kind *kind = find_kind(plural);

	return index < kind->count ? kind->entries[index].object : NULL;
}

static json_t *version_new(size_t change_count)
{
	char text[24];

	(void)snprintf(text, sizeof(text), "%zu", API_FIRST_VERSION + change_count);
	return json_string_nocheck(text);
}

/* Gives the object metadata that no other version shares, and returns it. */
static json_t *own_metadata(json_t *object)
{
	json_t *shared = json_object_get(object, "metadata");
	json_t *metadata = shared ? json_copy(shared) : json_object();

	(void)json_object_set_new(object, "metadata", metadata);
	return metadata;
}

/* Takes `after`, whose metadata is its own. */
static void commit(const char *plural, json_t *before, json_t *after, const struct api_request *cause)
{
	struct kind *kind = find_kind(plural);
	const char *name = td_json_get_string(after ? after : before, "metadata.name");
	size_t position = position_of(kind, name);

	if (!before) {
		kind->entries = td_realloc(kind->entries, (kind->count + 1) * sizeof(struct entry));
		memmove(&kind->entries[position + 1], &kind->entries[position],
			(kind->count++ - position) * sizeof(struct entry));
	}
	if (after) {
		(void)json_object_set_new(json_object_get(after, "metadata"), "resourceVersion",
					  version_new(server.change_count + 1));
		kind->entries[position] = (struct entry){name, after};
	} else {
		memmove(&kind->entries[position], &kind->entries[position + 1],
			(--kind->count - position) * sizeof(struct entry));
	}
	if (server.change_count == server.change_capacity) {
		server.change_capacity = 2 * server.change_capacity + 256;
		server.history = td_realloc(server.history, server.change_capacity * sizeof(struct change));
	}
	server.history[server.change_count++] = (struct change){kind->plural, before, after};
	client_wake_watches(plural);
	if (server.hooks.changed)
		server.hooks.changed(kind->plural, before, after, cause);
}

/* ---- patches ---- */

static json_t *merge(json_t *target, json_t *patch, bool is_strategic);

static json_t *merge_by_name(json_t *target, json_t *patch)
{
	json_t *result = json_copy(target), *item;
	size_t i;

	json_array_foreach (patch, i, item) {
		size_t at = 0;

		while (at < json_array_size(result) &&
		       !td_json_string_equals(json_array_get(result, at), "name", td_json_get_string(item, "name")))
			at++;
		if (at == json_array_size(result))
			(void)json_array_append(result, item);
		else
			(void)json_array_set_new(result, at, merge(json_array_get(result, at), item, true));
	}
	return result;
}

/* RFC 7386, without changing the target. A strategic patch merges lists whose items have names. */
static json_t *merge(json_t *target, json_t *patch, bool is_strategic)
{
	json_t *result, *value;
	const char *key;

	if (is_strategic && json_is_array(target) && json_object_get(json_array_get(patch, 0), "name"))
		return merge_by_name(target, patch);
	if (!json_is_object(patch))
		return json_incref(patch);
	result = json_is_object(target) ? json_copy(target) : json_object();
	json_object_foreach (patch, key, value) {
		if (json_is_null(value))
			(void)json_object_del(result, key);
		else
			(void)json_object_set_new_nocheck(result, key,
							  merge(json_object_get(result, key), value, is_strategic));
	}
	return result;
}

static bool is_same(const json_t *a, const json_t *b)
{
	return a == b || json_equal(a, b);
}

/* Takes `after`. Returns the stored object: a write that changes nothing gets no new version. */
static json_t *update(const char *plural, json_t *before, json_t *after, const struct api_request *cause)
{
	json_int_t generation = json_integer_value(td_json_get_path(before, "metadata.generation"));
	json_t *metadata;

	if (json_equal(before, after)) {
		json_decref(after);
		return before;
	}
	metadata = own_metadata(after);
	if (!is_same(json_object_get(before, "spec"), json_object_get(after, "spec")))
		(void)json_object_set_new(metadata, "generation", json_integer(generation + 1));
	commit(plural, before, after, cause);
	return after;
}

/* Takes the object, and returns it with the metadata that the server sets. */
static json_t *with_identity(json_t *given)
{
	json_t *object = json_copy(given), *metadata = own_metadata(object);
	const char *prefix = td_json_get_string(metadata, "generateName");
	uint64_t random = rng_next(sim_rng());
	char now[TD_TIME_TEXT_MAX];

	json_decref(given);
	if (prefix && !td_json_get_string(metadata, "name"))
		(void)json_object_set_new(metadata, "name", json_sprintf("%s%05x", prefix, (unsigned)(random & 0xfffff)));
	td_time_format(sim_wall_ms(), now);
	(void)json_object_set_new(metadata, "namespace", json_string(API_NAMESPACE));
	(void)json_object_set_new(metadata, "uid",
				  json_sprintf("%08x-0000-4000-8000-%012zx", (unsigned)(random >> 32), server.change_count));
	(void)json_object_set_new(metadata, "creationTimestamp", json_string(now));
	(void)json_object_set_new(metadata, "generation", json_integer(1));
	return object;
}

/* ---- the world's writes ---- */

json_t *api_create(const char *plural, json_t *object)
{
	object = with_identity(object);
	if (api_get(plural, td_json_get_string(object, "metadata.name"))) {
		json_decref(object);
		return NULL;
	}
	commit(plural, NULL, object, NULL);
	return object;
}

json_t *api_patch(const char *plural, const char *name, json_t *merge_patch)
{
	json_t *before = api_get(plural, name);
	json_t *after = before ? merge(before, merge_patch, false) : NULL;

	assert(merge_patch);
	json_decref(merge_patch);
	return before ? update(plural, before, after, NULL) : NULL;
}

json_t *api_delete(const char *plural, const char *name)
{
	json_t *before = api_get(plural, name);

	if (before)
		commit(plural, before, NULL, NULL);
	return before;
}

/* ---- selectors ---- */

/* True if the term holds: "key", "!key", "key=value", "key==value" or "key!=value". */
static bool term_matches(char *term, const json_t *object, bool is_field)
{
	char *sign = term + 1 + strcspn(term + 1, "!=");
	bool is_negated = *term == '!' || *sign == '!';
	const char *wanted = *sign ? sign + strspn(sign, "!=") : NULL;
	const char *key = term + (*term == '!'), *value;

	assert(!strchr(term, '(')); /* sets are not simulated */
	*sign = '\0';
	value = is_field ? td_json_get_string_or(object, key, "") : td_json_get_map_value(object, "metadata.labels", key);
	return is_negated != (value && (!wanted || strcmp(value, wanted) == 0));
}

static bool selector_matches(const char *selector, const json_t *object, bool is_field)
{
	while (*selector) {
		size_t len = strcspn(selector, ",");
		char term[256] = "";

		assert(len > 0 && len < sizeof(term));
		memcpy(term, selector, len);
		if (!term_matches(term, object, is_field))
			return false;
		selector += len + (selector[len] == ',');
	}
	return true;
}

static bool is_selected(const struct api_request *request, const json_t *object)
{
	return object && selector_matches(request->label_selector, object, false) &&
	       selector_matches(request->field_selector, object, true);
}

/* ---- requests ---- */

static json_t *serve_list(const struct api_request *request, size_t limit, const char *after)
{
	const struct kind *kind = find_kind(request->plural);
	json_t *items = json_array(), *metadata = json_pack("{s:o}", "resourceVersion", version_new(server.change_count));

	for (const struct entry *entry = kind->entries; entry && entry < kind->entries + kind->count; entry++) {
		if (strcmp(entry->name, after) <= 0 || !is_selected(request, entry->object))
			continue;
		if (limit && json_array_size(items) == limit) {
			(void)json_object_set(metadata, "continue",
					      td_json_get_path(json_array_get(items, limit - 1), "metadata.name"));
			break;
		}
		(void)json_array_append(items, entry->object);
	}
	return json_pack("{s:o, s:o}", "metadata", metadata, "items", items);
}

static json_t *serve_create(const struct api_request *request)
{
	json_t *object = with_identity(json_incref(request->body));
	const char *name = td_json_get_string(object, "metadata.name");
	json_t *refusal = NULL;

	(void)json_object_del(object, "status");
	if (!name)
		refusal = api_status(422, "Invalid", "metadata.name: Required value");
	else if (api_get(request->plural, name))
		refusal = api_status(409, "AlreadyExists", "%s \"%s\" already exists", request->plural, name);
	if (refusal) {
		json_decref(object);
		return refusal;
	}
	if (!request->is_dry_run)
		commit(request->plural, NULL, json_incref(object), request);
	return object;
}

/* The Conflict for a uid or resourceVersion in `wanted` that is not the object's; else NULL. */
static json_t *check_preconditions(const struct api_request *request, const json_t *object, const json_t *wanted)
{
	const char *uid = td_json_get_string(wanted, "uid"), *version = td_json_get_string(wanted, "resourceVersion");

	if (uid && !td_json_string_equals(object, "metadata.uid", uid))
		return api_status(409, "Conflict", "Precondition failed: UID in precondition: %s", uid);
	if (version && !td_json_string_equals(object, "metadata.resourceVersion", version))
		return api_status(409, "Conflict",
				  "Operation cannot be fulfilled on %s \"%s\": the object has been modified",
				  request->plural, request->name);
	return NULL;
}

static json_t *serve_patch(const struct api_request *request, json_t *before)
{
	json_t *conflict = check_preconditions(request, before, json_object_get(request->body, "metadata"));
	bool is_status = strcmp(request->subresource, "status") == 0;
	json_t *patch, *after;

	if (conflict)
		return conflict;
	patch = is_status ? json_pack("{s:O*}", "status", json_object_get(request->body, "status"))
			  : json_copy(request->body);
	if (!is_status)
		(void)json_object_del(patch, "status");
	after = merge(before, patch, request->verb != TD_KUBE_MERGE_PATCH);
	json_decref(patch);
	return request->is_dry_run ? after : json_incref(update(request->plural, before, after, request));
}

static json_t *serve_delete(const struct api_request *request, json_t *before)
{
	json_t *conflict = check_preconditions(request, before, json_object_get(request->body, "preconditions"));

	if (conflict)
		return conflict;
	if (!request->is_dry_run)
		commit(request->plural, before, NULL, request);
	return json_incref(before);
}

json_t *apiserver_intercept(const struct api_request *request)
{
	return server.hooks.intercept ? server.hooks.intercept(request) : NULL;
}

json_t *apiserver_serve(const struct api_request *request, size_t limit, const char *after)
{
	json_t *response = apiserver_intercept(request), *object;

	if (response)
		return response;
	if (request->verb == TD_KUBE_LIST)
		return serve_list(request, limit, after);
	if (request->verb == TD_KUBE_CREATE && !*request->subresource)
		return serve_create(request);
	object = api_get(request->plural, request->name);
	if (!object || request->verb == TD_KUBE_CREATE)
		return api_status(404, "NotFound", "%s \"%s\" not found", request->plural, request->name);
	if (request->verb == TD_KUBE_GET)
		return json_incref(object);
	return request->verb == TD_KUBE_DELETE ? serve_delete(request, object) : serve_patch(request, object);
}

/* ---- watches ---- */

size_t apiserver_change_count(void)
{
	return server.change_count;
}

size_t apiserver_first_kept_change(void)
{
	return server.first_kept_change;
}

void api_compact(void)
{
	/* A change of its own, so that a watch which has seen everything is too old as well. */
	(void)api_create("compactions", json_pack("{s:{s:s}}", "metadata", "generateName", "compaction-"));
	server.first_kept_change = server.change_count;
	client_wake_watches(NULL);
}

json_t *apiserver_event(const struct api_request *request, size_t index)
{
	const struct change *change = &server.history[index];
	bool was_selected;
	json_t *last;

	if (strcmp(change->plural, request->plural) != 0)
		return NULL;
	was_selected = is_selected(request, change->before);
	if (is_selected(request, change->after))
		return json_pack("{s:s, s:O}", "type", was_selected ? "MODIFIED" : "ADDED", "object", change->after);
	if (!was_selected)
		return NULL;
	last = json_copy(change->before);
	(void)json_object_set_new(own_metadata(last), "resourceVersion", version_new(index + 1));
	return json_pack("{s:s, s:o}", "type", "DELETED", "object", last);
}
