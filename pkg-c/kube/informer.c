/* An informer, as in client-go. The reflector decides when to list and when to watch, the framer
 * splits the response into objects, and the store keeps them. One list or watch is in flight at a
 * time.
 *
 * A list is collected in a second store, which replaces the cache only when the list is complete. A
 * watch event is applied immediately. The resourceVersion advances only after an object is stored,
 * so an object that could not be stored is fetched again. */
#include "kube/informer.h"

#include "base/json.h"
#include "base/memory.h"
#include "kube/status.h"
#include "kube/framer.h"
#include "kube/reflector.h"

#include <stdlib.h>
#include <string.h>

/* The server ends a watch after timeoutSeconds. The client waits this much longer for that. */
#define WATCH_GRACE_MS 30000
/* The size limit of an object's JSON. It is well above etcd's default limit of 1.5 MiB, because the
 * JSON can be larger than the form that etcd stores. */
#define OBJECT_MAX (4u << 20)
/* The memory limit of the cache. During a list the informer may need twice as much, because it
 * keeps the old cache until the list is complete. */
#define STORE_MAX (18u << 20)

struct td_informer {
	struct td_loop *loop;
	struct td_kube_client *client;
	struct td_informer_options options;

	struct td_reflector reflector;
	struct td_framer framer;
	struct td_store store;
	/* The items that the list in flight has delivered so far. */
	struct td_store pending_list;
	struct td_kube_call *call;
	struct td_timer *timer;
	/* Why the current or the last call has failed. Each new call clears it. */
	struct td_error error;
	struct td_failures failures;
};

static void advance(void *userdata);

/* ---- list items and watch events ---- */

/* True if two versions of an object have the same uid and the same cached fields. Either may be
 * NULL. */
static bool objects_equal(const struct td_kube_object *a, const struct td_kube_object *b,
			  size_t value_size)
{
	if (!a || !b)
		return a == b;
	return strcmp(a->uid, b->uid) == 0 && memcmp(a->value, b->value, value_size) == 0;
}

static enum td_error_code protocol_error(struct td_informer *informer, const char *message)
{
	return td_error_set(&informer->error, TD_ERR_PROTOCOL, "%s", message);
}

enum change { CHANGE_LISTED, CHANGE_UPDATED, CHANGE_DELETED };

/* Stores or removes one object. A watch event changes the cache directly. An item of a list goes to
 * pending_list, which replaces the cache when the list is complete. */
static enum td_error_code apply_change(struct td_informer *informer, enum change change,
				       const json_t *json)
{
	const struct td_informer_options *options = &informer->options;
	bool is_event = change != CHANGE_LISTED;
	struct td_store *store = is_event ? &informer->store : &informer->pending_list;
	struct td_kube_object *after =
		td_kube_object_new(json, options->value_size, &informer->error);
	struct td_kube_object *before;

	if (!after)
		return informer->error.code;
	options->transform(json, after->value);
	if (change == CHANGE_DELETED) {
		before = td_store_take(store, after->name);
		free(after);
		after = NULL;
	} else if (store->bytes >= STORE_MAX) {
		free(after);
		return td_error_set(&informer->error, TD_ERR_TOO_LARGE,
				    "there are more objects than the limit of %zu", store->count);
	} else {
		before = td_store_put(store, after);
	}
	if (is_event && !objects_equal(before, after, options->value_size))
		options->changed(options->userdata);
	free(before);
	return TD_OK;
}

static enum td_error_code handle_event(struct td_informer *informer, const json_t *event)
{
	const char *type = td_json_get_string(event, "type");
	const json_t *object = json_object_get(event, "object");
	const char *version = td_json_get_string(object, "metadata.resourceVersion");
	enum td_error_code code = TD_OK;

	if (!type || !json_is_object(object))
		return protocol_error(informer,
				      "the API server sent an event without a type or an object");
	if (strcmp(type, "ERROR") == 0)
		return td_kube_error_from_event(&informer->error, object);
	if (strcmp(type, "ADDED") == 0 || strcmp(type, "MODIFIED") == 0)
		code = apply_change(informer, CHANGE_UPDATED, object);
	else if (strcmp(type, "DELETED") == 0)
		code = apply_change(informer, CHANGE_DELETED, object);
	else if (strcmp(type, "BOOKMARK") != 0)
		return protocol_error(informer, "the API server sent an event of unknown type");
	if (code != TD_OK)
		return code;
	code = td_reflector_event(&informer->reflector, version, td_loop_now_ms(informer->loop));
	if (code != TD_OK)
		return protocol_error(
			informer, "the API server sent an event without a usable resourceVersion");
	return TD_OK;
}

static enum td_error_code on_object(const char *text, size_t len, void *userdata)
{
	struct td_informer *informer = userdata;
	json_t *json = td_kube_parse(text, len, &informer->error);
	enum td_error_code code;

	if (!json)
		return informer->error.code;
	if (informer->reflector.state == TD_REFLECTOR_LISTING)
		code = apply_change(informer, CHANGE_LISTED, json);
	else
		code = handle_event(informer, json);
	json_decref(json);
	return code;
}

static bool on_data(const char *bytes, size_t len, void *userdata)
{
	struct td_informer *informer = userdata;
	enum td_error_code code;

	code = td_framer_feed(&informer->framer, bytes, len, on_object, informer);
	if (code == TD_OK)
		return true;
	/* If on_object() has failed, it has set a more precise error. */
	if (informer->error.code != TD_OK)
		return false;
	if (code == TD_ERR_TOO_LARGE)
		(void)td_error_set(&informer->error, code,
				   "an object is larger than the limit of 4 MiB");
	else
		(void)td_error_set(&informer->error, code, "the response is not the expected JSON");
	return false;
}

/* True if the list's "items" is empty or null. The streaming parser has already taken out each
 * valid item, so any item that is left is malformed. */
static bool has_no_items_left(const json_t *list)
{
	const json_t *items = json_object_get(list, "items");

	return json_is_null(items) || (json_is_array(items) && json_array_size(items) == 0);
}

/* Called when a list response has arrived completely. If the response is valid, the listed objects
 * replace the cache. */
static void finish_list(struct td_informer *informer)
{
	const struct td_informer_options *options = &informer->options;
	const struct td_buf *envelope = &informer->framer.rest;
	json_t *list = td_kube_parse(td_buf_str(envelope), envelope->len, &informer->error);
	const char *version = td_json_get_string(list, "metadata.resourceVersion");
	int64_t now_ms = td_loop_now_ms(informer->loop);

	if (!list)
		return;
	if (!has_no_items_left(list)) {
		(void)protocol_error(informer,
				     "the response's \"items\" is not an array of objects");
	} else if (td_reflector_listed(&informer->reflector, version, now_ms) != TD_OK) {
		(void)protocol_error(informer,
				     "the API server sent a list without a usable resourceVersion");
	} else {
		td_store_done(&informer->store);
		informer->store = informer->pending_list;
		informer->pending_list = (struct td_store){0};
		options->changed(options->userdata);
	}
	json_decref(list);
}

/* ---- starting and ending lists and watches ---- */

/* Called when a list or a watch has ended. Schedules the next list or watch, and reports a failure
 * through the `failed` callback. */
static void end_call(struct td_informer *informer)
{
	const struct td_informer_options *options = &informer->options;
	enum td_reflector_state state = informer->reflector.state;
	int64_t now_ms = td_loop_now_ms(informer->loop);
	bool is_failure = true;

	if (state == TD_REFLECTOR_LISTING || state == TD_REFLECTOR_WATCHING)
		is_failure = td_reflector_ended(&informer->reflector, &informer->error, now_ms);
	if (!is_failure || informer->error.code == TD_OK)
		return;
	/* A failed list is not resumed, so free its items before the backoff. */
	td_store_done(&informer->pending_list);
	informer->failures = td_informer_failures(informer);
	td_failures_note(&informer->failures, &informer->error, now_ms);
	options->failed(&informer->error, options->userdata);
}

static void on_done(json_t *object, const struct td_error *err, void *userdata)
{
	struct td_informer *informer = userdata;
	bool is_list = informer->reflector.state == TD_REFLECTOR_LISTING;

	(void)object;
	informer->call = NULL;
	if (is_list && err->code == TD_OK)
		finish_list(informer);
	if (informer->error.code == TD_OK)
		informer->error = *err;
	else
		td_error_wrap(&informer->error, "%s %s in %s", is_list ? "list" : "watch",
			      informer->options.resource->plural, informer->options.namespace_);
	end_call(informer);
	advance(informer);
}

static void start_call(struct td_informer *informer, const struct td_reflector_action *action)
{
	const struct td_informer_options *options = &informer->options;
	bool is_watch = action->kind == TD_REFLECT_WATCH;
	const char *selector = options->label_selector ? options->label_selector : "";
	char timeout_s[16];
	/* Without a field selector, this key ends the query. */
	const char *fields_key = options->field_selector ? "fieldSelector" : NULL;
	/* clang-format off */
	const char *list_query[] = {
		"labelSelector", selector,
		fields_key, options->field_selector,
		NULL,
	};
	const char *watch_query[] = {
		"labelSelector", selector,
		"watch", "1",
		"allowWatchBookmarks", "true",
		"resourceVersion", action->version,
		"timeoutSeconds", timeout_s,
		fields_key, options->field_selector,
		NULL,
	};
	/* clang-format on */
	struct td_kube_request request = {
		.verb = is_watch ? TD_KUBE_WATCH : TD_KUBE_LIST,
		.resource = options->resource,
		.namespace_ = options->namespace_,
		.query = is_watch ? watch_query : list_query,
		.timeout_ms = is_watch ? action->timeout_s * 1000 + WATCH_GRACE_MS : 0,
		.on_data = on_data,
	};

	(void)snprintf(timeout_s, sizeof(timeout_s), "%d", action->timeout_s);
	td_framer_done(&informer->framer);
	td_framer_init(&informer->framer, is_watch ? TD_FRAMER_EVENTS : TD_FRAMER_ITEMS,
		       OBJECT_MAX);
	td_store_done(&informer->pending_list);
	td_error_clear(&informer->error);
	informer->call = td_kube_start(informer->client, &request, on_done, informer);
}

/* Starts the next list or watch, or arms the timer if the reflector is in a backoff. */
static void advance(void *userdata)
{
	struct td_informer *informer = userdata;
	int64_t now_ms = td_loop_now_ms(informer->loop);
	struct td_reflector_action action = td_reflector_next(&informer->reflector, now_ms);

	if (action.kind == TD_REFLECT_WAIT)
		td_timer_arm(informer->timer, action.until_ms - now_ms);
	else
		start_call(informer, &action);
}

struct td_informer *td_informer_new(struct td_loop *loop, struct td_kube_client *client,
				    const struct td_informer_options *options)
{
	struct td_informer *informer = td_alloc(sizeof(*informer));
	/* The seed only has to give different informers different jitter. */
	uint64_t seed = (uint64_t)td_loop_wall_ms(loop) ^ (uint64_t)(uintptr_t)informer;

	informer->loop = loop;
	informer->client = client;
	informer->options = *options;
	td_reflector_init(&informer->reflector, seed);
	informer->timer = td_timer_new(loop, advance, informer);
	/* The timer starts the first list, so no callback runs before this function returns. */
	td_timer_arm(informer->timer, 0);
	return informer;
}

void td_informer_relist(struct td_informer *informer)
{
	if (informer->reflector.state == TD_REFLECTOR_LISTING)
		return;
	informer->call = td_kube_cancel(informer->call);
	td_reflector_relist(&informer->reflector);
	td_timer_arm(informer->timer, 0);
}

int64_t td_informer_staleness_ms(const struct td_informer *informer)
{
	int64_t confirmed_ms = informer->reflector.confirmed_ms;

	return confirmed_ms < 0 ? -1 : td_loop_now_ms(informer->loop) - confirmed_ms;
}

const struct td_error *td_informer_last_error(const struct td_informer *informer)
{
	return &informer->error;
}

struct td_failures td_informer_failures(const struct td_informer *informer)
{
	bool has_recovered = informer->reflector.confirmed_ms > informer->failures.last_ms;

	if (has_recovered)
		return (struct td_failures){0};
	return informer->failures;
}

const struct td_kube_object *td_informer_get(const struct td_informer *informer, const char *name)
{
	return td_store_get(&informer->store, name);
}

const struct td_kube_object *td_informer_at(const struct td_informer *informer, size_t index)
{
	return index < informer->store.count ? informer->store.objects[index] : NULL;
}
