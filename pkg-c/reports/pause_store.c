/* The drain's progress is written to the same report, so a conflict alone does not fail a save. Nor
 * does a lost response: a pause that is recorded but never requested could pass for ours when a
 * user makes it. */
#include "reports/pause_store.h"

#include "api/drainrequest.h"
#include "api/lagging_field.h"
#include "base/json.h"
#include "kube/version.h"

#define RETRIES_MAX 5

static void send_patch(struct td_pause_store *store);

static void replace(json_t **member, json_t *value)
{
	json_decref(*member);
	*member = value;
}

void td_pause_store_done(struct td_pause_store *store)
{
	store->call = td_kube_cancel(store->call);
	replace(&store->object, NULL);
	replace(&store->patch, NULL);
	td_pause_record_done(&store->record);
	td_lagging_list_done(&store->risks);
}

static void fail(struct td_pause_store *store, const char *text)
{
	struct td_error err;

	(void)td_error_set(&err, TD_ERR_PROTOCOL, "%s", text);
	store->done(&err, store->userdata);
}

static const char *version_of(const json_t *object)
{
	return td_json_get_string_or(object, "metadata.resourceVersion", "");
}

/* Ends the request in flight. If it has not returned the report, this runs `done`, and returns
 * false. */
static bool accept_or_fail(struct td_pause_store *store, const json_t *object,
			   const struct td_error *err)
{
	store->call = NULL;
	if (err->code != TD_OK)
		store->done(err, store->userdata);
	else if (!version_of(object)[0])
		fail(store, "the API server's response has no resourceVersion");
	else
		return true;
	return false;
}

static void read_report(struct td_pause_store *store, td_kube_done_fn done)
{
	const struct td_kube_request request = {
		.verb = TD_KUBE_GET, .resource = &td_drainrequests, .name = store->report};

	store->call = td_kube_start(store->context->kube, &request, done, store);
}

static void on_loaded(json_t *object, const struct td_error *err, void *userdata)
{
	struct td_pause_store *store = userdata;

	if (!accept_or_fail(store, object, err))
		return;
	td_pause_field_read(td_pause_field_get(object), &store->record);
	replace(&store->object, json_incref(object));
	replace(&store->patch, td_pause_field_patch(&store->record));
	store->done(err, store->userdata);
}

void td_pause_store_load(struct td_pause_store *store, const char *report, td_pause_store_fn done)
{
	(void)td_strlcpy_utf8(store->report, sizeof(store->report), report);
	store->done = done;
	read_report(store, on_loaded);
}

static bool has_same_record(const json_t *a, const json_t *b)
{
	const json_t *of_a = td_pause_field_get(a);
	const json_t *of_b = td_pause_field_get(b);

	return (!of_a && !of_b) || json_equal(of_a, of_b);
}

static bool matches_patch(const struct td_pause_store *store, const struct td_pause_record *record)
{
	json_t *patch = td_pause_field_patch(record);
	bool matches = json_equal(patch, store->patch);

	json_decref(patch);
	return matches;
}

static bool shows_patch(const struct td_pause_store *store, const json_t *object)
{
	struct td_pause_record stored = {0};
	bool matches;

	td_pause_field_read(td_pause_field_get(object), &stored);
	matches = matches_patch(store, &stored);
	td_pause_record_done(&stored);
	return matches;
}

static void on_read_again(json_t *object, const struct td_error *err, void *userdata)
{
	struct td_pause_store *store = userdata;

	if (!accept_or_fail(store, object, err))
		return;
	if (has_same_record(object, store->object)) {
		replace(&store->object, json_incref(object));
		send_patch(store);
	} else if (store->may_be_saved && shows_patch(store, object)) {
		replace(&store->object, json_incref(object));
		store->done(err, store->userdata);
	} else {
		fail(store, "another writer has changed status.pause");
	}
}

static void on_patched(json_t *object, const struct td_error *err, void *userdata)
{
	struct td_pause_store *store = userdata;
	bool is_uncertain = err->code != TD_OK && err->http_status / 100 != 4;

	store->may_be_saved |= is_uncertain;
	if ((err->http_status == 409 || is_uncertain) && store->retries++ < RETRIES_MAX) {
		read_report(store, on_read_again);
		return;
	}
	if (!accept_or_fail(store, object, err))
		return;
	if (td_pause_field_is_pruned(td_pause_field_get(object),
				     td_pause_field_get(store->patch))) {
		fail(store, "the API server has dropped status.pause. Upgrade the CRD of "
			    "DrainRequest, which the system chart installs");
		return;
	}
	replace(&store->object, json_incref(object));
	store->done(err, store->userdata);
}

/* A merge patch replaces the whole list, so the stored entries are sent again. */
static void add_risks(const struct td_pause_store *store, json_t *patch)
{
	struct td_lagging_list stored = {0};
	struct td_lagging_list merged = {0};

	td_lagging_field_read(store->object, &stored);
	td_lagging_list_merge(&stored, &store->risks, &merged);
	td_lagging_field_write(json_object_get(patch, "status"), &merged);
	td_lagging_list_done(&stored);
	td_lagging_list_done(&merged);
}

static void send_patch(struct td_pause_store *store)
{
	const struct td_kube_request request = {.verb = TD_KUBE_MERGE_PATCH,
						.resource = &td_drainrequests,
						.name = store->report,
						.subresource = "status",
						.body = json_deep_copy(store->patch)};

	if (store->risks.count)
		add_risks(store, request.body);
	td_patch_require_version(request.body, version_of(store->object));
	store->call = td_kube_start(store->context->kube, &request, on_patched, store);
}

void td_pause_store_save(struct td_pause_store *store, td_pause_store_fn done)
{
	replace(&store->patch, td_pause_field_patch(&store->record));
	store->done = done;
	store->retries = 0;
	store->may_be_saved = false;
	send_patch(store);
}

bool td_pause_store_has_lost_race(const struct td_error *err)
{
	return err->http_status == 409 || err->code == TD_ERR_PROTOCOL;
}

bool td_pause_store_has_changes(const struct td_pause_store *store)
{
	return !matches_patch(store, &store->record);
}

bool td_pause_store_is_cached(const struct td_pause_store *store)
{
	const struct td_kube_object *cached =
		td_informer_get(store->context->drains, store->report);

	return cached && !td_version_is_newer(version_of(store->object), cached->version);
}
