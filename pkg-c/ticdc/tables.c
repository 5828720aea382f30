/* See client.h: the tables of one changefeed on one capture.
 *
 * New architecture: first the changefeed's detail, which surely says two things that the lists do
 * not. Has it a maintainer? Without one TiCDC refuses the lists in words that also mean other
 * troubles. Has it redo? Without it a list in mode 1 is a panic. Then its list in each mode.
 * Classic: what the capture's processor last reported. */
#include "base/buf.h"
#include "base/text.h"
#include "ticdc/response.h"
#include "ticdc/call.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LIST_MS 30000 /* a list may be long, and its maintainer busy */
#define TABLES_MAX (500000 * sizeof(struct td_table))

struct tables_call {
	struct td_ticdc_call call;
	td_ticdc_tables_fn done;
	char changefeed[TD_NAME_MAX];
	char capture[TD_ID_MAX];
	bool redo, no_maintainer;
	int mode;
	struct td_buf tables; /* of struct td_table */
};

static void tell(struct td_ticdc_call *call, const struct td_error *err)
{
	struct tables_call *op = (struct tables_call *)call;
	const void *tables = err->code == TD_OK ? op->tables.data : NULL;

	op->done(tables, tables ? op->tables.len / sizeof(struct td_table) : 0, op->no_maintainer,
		 err, call->userdata);
}

static void release(struct td_ticdc_call *call)
{
	struct tables_call *op = (struct tables_call *)call;

	td_buf_done(&op->tables);
}

/* ---- reading a list ---- */

/* entry: an object with table_ids. Table 0 is a trigger. */
static bool read_ids(struct tables_call *op, const json_t *entry)
{
	const json_t *ids = json_object_get(entry, "table_ids"), *id;
	size_t i;

	json_array_foreach (ids, i, id) {
		const struct td_table table = {.id = json_integer_value(id), .mode = op->mode};

		if (!json_is_integer(id) || table.id < 0 ||
		    (table.id != 0 && !td_buf_append(&op->tables, &table, sizeof(table))))
			return false;
	}
	return json_is_array(ids);
}

/* One item for each node that has some. At least the trigger is somewhere. */
static bool read_nodes(struct tables_call *op, const json_t *root)
{
	const json_t *items = json_object_get(root, "items"), *item;
	size_t i;

	json_array_foreach (items, i, item) {
		const char *node = td_ticdc_text(item, "node_id");

		if (!node || (strcmp(node, op->capture) == 0 && !read_ids(op, item)))
			return false;
	}
	return json_array_size(items) > 0;
}

static bool read_answer(struct tables_call *op, const struct td_http_response *response,
			bool (*read_root)(struct tables_call *op, const json_t *root),
			struct td_error *err)
{
	json_t *root = td_ticdc_response_json(response, 200, 0, err);
	bool whole = root && read_root(op, root);

	if (root && !whole)
		td_error_set(err, TD_ERR_PROTOCOL, "no list of tables, or too long a one");
	json_decref(root);
	return whole;
}

/* ---- the questions ---- */

static void read_list(struct td_ticdc_call *call, const struct td_http_response *response,
		      struct td_error *err);

static void ask_for_list(struct tables_call *op)
{
	char path[96];

	(void)snprintf(path, sizeof(path),
		       "/api/v2/changefeeds/$N/tables?keyspace=$K&namespace=$K&mode=%d", op->mode);
	td_ticdc_send(&op->call,
		      &(struct td_ticdc_request){.method = "GET",
						 .path = path,
						 .changefeed = op->changefeed,
						 .total_ms = LIST_MS},
		      read_list);
}

static void read_list(struct td_ticdc_call *call, const struct td_http_response *response,
		      struct td_error *err)
{
	struct tables_call *op = (struct tables_call *)call;

	if (read_answer(op, response, read_nodes, err) && op->redo && op->mode == 0) {
		op->mode = 1;
		ask_for_list(op);
	}
}

/* Members that are empty are left out. */
static void read_detail(struct td_ticdc_call *call, const struct td_http_response *response,
			struct td_error *err)
{
	struct tables_call *op = (struct tables_call *)call;
	json_t *root = td_ticdc_response_json(response, 200, JSON_DECODE_INT_AS_REAL,
					      err); /* its gid is beyond int64 */
	const char *id, *maintainer, *level;
	size_t id_len, maintainer_len = 0, level_len = 0;

	if (!root) {
		op->no_maintainer = td_ticdc_response_has_error_code(response, 400,
								     "CDC:ErrChangeFeedNotExists");
		return;
	}
	if (json_unpack(root, "{s:s%, s?s%, s?{s?{s?s%}}}", "id", &id, &id_len, "maintainer_addr",
			&maintainer, &maintainer_len, "config", "consistent", "level", &level,
			&level_len) != 0 ||
	    strlen(id) != id_len || strcmp(id, strchr(op->changefeed, '/') + 1) != 0) {
		td_error_set(err, TD_ERR_PROTOCOL, "not the detail of this changefeed");
	} else if (maintainer_len == 0) {
		op->no_maintainer = true;
		td_error_set(err, TD_ERR_PROTOCOL, "the changefeed has no maintainer");
	} else {
		op->redo = level_len && strcmp(level, "none") != 0;
		ask_for_list(op);
	}
	json_decref(root);
}

/* A changefeed that does not run has no processor on any capture. */
static void read_processor(struct td_ticdc_call *call, const struct td_http_response *response,
			   struct td_error *err)
{
	struct tables_call *op = (struct tables_call *)call;

	if (!read_answer(op, response, read_ids, err))
		op->no_maintainer =
			td_ticdc_response_has_error_code(response, 400, "CDC:ErrAPIInvalidParam");
}

struct td_ticdc_call *td_ticdc_get_tables(struct td_ticdc_client *client, enum td_family family,
					  const struct td_ticdc_endpoint *peer,
					  const char *changefeed, const char *capture,
					  td_ticdc_tables_fn done, void *userdata)
{
	struct tables_call *op =
		td_ticdc_call_new(client, peer, sizeof(*op), tell, release, userdata);
	struct td_ticdc_request question = {
		.method = "GET", .changefeed = changefeed, .total_ms = LIST_MS};
	bool classic = family == TD_FAMILY_CLASSIC;
	char path[TD_ID_MAX + 64];

	op->done = done;
	td_buf_init(&op->tables, TABLES_MAX);
	(void)snprintf(path, sizeof(path),
		       classic ? "/api/v2/processors/$N/%s?namespace=$K"
			       : "/api/v2/changefeeds/$N?keyspace=$K&namespace=$K",
		       capture);
	if (td_ticdc_is_id(capture) && td_strlcpy_utf8(op->capture, sizeof(op->capture), capture) &&
	    td_strlcpy_utf8(op->changefeed, sizeof(op->changefeed), changefeed))
		question.path = path;
	return td_ticdc_send(&op->call, &question, classic ? read_processor : read_detail);
}
