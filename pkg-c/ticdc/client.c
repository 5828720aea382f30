/* The client, and the calls that consist of a single request. */
#include "ticdc/client.h"

#include "base/json.h"
#include "base/memory.h"
#include "base/text.h"
#include "ticdc/call.h"
#include "ticdc/response.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct td_ticdc_client *td_ticdc_client_new(struct td_http_client *http,
					    const struct td_ticdc_options *options)
{
	struct td_ticdc_client *client = td_alloc(sizeof(*client));

	*client = (struct td_ticdc_client){.http = http, .options = *options};
	if (!options->pause)
		client->options.pause = &client->own_pause;
	return client;
}

struct td_ticdc_call *td_ticdc_cancel(struct td_ticdc_call *call)
{
	if (call)
		td_ticdc_call_abort(call);
	return NULL;
}

/* ---- status, data sharing and drain ---- */

static void handle_status(struct td_ticdc_call *call, const struct td_http_response *response,
			  struct td_error *err)
{
	(void)td_ticdc_call_read_status(call, response, &call->result.status, NULL, err);
}

struct td_ticdc_call *td_ticdc_get_status(struct td_ticdc_client *client,
					  const struct td_ticdc_endpoint *endpoint,
					  td_ticdc_response_fn done, void *userdata)
{
	static const struct td_ticdc_request request = {.method = "GET", .path = "/api/v1/status"};

	return td_ticdc_call_simple(client, endpoint, TD_REQUEST_STATUS, &request, handle_status,
				    done, userdata);
}

static void handle_sharing(struct td_ticdc_call *call, const struct td_http_response *response,
			   struct td_error *err)
{
	json_t *root = td_ticdc_response_json(response, 200, JSON_DECODE_INT_AS_REAL, err);

	if (root && !td_json_get_bool(root, "debug.event_store.enable_data_sharing",
				      &call->result.shares_data))
		td_error_set(err, TD_ERR_PROTOCOL,
			     "it does not show debug.event_store.enable_data_sharing, which the "
			     "sidecar needs to read");
	json_decref(root);
}

struct td_ticdc_call *td_ticdc_get_data_sharing(struct td_ticdc_client *client,
						const struct td_ticdc_endpoint *endpoint,
						td_ticdc_response_fn done, void *userdata)
{
	static const struct td_ticdc_request request = {.method = "GET", .path = "/config"};

	return td_ticdc_call_simple(client, endpoint, TD_REQUEST_SHARING, &request, handle_sharing,
				    done, userdata);
}

static void handle_drain(struct td_ticdc_call *call, const struct td_http_response *response,
			 struct td_error *err)
{
	if (!td_ticdc_parse_remaining(response, &call->result.remaining, err))
		call->result.unknown_capture =
			td_ticdc_response_has_error_code(response, 400, "CDC:ErrCaptureNotExist");
}

struct td_ticdc_call *td_ticdc_put_drain(struct td_ticdc_client *client,
					 const struct td_ticdc_endpoint *endpoint,
					 const char *capture, td_ticdc_response_fn done,
					 void *userdata)
{
	char body[TD_ID_MAX + 32];
	const struct td_ticdc_request request = {
		.method = "PUT",
		.path = td_ticdc_is_id(capture) ? "/api/v1/captures/drain" : NULL,
		.body = body};

	(void)snprintf(body, sizeof(body), "{\"capture_id\":\"%s\"}", capture);
	return td_ticdc_call_simple(client, endpoint, TD_REQUEST_DRAIN, &request, handle_drain,
				    done, userdata);
}

/* ---- captures ---- */

const struct td_capture *td_capture_find(const struct td_capture *captures, size_t count,
					 const char *id)
{
	for (size_t i = 0; i < count; i++)
		if (strcmp(captures[i].id, id) == 0)
			return &captures[i];
	return NULL;
}

struct captures_call {
	struct td_ticdc_call call;
	td_ticdc_captures_fn done;
	struct td_capture *captures;
	size_t count;
};

static void deliver_captures(struct td_ticdc_call *call, const struct td_error *err)
{
	struct captures_call *op = (struct captures_call *)call;

	if (err->code == TD_OK)
		op->done(op->captures, op->count, err, call->userdata);
	else
		op->done(NULL, 0, err, call->userdata);
}

static void release_captures(struct td_ticdc_call *call)
{
	free(((struct captures_call *)call)->captures);
}

static int compare_ids(const void *a, const void *b)
{
	return strcmp(((const struct td_capture *)a)->id, ((const struct td_capture *)b)->id);
}

static bool parse_capture(const json_t *item, struct td_capture *ret)
{
	const char *id = td_ticdc_text(item, "id");
	const char *address = td_ticdc_text(item, "address");

	if (!id || !td_ticdc_is_id(id) || !td_strlcpy_utf8(ret->id, sizeof(ret->id), id))
		return false;
	if (!address || !td_ticdc_is_address(address))
		return false;
	if (!td_strlcpy_utf8(ret->address, sizeof(ret->address), address))
		return false;
	return td_json_get_bool(item, "is_owner", &ret->is_coordinator);
}

/* Returns NULL on success, or the reason why the JSON is no valid list of captures. */
static const char *parse_captures(struct captures_call *op, const json_t *list)
{
	op->count = json_array_size(list);
	op->captures = td_alloc(op->count * sizeof(*op->captures));
	for (size_t i = 0; i < op->count; i++)
		if (!parse_capture(json_array_get(list, i), &op->captures[i]))
			return "the response has a capture without a valid id, address or is_owner";
	qsort(op->captures, op->count, sizeof(*op->captures), compare_ids);
	return op->count ? NULL : "TiCDC's list of captures is empty";
}

static void handle_captures(struct td_ticdc_call *call, const struct td_http_response *response,
			    struct td_error *err)
{
	struct captures_call *op = (struct captures_call *)call;
	json_t *list = td_ticdc_response_json(response, 200, 0, err);
	const char *error = list ? parse_captures(op, list) : NULL;

	if (error)
		td_error_set(err, TD_ERR_PROTOCOL, "%s", error);
	else if (list)
		td_ticdc_call_note_captures(call, op->captures, op->count);
	json_decref(list);
}

struct td_ticdc_call *td_ticdc_get_captures(struct td_ticdc_client *client,
					    const struct td_ticdc_endpoint *endpoint,
					    td_ticdc_captures_fn done, void *userdata)
{
	struct captures_call *op = td_ticdc_call_new(client, endpoint, sizeof(*op),
						     deliver_captures, release_captures, userdata);

	op->done = done;
	return td_ticdc_send(
		&op->call, &(struct td_ticdc_request){.method = "GET", .path = "/api/v1/captures"},
		handle_captures);
}

/* ---- requests that TiCDC accepts now and carries out later ---- */

/* TiCDC's new architecture responds to a move with 200 and an empty JSON object. */
static void expect_ok(struct td_ticdc_call *call, const struct td_http_response *response,
		      struct td_error *err)
{
	json_t *root = td_ticdc_response_json(response, 200, 0, err);

	(void)call;
	if (root && !json_is_object(root))
		td_error_set(err, TD_ERR_PROTOCOL, "the response is not a JSON object");
	json_decref(root);
}

static void expect_accepted(struct td_ticdc_call *call, const struct td_http_response *response,
			    struct td_error *err)
{
	(void)call;
	(void)td_ticdc_response_check(response, 202, NULL, err);
}

struct td_ticdc_call *td_ticdc_post_resign(struct td_ticdc_client *client,
					   const struct td_ticdc_endpoint *endpoint,
					   td_ticdc_response_fn done, void *userdata)
{
	/* The next-generation kernel checks a password in the TiDB of the keyspace that the request
	 * names, and refuses a request without one (AuthenticateNodeMiddleware). */
	const char *keyspace = td_keyspaces_find_used(&client->keyspaces);
	char path[64 + TD_KEYSPACE_MAX];
	const struct td_ticdc_request request = {.method = "POST", .path = path};

	td_snprintf_utf8(path, sizeof(path), "/api/v1/owner/resign%s%s",
			 keyspace ? "?keyspace=" : "", keyspace ? keyspace : "");
	return td_ticdc_call_simple(client, endpoint, TD_REQUEST_RESIGN, &request, expect_accepted,
				    done, userdata);
}

/* The timeout of a request that waits for a move. It must come before TiCDC's own, which looks like
 * a refusal: claim_a_waiting_move_times_out_after_a_minute_and_goes_on. */
#define MOVE_WAIT_MS 59000
#define MOVE_PATH_MAX 256

/* Some versions of TiCDC wait for the move even with wait=false. */
static void format_move_path(struct td_table table, const char *to_capture, bool waits,
			     char into[MOVE_PATH_MAX])
{
	(void)snprintf(into, MOVE_PATH_MAX,
		       "/api/v2/changefeeds/$N/move_table?keyspace=$K&namespace=$K&tableID=%" PRId64
		       "&targetNodeID=%s&mode=%d&wait=%s",
		       table.id, to_capture, table.mode, waits ? "true" : "false");
}

/* Asks TiCDC to move one table to another capture.
 *
 * This request cannot move a table that is split into several key ranges. TiCDC's endpoint for
 * split tables is deliberately not used: if that endpoint collides with another move, it rolls back
 * and may lose a key range. */
struct td_ticdc_call *td_ticdc_post_move_table(struct td_ticdc_client *client,
					       enum td_family family,
					       const struct td_ticdc_endpoint *endpoint,
					       const char *changefeed, struct td_table table,
					       const char *to_capture, td_ticdc_response_fn done,
					       void *userdata)
{
	bool is_classic = family == TD_FAMILY_CLASSIC;
	bool is_valid = td_ticdc_is_id(to_capture) && td_ticdc_can_move_tables(family, changefeed);
	char path[MOVE_PATH_MAX];
	char body[TD_ID_MAX + 64];
	struct td_ticdc_request request = {
		.method = "POST", .path = is_valid ? path : NULL, .changefeed = changefeed};

	if (is_classic) {
		request.body = body;
		(void)snprintf(path, sizeof(path), "/api/v1/changefeeds/$N/tables/move_table");
		(void)snprintf(body, sizeof(body),
			       "{\"capture_id\":\"%s\",\"table_id\":%" PRId64 "}", to_capture,
			       table.id);
	} else {
		request.server = TD_SERVER_MAINTAINER;
		format_move_path(table, to_capture, false, path);
	}
	return td_ticdc_call_simple(client, endpoint, TD_REQUEST_MOVE, &request,
				    is_classic ? expect_accepted : expect_ok, done, userdata);
}

struct td_ticdc_call *td_ticdc_move_table_and_wait(struct td_ticdc_client *client,
						   const struct td_ticdc_endpoint *endpoint,
						   const char *changefeed, struct td_table table,
						   const char *to_capture,
						   td_ticdc_response_fn done, void *userdata)
{
	char path[MOVE_PATH_MAX];
	const struct td_ticdc_request request = {.method = "POST",
						 .path = td_ticdc_is_id(to_capture) ? path : NULL,
						 .changefeed = changefeed,
						 .total_ms = MOVE_WAIT_MS,
						 .server = TD_SERVER_MAINTAINER};

	format_move_path(table, to_capture, true, path);
	return td_ticdc_call_simple(client, endpoint, TD_REQUEST_MOVE, &request, expect_ok, done,
				    userdata);
}

struct td_ticdc_call *td_ticdc_post_move_maintainer(struct td_ticdc_client *client,
						    const struct td_ticdc_endpoint *endpoint,
						    const char *changefeed, const char *to_capture,
						    td_ticdc_response_fn done, void *userdata)
{
	char path[256];
	const struct td_ticdc_request request = {.method = "POST",
						 .path = td_ticdc_is_id(to_capture) ? path : NULL,
						 .changefeed = changefeed};

	(void)snprintf(path, sizeof(path),
		       "/api/v2/changefeeds/$N/"
		       "move_maintainer?keyspace=$K&namespace=$K&targetNodeID=%s&wait=false",
		       to_capture);
	return td_ticdc_call_simple(client, endpoint, TD_REQUEST_MOVE, &request, expect_ok, done,
				    userdata);
}
