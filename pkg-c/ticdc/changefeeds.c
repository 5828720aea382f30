/* Lists the changefeeds and their checkpoints. TiCDC lists one keyspace (tenant) at a time. Only
 * "default" is listed here, which is the only keyspace of an ordinary TiDB cluster. */
#include "base/buf.h"
#include "base/memory.h"
#include "base/text.h"
#include "ticdc/call.h"
#include "ticdc/client.h"
#include "ticdc/response.h"

#include <stdlib.h>
#include <string.h>

#define KEYSPACE "default"
#define LIST_PATH "/api/v2/changefeeds?keyspace=" KEYSPACE "&namespace=" KEYSPACE
#define TSO_KEY "checkpoint_tso"
#define NAMES_MAX ((size_t)4 * 1024 * 1024)

struct changefeeds_call {
	struct td_ticdc_call call;
	/* Exactly one of the two callbacks is set. */
	td_ticdc_changefeeds_fn done;
	td_ticdc_check_fn checked;
	/* The filter, or NULL to list all changefeeds. */
	bool (*is_wanted)(const json_t *item);
	/* True if a paused or finished changefeed was listed. */
	bool has_paused;
	/* The names of the changefeeds, each ended by a 0 byte. */
	struct td_buf names;
	struct td_changefeed *changefeeds;
	size_t count;
};

static void deliver(struct td_ticdc_call *call, const struct td_error *err)
{
	struct changefeeds_call *op = (struct changefeeds_call *)call;

	if (op->checked)
		op->checked(err->code == TD_OK && op->has_paused && !op->count, err,
			    call->userdata);
	else if (err->code == TD_OK)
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
	const char *name;
	size_t i;

	if (!json_is_array(items))
		return "the response has no list of changefeeds";
	op->changefeeds = td_alloc(json_array_size(items) * sizeof(*op->changefeeds));
	json_array_foreach (items, i, item) {
		const char *id = td_ticdc_text(item, "id");
		const char *state = td_ticdc_text(item, "state");
		uint64_t tso = td_ticdc_exact_tso(item, TSO_KEY, &text);
		struct td_changefeed *changefeed;

		if (!id || !state)
			return "the response has a changefeed without id or state";
		op->has_paused |= strcmp(state, "stopped") == 0 || strcmp(state, "finished") == 0;
		if (op->is_wanted && !op->is_wanted(item))
			continue;
		if (tso == 0 && (op->is_wanted || is_running(item)))
			return "the response has a changefeed without a valid checkpoint_tso";
		if (!td_buf_append_format(&op->names, KEYSPACE "/%s%c", id, '\0'))
			return "the changefeeds' names are larger than the limit of 4 MiB";
		changefeed = &op->changefeeds[op->count++];
		*changefeed = (struct td_changefeed){.checkpoint_wall_ms =
							     (int64_t)(tso >> TD_TSO_LOGICAL_BITS),
						     .checkpoint_tso = tso,
						     .lacks_sink = !is_running(item)};
		(void)td_strlcpy_utf8(changefeed->state, sizeof(changefeed->state), state);
	}
	name = td_buf_str(&op->names);
	for (i = 0; i < op->count; i++, name += strlen(name) + 1)
		op->changefeeds[i].name = name;
	qsort(op->changefeeds, op->count, sizeof(*op->changefeeds), compare_names);
	return NULL;
}

static void handle_list(struct td_ticdc_call *call, const struct td_http_response *response,
			struct td_error *err)
{
	/* Integers are decoded as reals, because upstream_id can exceed int64. */
	json_t *root = td_ticdc_response_json(response, 200, JSON_DECODE_INT_AS_REAL, err);
	const char *error = root ? parse_changefeeds((struct changefeeds_call *)call,
						     json_object_get(root, "items"), response->body)
				 : NULL;

	if (error)
		td_error_set(err, TD_ERR_PROTOCOL, "%s", error);
	json_decref(root);
}

static struct td_ticdc_call *start_list(struct td_ticdc_client *client,
					const struct td_ticdc_endpoint *endpoint,
					bool (*is_wanted)(const json_t *item),
					td_ticdc_changefeeds_fn done, td_ticdc_check_fn checked,
					void *userdata)
{
	const struct td_ticdc_request request = {
		.method = "GET", .path = is_wanted ? LIST_PATH : LIST_PATH "&state=all"};
	struct changefeeds_call *op =
		td_ticdc_call_new(client, endpoint, sizeof(*op), deliver, release, userdata);

	op->done = done;
	op->checked = checked;
	op->is_wanted = is_wanted;
	td_buf_init(&op->names, NAMES_MAX);
	return td_ticdc_send(&op->call, &request, handle_list);
}

struct td_ticdc_call *td_ticdc_list_normal_changefeeds(struct td_ticdc_client *client,
						       const struct td_ticdc_endpoint *endpoint,
						       td_ticdc_changefeeds_fn done, void *userdata)
{
	return start_list(client, endpoint, is_normal, done, NULL, userdata);
}

struct td_ticdc_call *td_ticdc_list_checkpoints(struct td_ticdc_client *client,
						const struct td_ticdc_endpoint *endpoint,
						td_ticdc_changefeeds_fn done, void *userdata)
{
	return start_list(client, endpoint, is_worth_watching, done, NULL, userdata);
}

struct td_ticdc_call *td_ticdc_list_changefeeds(struct td_ticdc_client *client,
						const struct td_ticdc_endpoint *endpoint,
						td_ticdc_changefeeds_fn done, void *userdata)
{
	return start_list(client, endpoint, is_meant_to_run, done, NULL, userdata);
}

struct td_ticdc_call *td_ticdc_list_all_changefeeds(struct td_ticdc_client *client,
						    const struct td_ticdc_endpoint *endpoint,
						    td_ticdc_changefeeds_fn done, void *userdata)
{
	return start_list(client, endpoint, NULL, done, NULL, userdata);
}

struct td_ticdc_call *td_ticdc_check_paused(struct td_ticdc_client *client,
					    const struct td_ticdc_endpoint *endpoint,
					    td_ticdc_check_fn done, void *userdata)
{
	return start_list(client, endpoint, is_meant_to_run, NULL, done, userdata);
}
