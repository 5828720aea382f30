/* Lists the changefeeds and their checkpoints. TiCDC lists one keyspace at a time, so a call asks
 * for "default", and then for each of the client's keyspaces (keyspaces.h). */
#include "base/buf.h"
#include "base/memory.h"
#include "base/text.h"
#include "ticdc/call.h"
#include "ticdc/client.h"
#include "ticdc/response.h"

#include <stdlib.h>
#include <string.h>

#define LIST_PATH "/api/v2/changefeeds?keyspace=$K&namespace=$K"
#define TSO_KEY "checkpoint_tso"
#define NAMES_MAX ((size_t)4 * 1024 * 1024)

struct changefeeds_call {
	struct td_ticdc_call call;
	td_ticdc_changefeeds_fn done;
	/* The filter, or NULL to list all changefeeds. */
	bool (*is_wanted)(const json_t *item);
	/* True if a paused or finished changefeed was listed, and one that is meant to run. */
	bool has_paused, has_active;
	/* The names of the changefeeds, each ended by a 0 byte. */
	struct td_buf names;
	struct td_changefeed *changefeeds;
	size_t count;
	/* The keyspace of the request in flight, and the next one's place among the client's. */
	char keyspace[TD_KEYSPACE_MAX];
	size_t next;
	struct td_keyspaces covered;
};

struct td_keyspaces *td_ticdc_keyspaces(struct td_ticdc_client *client)
{
	return &client->keyspaces;
}

const struct td_keyspaces *td_ticdc_listed_keyspaces(const struct td_ticdc_client *client)
{
	return &client->listed_keyspaces;
}

static bool is_default(const struct changefeeds_call *op)
{
	return strcmp(op->keyspace, TD_DEFAULT_KEYSPACE) == 0;
}

static void deliver(struct td_ticdc_call *call, const struct td_error *err)
{
	struct changefeeds_call *op = (struct changefeeds_call *)call;

	if (err->code == TD_OK)
		op->done(op->changefeeds, op->count, err, call->userdata);
	else
		op->done(NULL, 0, err, call->userdata);
}

static void release(struct td_ticdc_call *call)
{
	struct changefeeds_call *op = (struct changefeeds_call *)call;

	td_buf_done(&op->names);
	free(op->changefeeds);
}

static int compare_names(const void *a, const void *b)
{
	return strcmp(((const struct td_changefeed *)a)->name,
		      ((const struct td_changefeed *)b)->name);
}

static bool is_normal(const json_t *item)
{
	return strcmp(td_ticdc_text(item, "state"), "normal") == 0;
}

static bool is_running(const json_t *item)
{
	return is_normal(item) || strcmp(td_ticdc_text(item, "state"), "warning") == 0;
}

static bool is_meant_to_run(const json_t *item)
{
	/* The states are sorted, because td_strv_contains() does a binary search. An unknown state
	 * is not among them, so that it never passes for a pause. */
	static const char *const resting[] = {"finished", "removed", "stopped"};
	const char *state = td_ticdc_text(item, "state");

	return !td_strv_contains(resting, sizeof(resting) / sizeof(resting[0]), state);
}

static bool is_worth_watching(const json_t *item)
{
	return is_running(item) ||
	       (is_meant_to_run(item) && td_ticdc_rounded_tso(item, TSO_KEY) > 0);
}

/* Returns NULL on success, or the reason why the JSON is no valid list of changefeeds. */
static const char *parse_changefeeds(struct changefeeds_call *op, const json_t *items,
				     const char *text)
{
	const json_t *item;
	size_t i;

	if (!json_is_array(items))
		return "the response has no list of changefeeds";
	if (!json_array_size(items))
		return NULL;
	op->changefeeds = td_realloc(op->changefeeds, (op->count + json_array_size(items)) *
							      sizeof(*op->changefeeds));
	json_array_foreach (items, i, item) {
		const char *id = td_ticdc_text(item, "id");
		const char *state = td_ticdc_text(item, "state");
		uint64_t tso = td_ticdc_exact_tso(item, TSO_KEY, &text);
		struct td_changefeed *changefeed;

		if (!id || !state)
			return "the response has a changefeed without id or state";
		op->has_paused |= strcmp(state, "stopped") == 0 || strcmp(state, "finished") == 0;
		op->has_active |= is_meant_to_run(item);
		if (op->is_wanted && !op->is_wanted(item))
			continue;
		if (tso == 0 && (op->is_wanted || is_running(item)))
			return "the response has a changefeed without a valid checkpoint_tso";
		if (!td_buf_append_format(&op->names, "%s/%s%c", op->keyspace, id, '\0'))
			return "the changefeeds' names are larger than the limit of 4 MiB";
		changefeed = &op->changefeeds[op->count++];
		*changefeed = (struct td_changefeed){.checkpoint_wall_ms =
							     (int64_t)(tso >> TD_TSO_LOGICAL_BITS),
						     .checkpoint_tso = tso,
						     .lacks_sink = !is_running(item)};
		(void)td_strlcpy_utf8(changefeed->state, sizeof(changefeed->state), state);
	}
	return NULL;
}

/* An ordinary build of TiCDC ignores the keyspace, and lists "default" instead. */
static bool is_of_other_keyspace(const struct changefeeds_call *op, const json_t *items)
{
	const char *keyspace = td_ticdc_text(json_array_get(items, 0), "keyspace");

	if (is_default(op) || !json_array_size(items))
		return false;
	return !keyspace || strcmp(keyspace, op->keyspace) != 0;
}

static void note_coverage(struct changefeeds_call *op, bool is_covered, bool is_empty)
{
	td_keyspaces_note_list(&op->call.client->keyspaces, op->keyspace, is_empty || !is_covered);
	if (is_default(op))
		op->covered.is_default_empty = is_empty;
	else if (is_covered)
		td_keyspaces_add(&op->covered, op->keyspace);
	else
		op->covered.is_partial = true;
}

static void read_response(struct changefeeds_call *op, const struct td_http_response *response,
			  struct td_error *err)
{
	const char *error = NULL;
	const json_t *items;
	json_t *root;

	/* Up to v8.5.8, the next-generation kernel refuses a keyspace that does not exist, such as
	 * "default". Later versions respond with an empty list. */
	if (td_ticdc_response_has_error_code(response, 400, "CDC:ErrAPIInvalidParam")) {
		note_coverage(op, false, true);
		return;
	}
	/* Integers are decoded as reals, because upstream_id can exceed int64. */
	root = td_ticdc_response_json(response, 200, JSON_DECODE_INT_AS_REAL, err);
	if (!root)
		return;
	items = json_object_get(root, "items");
	if (json_array_size(items))
		td_ticdc_call_note_login(&op->call);
	if (is_of_other_keyspace(op, items)) {
		note_coverage(op, false, true);
	} else {
		error = parse_changefeeds(op, items, response->body);
		note_coverage(op, true, !error && !json_array_size(items));
	}
	if (error)
		td_error_set(err, TD_ERR_PROTOCOL, "%s", error);
	json_decref(root);
}

static void finish(struct changefeeds_call *op)
{
	struct td_ticdc_client *client = op->call.client;
	const char *name = td_buf_str(&op->names);

	for (size_t i = 0; i < op->count; i++, name += strlen(name) + 1)
		op->changefeeds[i].name = name;
	qsort(op->changefeeds, op->count, sizeof(*op->changefeeds), compare_names);
	op->covered.is_partial |= client->keyspaces.is_partial;
	op->covered.are_all_paused = op->has_paused && !op->has_active && !op->covered.is_partial;
	client->listed_keyspaces = op->covered;
}

static void handle_list(struct td_ticdc_call *call, const struct td_http_response *response,
			struct td_error *err);
static void handle_refusal(struct td_ticdc_call *call, struct td_error *err);

static struct td_ticdc_call *request_keyspace(struct changefeeds_call *op, const char *keyspace)
{
	char scope[TD_KEYSPACE_MAX + 1];
	const struct td_ticdc_request request = {.method = "GET",
						 .path = op->is_wanted ? LIST_PATH
								       : LIST_PATH "&state=all",
						 .changefeed = scope,
						 .on_refusal = handle_refusal,
						 .server = TD_SERVER_COORDINATOR};

	(void)td_strlcpy_utf8(op->keyspace, sizeof(op->keyspace), keyspace);
	td_snprintf_utf8(scope, sizeof(scope), "%s/", keyspace);
	return td_ticdc_send(&op->call, &request, handle_list);
}

static void request_next_keyspace(struct changefeeds_call *op)
{
	const struct td_keyspaces *keyspaces = &op->call.client->keyspaces;

	/* A keyspace can move to a later place while a full set changes. */
	while (op->next < keyspaces->count &&
	       td_keyspaces_cover(&op->covered, keyspaces->at[op->next].name))
		op->next++;
	if (op->next < keyspaces->count)
		(void)request_keyspace(op, keyspaces->at[op->next++].name);
	else
		finish(op);
}

static void handle_list(struct td_ticdc_call *call, const struct td_http_response *response,
			struct td_error *err)
{
	struct changefeeds_call *op = (struct changefeeds_call *)call;

	read_response(op, response, err);
	if (err->code == TD_OK)
		request_next_keyspace(op);
}

/* Leaves out a tenant whose TiDB refuses the user, so that it hides no other tenant. If the list
 * would end without any changefeed, the refusal is the more useful result. */
static void handle_refusal(struct td_ticdc_call *call, struct td_error *err)
{
	struct changefeeds_call *op = (struct changefeeds_call *)call;
	bool has_others = op->count || op->next < call->client->keyspaces.count;

	if (is_default(op) || td_login_is_unchecked(err->cause) || !has_others)
		return;
	*err = (struct td_error){0};
	note_coverage(op, false, false);
	request_next_keyspace(op);
}

static struct td_ticdc_call *start_list(struct td_ticdc_client *client,
					const struct td_ticdc_endpoint *endpoint,
					bool (*is_wanted)(const json_t *item),
					td_ticdc_changefeeds_fn done, void *userdata)
{
	struct changefeeds_call *op =
		td_ticdc_call_new(client, endpoint, sizeof(*op), deliver, release, userdata);

	op->done = done;
	op->is_wanted = is_wanted;
	op->changefeeds = td_alloc(sizeof(*op->changefeeds));
	td_buf_init(&op->names, NAMES_MAX);
	return request_keyspace(op, TD_DEFAULT_KEYSPACE);
}

struct td_ticdc_call *td_ticdc_list_normal_changefeeds(struct td_ticdc_client *client,
						       const struct td_ticdc_endpoint *endpoint,
						       td_ticdc_changefeeds_fn done, void *userdata)
{
	return start_list(client, endpoint, is_normal, done, userdata);
}

struct td_ticdc_call *td_ticdc_list_checkpoints(struct td_ticdc_client *client,
						const struct td_ticdc_endpoint *endpoint,
						td_ticdc_changefeeds_fn done, void *userdata)
{
	return start_list(client, endpoint, is_worth_watching, done, userdata);
}

struct td_ticdc_call *td_ticdc_list_all_changefeeds(struct td_ticdc_client *client,
						    const struct td_ticdc_endpoint *endpoint,
						    td_ticdc_changefeeds_fn done, void *userdata)
{
	return start_list(client, endpoint, NULL, done, userdata);
}
