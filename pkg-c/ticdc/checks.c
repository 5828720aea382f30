/* The requests that answer a single question about one changefeed with yes or no. */
#include "ticdc/call.h"
#include "ticdc/client.h"
#include "ticdc/response.h"

#include <string.h>
#include <strings.h>

/* The timeout for a list of tables, which can be long. */
#define TABLES_TIMEOUT_MS 15000
/* The checkpoint in TiCDC's API is some heartbeats old, so tables can be this far ahead of it. */
#define CHECKPOINT_AGE_MS 5000
#define NS_PER_MS 1e6
/* A longer interval of sync points counts as invalid. */
#define INTERVAL_MAX_MS 1e12

struct check_call {
	struct td_ticdc_call call;
	td_ticdc_check_fn done;
	bool is_true;
};

static void deliver(struct td_ticdc_call *call, const struct td_error *err)
{
	struct check_call *op = (struct check_call *)call;

	op->done(err->code == TD_OK && op->is_true, err, call->userdata);
}

static struct td_ticdc_call *start_check(struct td_ticdc_client *client,
					 const struct td_ticdc_endpoint *endpoint,
					 const struct td_ticdc_request *request,
					 td_ticdc_step_fn step, td_ticdc_check_fn done,
					 void *userdata)
{
	struct check_call *op =
		td_ticdc_call_new(client, endpoint, sizeof(*op), deliver, NULL, userdata);

	op->done = done;
	return td_ticdc_send(&op->call, request, step);
}

/* ---- a closing maintainer ---- */

/* Looks for table 0 among the tables of all captures. Returns false if `items` is no such list. */
static bool find_table_0(const json_t *items, bool *ret_is_found)
{
	const json_t *item;
	size_t i;

	*ret_is_found = false;
	json_array_foreach (items, i, item) {
		const json_t *ids = json_object_get(item, "table_ids");
		const json_t *id;
		size_t j;

		if (!json_is_array(ids))
			return false;
		json_array_foreach (ids, j, id) {
			if (!json_is_integer(id))
				return false;
			*ret_is_found |= json_integer_value(id) == 0;
		}
	}
	return json_is_array(items);
}

static void handle_tables(struct td_ticdc_call *call, const struct td_http_response *response,
			  struct td_error *err)
{
	json_t *root = td_ticdc_response_json(response, 200, 0, err);
	bool has_table_0;

	if (!root)
		return;
	if (find_table_0(json_object_get(root, "items"), &has_table_0))
		((struct check_call *)call)->is_true = !has_table_0;
	else
		td_error_set(err, TD_ERR_PROTOCOL,
			     "the list of tables is not in the expected format");
	json_decref(root);
}

struct td_ticdc_call *td_ticdc_check_maintainer(struct td_ticdc_client *client,
						const struct td_ticdc_endpoint *endpoint,
						const char *changefeed, td_ticdc_check_fn done,
						void *userdata)
{
	const struct td_ticdc_request request = {
		.method = "GET",
		.path = "/api/v2/changefeeds/$N/tables?keyspace=$K&namespace=$K&mode=0",
		.changefeed = changefeed,
		.total_ms = TABLES_TIMEOUT_MS};

	return start_check(client, endpoint, &request, handle_tables, done, userdata);
}

/* ---- a changefeed's configuration ---- */

/* Returns the changefeed, or NULL. Its sink's URI can contain a password, and a parser's error
 * quotes the text near the fault, so the callers have errors of their own. */
static json_t *parse_changefeed(const struct td_http_response *response)
{
	struct td_error ignored = {0};

	/* Integers are decoded as reals, because upstream_id can exceed int64. */
	return td_ticdc_response_json(response, 200, JSON_DECODE_INT_AS_REAL, &ignored);
}

/* True if the tables may have reached a sync point, also if the response does not tell. Sync points
 * lie at the multiples of their interval (CalculateStartSyncPointTs), and the checkpoint passes one
 * only when it has been written. */
static bool may_be_at_sync_point(const json_t *changefeed, const json_t *config)
{
	double interval = json_number_value(json_object_get(config, "sync_point_interval"));
	double tso = td_ticdc_rounded_tso(changefeed, "checkpoint_ts");
	bool is_valid = tso && interval >= NS_PER_MS && interval <= INTERVAL_MAX_MS * NS_PER_MS;
	int64_t interval_ms;
	int64_t checkpoint_ms;

	/* TiCDC can leave out an option that is not set. */
	if (!json_is_true(json_object_get(config, "enable_sync_point")))
		return false;
	if (!is_valid)
		return true;
	interval_ms = (int64_t)(interval / NS_PER_MS);
	/* A checkpoint just below a sync point has been rounded up to it. */
	checkpoint_ms = (int64_t)(tso / TD_TSO_PER_MS) - 1;
	return interval_ms - checkpoint_ms % interval_ms <= CHECKPOINT_AGE_MS;
}

static void handle_sync_point(struct td_ticdc_call *call, const struct td_http_response *response,
			      struct td_error *err)
{
	json_t *root = parse_changefeed(response);
	const json_t *config = json_object_get(root, "config");

	if (json_is_object(config))
		((struct check_call *)call)->is_true = may_be_at_sync_point(root, config);
	else
		td_error_set(err, TD_ERR_PROTOCOL, "the response has no configuration");
	json_decref(root);
}

struct td_ticdc_call *td_ticdc_check_sync_point(struct td_ticdc_client *client,
						const struct td_ticdc_endpoint *endpoint,
						const char *changefeed, td_ticdc_check_fn done,
						void *userdata)
{
	const struct td_ticdc_request request = {
		.method = "GET",
		.path = "/api/v2/changefeeds/$N?keyspace=$K&namespace=$K",
		.changefeed = changefeed};

	return start_check(client, endpoint, &request, handle_sync_point, done, userdata);
}

static bool has_scheme(const char *uri, const char *scheme)
{
	return strncasecmp(uri, scheme, strlen(scheme)) == 0 && uri[strlen(scheme)] == ':';
}

static void handle_sink(struct td_ticdc_call *call, const struct td_http_response *response,
			struct td_error *err)
{
	json_t *root = parse_changefeed(response);
	const char *uri = td_ticdc_text(root, "sink_uri");

	if (uri)
		((struct check_call *)call)->is_true =
			has_scheme(uri, "kafka") || has_scheme(uri, "kafka+ssl");
	else
		td_error_set(err, TD_ERR_PROTOCOL, "the response does not name the sink");
	json_decref(root);
}

struct td_ticdc_call *td_ticdc_check_kafka(struct td_ticdc_client *client,
					   const struct td_ticdc_endpoint *endpoint,
					   const char *changefeed, td_ticdc_check_fn done,
					   void *userdata)
{
	const struct td_ticdc_request request = {.method = "GET",
						 .path = "/api/v2/changefeeds/$N?namespace=$K",
						 .changefeed = changefeed};

	return start_check(client, endpoint, &request, handle_sink, done, userdata);
}
