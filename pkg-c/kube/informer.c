/* The informer joins the reflector (when to list and watch), the framer (where an object ends) and
 * the store to the API server and the clock. One call at a time, a list or a watch; after each
 * answer pump() asks the reflector what is next.
 *
 * A list is collected beside the store and takes its place when it is whole, so that the copy never
 * mixes two states. What a watch brings is applied at once. Either way the reflector hears of it
 * only after the store has it: what could not be kept (no room, no sense in it) ends the call with
 * an error in why, and comes again. */
#include "kube/informer.h"

#include "base/json.h"
#include "base/memory.h"
#include "kube/status.h"
#include "kube/framer.h"
#include "kube/reflector.h"

#include <stdlib.h>
#include <string.h>

#define WATCH_GRACE_MS                                                                             \
	30000 /* after timeoutSeconds the server ends the watch itself; we only if it does not */
#define OBJECT_MAX (4u << 20) /* etcd refuses objects of more than 1.5 MiB */
#define STORE_MAX (18u << 20) /* there is room for two, as a new list needs */

struct td_informer {
	struct td_loop *loop;
	struct td_kube_client *client;
	struct td_informer_options options;

	struct td_reflector reflector;
	struct td_framer framer;
	struct td_store store;
	struct td_store fresh; /* a list so far */
	struct td_kube_call *call;
	struct td_timer *timer;
	struct td_error why; /* we ended the call */
};

static void pump(void *userdata);

struct td_informer *td_informer_free(struct td_informer *informer)
{
	td_kube_cancel(informer->call);
	td_timer_free(informer->timer);
	td_framer_done(&informer->framer);
	td_store_done(&informer->store);
	td_store_done(&informer->fresh);
	free(informer);
	return NULL;
}

/* ---- what comes ---- */

static bool is_same(const struct td_kube_object *a, const struct td_kube_object *b,
		    size_t value_size)
{
	return a && b ? strcmp(a->uid, b->uid) == 0 && memcmp(a->value, b->value, value_size) == 0
		      : a == b;
}

static enum td_error_code fail(struct td_informer *informer, const char *why)
{
	return td_error_set(&informer->why, TD_ERR_PROTOCOL, "%s", why);
}

/* An item of a list (type NULL), or what an event is about. */
static enum td_error_code take_object(struct td_informer *informer, const char *type,
				      const json_t *json)
{
	const struct td_informer_options *o = &informer->options;
	struct td_kube_object *after = td_kube_object_new(json, o->value_size, &informer->why),
			      *before = NULL;
	struct td_store *store = type ? &informer->store : &informer->fresh;

	if (!after)
		return informer->why.code;
	o->transform(json, after->value);
	if (type && !strcmp(type, "DELETED")) {
		before = td_store_take(store, after->name);
		free(after);
		after = NULL;
	} else if (store->bytes >= STORE_MAX) {
		free(after);
		return td_error_set(&informer->why, TD_ERR_TOO_LARGE, "more than %zu objects",
				    store->count);
	} else {
		before = td_store_put(store, after);
	}
	if (type && !is_same(before, after, o->value_size))
		o->changed(o->userdata);
	free(before);
	return TD_OK;
}

static enum td_error_code take_event(struct td_informer *informer, const json_t *event)
{
	const char *type = td_json_get_string(event, "type");
	const json_t *object = json_object_get(event, "object");
	const char *version = td_json_get_string(object, "metadata.resourceVersion");
	enum td_error_code code = TD_OK;

	if (!type || !json_is_object(object))
		return fail(informer, "an event without type or object");
	if (!strcmp(type, "ERROR"))
		return td_kube_error_from_event(&informer->why, object);
	if (!strcmp(type, "ADDED") || !strcmp(type, "MODIFIED") || !strcmp(type, "DELETED"))
		code = take_object(informer, type, object);
	else if (strcmp(type, "BOOKMARK") != 0)
		return fail(informer, "an event of unknown type");
	if (code == TD_OK && td_reflector_event(&informer->reflector, version,
						td_loop_now_ms(informer->loop)) != TD_OK)
		return fail(informer, "an event without a usable resourceVersion");
	return code;
}

static enum td_error_code on_object(const char *text, size_t len, void *userdata)
{
	struct td_informer *informer = userdata;
	json_t *json = td_kube_parse(text, len, &informer->why);
	enum td_error_code code;

	if (!json)
		return informer->why.code;
	code = informer->reflector.state == TD_REFLECTOR_LISTING ? take_object(informer, NULL, json)
								 : take_event(informer, json);
	json_decref(json);
	return code;
}

static bool on_data(const char *bytes, size_t len, void *userdata)
{
	struct td_informer *informer = userdata;
	enum td_error_code code;

	code = td_framer_feed(&informer->framer, bytes, len, on_object, informer);
	if (code != TD_OK && informer->why.code == TD_OK)
		(void)td_error_set(&informer->why, code, "%s",
				   code == TD_ERR_TOO_LARGE ? "an object over 4 MiB"
							    : "not the JSON that was expected");
	return code == TD_OK;
}

/* All items are there, and what stands around them. */
static void finish_list(struct td_informer *informer)
{
	const struct td_informer_options *o = &informer->options;
	json_t *list = td_kube_parse(td_buf_str(&informer->framer.rest), informer->framer.rest.len,
				     &informer->why);
	const json_t *items = json_object_get(list, "items");
	const char *version = td_json_get_string(list, "metadata.resourceVersion");

	if (list && !json_is_null(items) && !(json_is_array(items) && !json_array_size(items))) {
		(void)fail(informer, "items is no array of objects");
	} else if (list && td_reflector_listed(&informer->reflector, version,
					       td_loop_now_ms(informer->loop)) != TD_OK) {
		(void)fail(informer, "a list without a usable resourceVersion");
	} else if (list) {
		td_store_done(&informer->store);
		informer->store = informer->fresh;
		informer->fresh = (struct td_store){0};
		o->changed(o->userdata);
	}
	json_decref(list);
}

/* ---- calls ---- */

/* What is under way failed or is over, for the reason in why. */
static void end_call(struct td_informer *informer)
{
	const struct td_informer_options *o = &informer->options;
	enum td_reflector_state state = informer->reflector.state;
	bool is_failure = true;

	if (state == TD_REFLECTOR_LISTING || state == TD_REFLECTOR_WATCHING)
		is_failure = td_reflector_ended(&informer->reflector, &informer->why,
						td_loop_now_ms(informer->loop));
	if (!is_failure || informer->why.code == TD_OK)
		return;
	td_store_done(&informer->fresh); /* a list that has failed begins anew: its part would only
					    take memory */
	o->failed(&informer->why, o->userdata);
}

static void on_done(json_t *object, const struct td_error *err, void *userdata)
{
	struct td_informer *informer = userdata;
	bool is_list = informer->reflector.state == TD_REFLECTOR_LISTING;

	(void)object;
	informer->call = NULL;
	if (is_list && err->code == TD_OK)
		finish_list(informer);
	if (informer->why.code == TD_OK)
		informer->why = *err;
	else
		td_error_wrap(&informer->why, "%s %s in %s", is_list ? "list" : "watch",
			      informer->options.resource->plural, informer->options.namespace_);
	end_call(informer);
	pump(informer);
}

static void start(struct td_informer *informer, const struct td_reflector_action *action)
{
	const struct td_informer_options *o = &informer->options;
	bool is_watch = action->kind == TD_REFLECT_WATCH;
	const char *selector = o->label_selector ? o->label_selector : "",
		   *watch = is_watch ? "watch" : NULL; /* NULL ends it */
	char timeout_s[16];
	const char *query[] = {"labelSelector",
			       selector,
			       watch,
			       "1",
			       "allowWatchBookmarks",
			       "true",
			       "resourceVersion",
			       action->version,
			       "timeoutSeconds",
			       timeout_s,
			       NULL};
	struct td_kube_request request = {
		.verb = is_watch ? TD_KUBE_WATCH : TD_KUBE_LIST,
		.resource = o->resource,
		.namespace_ = o->namespace_,
		.query = query,
		.timeout_ms = is_watch ? action->timeout_s * 1000 + WATCH_GRACE_MS : 0,
		.on_data = on_data};

	(void)snprintf(timeout_s, sizeof(timeout_s), "%d", action->timeout_s);
	td_framer_done(&informer->framer);
	td_framer_init(&informer->framer, is_watch ? TD_FRAMER_EVENTS : TD_FRAMER_ITEMS,
		       OBJECT_MAX);
	td_store_done(&informer->fresh);
	td_error_clear(&informer->why);
	informer->call = td_kube_start(informer->client, &request, on_done, informer);
}

/* Performs what is due. */
static void pump(void *userdata)
{
	struct td_informer *informer = userdata;
	int64_t now_ms = td_loop_now_ms(informer->loop);
	struct td_reflector_action action = td_reflector_next(&informer->reflector, now_ms);

	if (action.kind == TD_REFLECT_WAIT)
		td_timer_arm(informer->timer, action.until_ms - now_ms);
	else
		start(informer, &action);
}

struct td_informer *td_informer_new(struct td_loop *loop, struct td_kube_client *client,
				    const struct td_informer_options *options)
{
	struct td_informer *informer = td_alloc(sizeof(*informer));

	informer->loop = loop;
	informer->client = client;
	informer->options = *options;
	/* Only the jitter depends on the seed: two processes must differ, nothing more. */
	td_reflector_init(&informer->reflector,
			  (uint64_t)td_loop_wall_ms(loop) ^ (uint64_t)(uintptr_t)informer);
	informer->timer = td_timer_new(loop, pump, informer);
	td_timer_arm(informer->timer, 0); /* not from here: no handler is called before we return */
	return informer;
}

int64_t td_informer_staleness_ms(const struct td_informer *informer)
{
	int64_t confirmed_ms = informer->reflector.confirmed_ms;

	return confirmed_ms < 0 ? -1 : td_loop_now_ms(informer->loop) - confirmed_ms;
}

const struct td_error *td_informer_last_error(const struct td_informer *informer)
{
	return &informer->why;
}

const struct td_kube_object *td_informer_get(const struct td_informer *informer, const char *name)
{
	return td_store_get(&informer->store, name);
}

const struct td_kube_object *td_informer_at(const struct td_informer *informer, size_t index)
{
	return index < informer->store.count ? informer->store.objects[index] : NULL;
}
