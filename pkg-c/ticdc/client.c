/* See client.h. The calls that are one question each. */
#include "base/json.h"
#include "base/memory.h"
#include "base/text.h"
#include "ticdc/response.h"
#include "ticdc/call.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- one value ---- */

static void read_status(struct td_ticdc_call *call, const struct td_http_response *response,
			struct td_error *err)
{
	(void)td_ticdc_parse_status(response, &call->answer.status, NULL, err);
}

struct td_ticdc_call *td_ticdc_get_status(struct td_ticdc_client *client,
					  const struct td_ticdc_endpoint *peer,
					  td_ticdc_answer_fn done, void *userdata)
{
	static const struct td_ticdc_request question = {.method = "GET", .path = "/api/v1/status"};

	return td_ticdc_call_simple(client, peer, TD_REQUEST_STATUS, &question, read_status, done,
				    userdata);
}

static void read_sharing(struct td_ticdc_call *call, const struct td_http_response *response,
			 struct td_error *err)
{
	json_t *root = td_ticdc_response_json(response, 200, JSON_DECODE_INT_AS_REAL, err);

	if (root && !td_json_get_bool(root, "debug.event_store.enable_data_sharing",
				      &call->answer.shares_data))
		td_error_set(err, TD_ERR_PROTOCOL,
			     "debug.event_store.enable_data_sharing is missing");
	json_decref(root);
}

struct td_ticdc_call *td_ticdc_get_data_sharing(struct td_ticdc_client *client,
						const struct td_ticdc_endpoint *peer,
						td_ticdc_answer_fn done, void *userdata)
{
	static const struct td_ticdc_request question = {.method = "GET", .path = "/config"};

	return td_ticdc_call_simple(client, peer, TD_REQUEST_SHARING, &question, read_sharing, done,
				    userdata);
}

static void read_drain(struct td_ticdc_call *call, const struct td_http_response *response,
		       struct td_error *err)
{
	if (!td_ticdc_parse_remaining(response, &call->answer.remaining, err))
		call->answer.unknown_capture =
			td_ticdc_response_has_error_code(response, 400, "CDC:ErrCaptureNotExist");
}

struct td_ticdc_call *td_ticdc_put_drain(struct td_ticdc_client *client,
					 const struct td_ticdc_endpoint *peer, const char *capture,
					 td_ticdc_answer_fn done, void *userdata)
{
	char body[TD_ID_MAX + 32];
	const struct td_ticdc_request question = {
		.method = "PUT",
		.path = td_ticdc_is_id(capture) ? "/api/v1/captures/drain" : NULL,
		.body = body};

	(void)snprintf(body, sizeof(body), "{\"capture_id\":\"%s\"}", capture);
	return td_ticdc_call_simple(client, peer, TD_REQUEST_DRAIN, &question, read_drain, done,
				    userdata);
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

static void tell_captures(struct td_ticdc_call *call, const struct td_error *err)
{
	struct captures_call *op = (struct captures_call *)call;

	op->done(err->code == TD_OK ? op->captures : NULL, err->code == TD_OK ? op->count : 0, err,
		 call->userdata);
}

static void release_captures(struct td_ticdc_call *call)
{
	free(((struct captures_call *)call)->captures);
}

static int by_id(const void *a, const void *b)
{
	return strcmp(((const struct td_capture *)a)->id, ((const struct td_capture *)b)->id);
}

static bool read_capture(const json_t *item, struct td_capture *ret)
{
	const char *id = td_ticdc_text(item, "id"), *address = td_ticdc_text(item, "address");

	return id && td_ticdc_is_id(id) && address && td_ticdc_is_address(address) &&
	       td_json_get_bool(item, "is_owner", &ret->is_coordinator) &&
	       td_strlcpy_utf8(ret->id, sizeof(ret->id), id) &&
	       td_strlcpy_utf8(ret->address, sizeof(ret->address), address);
}

/* Why it is no list of captures; NULL: it is. An empty one is none, because whoever answers is
 * itself a capture. */
static const char *fill_captures(struct captures_call *op, const json_t *list)
{
	op->count = json_array_size(list);
	op->captures = td_alloc(op->count * sizeof(*op->captures));
	for (size_t i = 0; i < op->count; i++)
		if (!read_capture(json_array_get(list, i), &op->captures[i]))
			return "a capture needs id, address and is_owner";
	qsort(op->captures, op->count, sizeof(*op->captures), by_id);
	return op->count ? NULL : "no capture is listed, not even the one that answers";
}

static void read_captures(struct td_ticdc_call *call, const struct td_http_response *response,
			  struct td_error *err)
{
	json_t *list = td_ticdc_response_json(response, 200, 0, err);
	const char *flaw = list ? fill_captures((struct captures_call *)call, list) : NULL;

	if (flaw)
		td_error_set(err, TD_ERR_PROTOCOL, "%s", flaw);
	json_decref(list);
}

struct td_ticdc_call *td_ticdc_get_captures(struct td_ticdc_client *client,
					    const struct td_ticdc_endpoint *peer,
					    td_ticdc_captures_fn done, void *userdata)
{
	struct captures_call *op = td_ticdc_call_new(client, peer, sizeof(*op), tell_captures,
						     release_captures, userdata);

	op->done = done;
	return td_ticdc_send(
		&op->call, &(struct td_ticdc_request){.method = "GET", .path = "/api/v1/captures"},
		read_captures);
}

/* ---- what is accepted and done later ---- */

static void read_ok(struct td_ticdc_call *call, const struct td_http_response *response,
		    struct td_error *err)
{
	(void)call;
	(void)td_ticdc_response_check(response, 200, NULL, err);
}

static void read_accepted(struct td_ticdc_call *call, const struct td_http_response *response,
			  struct td_error *err)
{
	(void)call;
	(void)td_ticdc_response_check(response, 202, NULL, err);
}

struct td_ticdc_call *td_ticdc_post_resign(struct td_ticdc_client *client,
					   const struct td_ticdc_endpoint *peer,
					   td_ticdc_answer_fn done, void *userdata)
{
	static const struct td_ticdc_request question = {.method = "POST",
							 .path = "/api/v1/owner/resign"};

	return td_ticdc_call_simple(client, peer, TD_REQUEST_RESIGN, &question, read_accepted, done,
				    userdata);
}

/* Without wait=false the new architecture answers when the move is over; some builds do so all the
 * same. The classic family drops in silence what it does not like, and moves in namespace "default"
 * alone. A table that was split into several spans is refused; the call that moves it as a whole is
 * not used: where it meets another move it takes back what it has begun, and may lose a span. */
struct td_ticdc_call *td_ticdc_post_move_table(struct td_ticdc_client *client,
					       enum td_family family,
					       const struct td_ticdc_endpoint *peer,
					       const char *changefeed, struct td_table table,
					       const char *to_capture, td_ticdc_answer_fn done,
					       void *userdata)
{
	bool classic = family == TD_FAMILY_CLASSIC;
	bool possible =
		td_ticdc_is_id(to_capture) && (!classic || strncmp(changefeed, "default/", 8) == 0);
	char path[256], body[TD_ID_MAX + 64];
	struct td_ticdc_request question = {
		.method = "POST", .path = possible ? path : NULL, .changefeed = changefeed};

	if (classic) {
		question.body = body;
		(void)snprintf(path, sizeof(path), "/api/v1/changefeeds/$N/tables/move_table");
		(void)snprintf(body, sizeof(body),
			       "{\"capture_id\":\"%s\",\"table_id\":%" PRId64 "}", to_capture,
			       table.id);
	} else {
		(void)snprintf(path, sizeof(path),
			       "/api/v2/changefeeds/$N/"
			       "move_table?keyspace=$K&namespace=$K&tableID=%" PRId64
			       "&targetNodeID=%s&mode=%d&wait=false",
			       table.id, to_capture, table.mode);
	}
	return td_ticdc_call_simple(client, peer, TD_REQUEST_MOVE, &question,
				    classic ? read_accepted : read_ok, done, userdata);
}

struct td_ticdc_call *td_ticdc_post_move_maintainer(struct td_ticdc_client *client,
						    const struct td_ticdc_endpoint *peer,
						    const char *changefeed, const char *to_capture,
						    td_ticdc_answer_fn done, void *userdata)
{
	char path[256];
	const struct td_ticdc_request question = {.method = "POST",
						  .path = td_ticdc_is_id(to_capture) ? path : NULL,
						  .changefeed = changefeed};

	(void)snprintf(path, sizeof(path),
		       "/api/v2/changefeeds/$N/"
		       "move_maintainer?keyspace=$K&namespace=$K&targetNodeID=%s&wait=false",
		       to_capture);
	return td_ticdc_call_simple(client, peer, TD_REQUEST_MOVE, &question, read_ok, done,
				    userdata);
}
