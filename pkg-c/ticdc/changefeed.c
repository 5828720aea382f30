/* Implements changefeed.h. */
#include "ticdc/changefeed.h"

#include "base/json.h"
#include "ticdc/call.h"
#include "ticdc/response.h"

#include <inttypes.h>
#include <string.h>
#include <strings.h>

#define ROUTE(action) "/api/v2/changefeeds/$N" action "?keyspace=$K&namespace=$K"

/* ---- reading ---- */

struct info_call {
	struct td_ticdc_call call;
	td_ticdc_changefeed_fn done;
	char keyspace[TD_NAME_MAX];
	struct td_changefeed_info info;
};

static void deliver_info(struct td_ticdc_call *call, const struct td_error *err)
{
	struct info_call *op = (struct info_call *)call;

	op->done(err->code == TD_OK ? &op->info : NULL, err, call->userdata);
}

bool td_changefeed_parse_state(const char *text, enum td_changefeed_state *ret)
{
	static const struct {
		const char *text;
		enum td_changefeed_state state;
	} states[] = {
		{"normal", TD_CHANGEFEED_RUNNING},  {"warning", TD_CHANGEFEED_RUNNING},
		{"pending", TD_CHANGEFEED_RUNNING}, {"stopped", TD_CHANGEFEED_STOPPED},
		{"failed", TD_CHANGEFEED_FAILED},   {"finished", TD_CHANGEFEED_GONE},
		{"removed", TD_CHANGEFEED_GONE},    {"error", TD_CHANGEFEED_RUNNING},
	};

	for (size_t i = 0; text && i < sizeof(states) / sizeof(states[0]); i++) {
		if (strcmp(text, states[i].text) == 0) {
			*ret = states[i].state;
			return true;
		}
	}
	return false;
}

/* The schemes are those of TiCDC's pkg/config/sink_protocol.go. They may go on with "+ssl". */
static bool has_scheme(const char *sink_uri, const char *scheme)
{
	size_t len = sink_uri ? strcspn(sink_uri, ":+") : 0;

	return strlen(scheme) == len && strncasecmp(sink_uri, scheme, len) == 0;
}

bool td_sink_is_storage(const char *sink_uri)
{
	static const char *const schemes[] = {"s3", "file", "gcs", "gs", "azblob", "azure", "noop"};

	for (size_t i = 0; i < sizeof(schemes) / sizeof(schemes[0]); i++)
		if (has_scheme(sink_uri, schemes[i]))
			return true;
	return false;
}

static void parse_sink(const json_t *root, struct td_changefeed_info *ret)
{
	const char *sink_uri = td_ticdc_text(root, "sink_uri");
	const json_t *config = json_object_get(root, "config");

	ret->has_storage_sink = td_sink_is_storage(sink_uri);
	ret->has_consumers = ret->has_storage_sink || has_scheme(sink_uri, "kafka") ||
			     has_scheme(sink_uri, "pulsar");
	ret->may_split_tables =
		json_is_true(td_json_get_path(config, "scheduler.enable_table_across_nodes"));
	ret->is_bidirectional = json_is_true(json_object_get(config, "bdr_mode"));
}

/* The state has been parsed. */
static void parse_error(const json_t *root, struct td_changefeed_info *ret)
{
	const char *message = td_ticdc_text(json_object_get(root, "error"), "message");
	bool is_retried = ret->state == TD_CHANGEFEED_RUNNING &&
			  strcmp(td_ticdc_text(root, "state"), "normal") != 0;

	ret->has_error = is_retried || ret->state == TD_CHANGEFEED_FAILED;
	if (ret->has_error && message)
		(void)td_strlcpy_utf8(ret->error, sizeof(ret->error), message);
}

/* The classic architecture calls the keyspace a namespace, and its old versions name none. */
static const char *keyspace_of(const json_t *root)
{
	const char *keyspace = td_ticdc_text(root, "keyspace");

	if (!keyspace)
		keyspace = td_ticdc_text(root, "namespace");
	return keyspace && keyspace[0] ? keyspace : "default";
}

static bool parse_info(const json_t *root, const char *body, struct td_changefeed_info *ret)
{
	const char *create_time = td_ticdc_text(root, "create_time");
	const char *maintainer = td_ticdc_text(root, "maintainer_addr");

	if (!td_changefeed_parse_state(td_ticdc_text(root, "state"), &ret->state))
		return false;
	if (!create_time || !td_strlcpy_utf8(ret->create_time, TD_CREATE_TIME_MAX, create_time))
		return false;
	ret->is_assigned = maintainer && maintainer[0];
	parse_error(root, ret);
	parse_sink(root, ret);
	ret->checkpoint_tso = td_ticdc_exact_tso(root, "checkpoint_ts", &body);
	return ret->checkpoint_tso != 0;
}

static void handle_info(struct td_ticdc_call *call, const struct td_http_response *response,
			struct td_error *err)
{
	struct info_call *op = (struct info_call *)call;
	/* A parser's error could quote the sink's URI, with its password. */
	struct td_error ignored = {0};
	json_t *root;

	if (td_ticdc_response_has_error_code(response, 400, "CDC:ErrChangeFeedNotExists")) {
		op->info.state = TD_CHANGEFEED_GONE;
		return;
	}
	if (!td_ticdc_response_check(response, 200, NULL, err)) {
		if (td_ticdc_response_has_error_code(response, 400, "CDC:ErrAPIInvalidParam"))
			err->cause = TD_ERROR_CAUSE_INVALID_NAME;
		return;
	}
	root = td_ticdc_response_json(response, 200, JSON_DECODE_INT_AS_REAL, &ignored);
	if (!parse_info(root, response->body, &op->info)) {
		td_error_set(err, TD_ERR_PROTOCOL,
			     "state, checkpoint_ts or create_time is missing or invalid");
	} else if (strcmp(keyspace_of(root), op->keyspace) != 0) {
		td_error_set(err, TD_ERR_PROTOCOL,
			     "TiCDC ignores the keyspace \"%s\", and responds for \"%.100s\"",
			     op->keyspace, keyspace_of(root));
		err->cause = TD_ERROR_CAUSE_INVALID_NAME;
	}
	json_decref(root);
}

struct td_ticdc_call *td_ticdc_get_changefeed(struct td_ticdc_client *client,
					      const struct td_ticdc_endpoint *endpoint,
					      const char *changefeed, td_ticdc_changefeed_fn done,
					      void *userdata)
{
	const struct td_ticdc_request request = {.method = "GET",
						 .path = ROUTE(""),
						 .changefeed = changefeed,
						 .server = TD_SERVER_COORDINATOR};
	struct info_call *op =
		td_ticdc_call_new(client, endpoint, sizeof(*op), deliver_info, NULL, userdata);

	op->done = done;
	td_snprintf_utf8(op->keyspace, sizeof(op->keyspace), "%.*s", (int)strcspn(changefeed, "/"),
			 changefeed);
	return td_ticdc_send(&op->call, &request, handle_info);
}

/* ---- pausing and resuming ---- */

struct post_call {
	struct td_ticdc_call call;
	td_ticdc_done_fn done;
};

static void deliver_post(struct td_ticdc_call *call, const struct td_error *err)
{
	((struct post_call *)call)->done(err, call->userdata);
}

static void handle_post(struct td_ticdc_call *call, const struct td_http_response *response,
			struct td_error *err)
{
	(void)call;
	if (td_ticdc_response_check(response, 200, NULL, err))
		return;
	if (td_ticdc_response_has_error_code(response, response->status,
					     "CDC:ErrChangefeedUpdateRefused"))
		err->cause = TD_ERROR_CAUSE_CHANGEFEED_NOT_PAUSED;
	if (td_ticdc_response_has_error_code(response, response->status, "CDC:ErrStartTsBeforeGC"))
		err->cause = TD_ERROR_CAUSE_GARBAGE_COLLECTED;
}

static struct td_ticdc_call *post(struct td_ticdc_client *client,
				  const struct td_ticdc_endpoint *endpoint, const char *path,
				  const char *body, const char *changefeed, td_ticdc_done_fn done,
				  void *userdata)
{
	const struct td_ticdc_request request = {.method = "POST",
						 .path = path,
						 .changefeed = changefeed,
						 .body = body,
						 .total_ms = TD_CHANGEFEED_REQUEST_MS,
						 .server = TD_SERVER_COORDINATOR};
	struct post_call *op =
		td_ticdc_call_new(client, endpoint, sizeof(*op), deliver_post, NULL, userdata);

	op->done = done;
	return td_ticdc_send(&op->call, &request, handle_post);
}

struct td_ticdc_call *td_ticdc_post_pause(struct td_ticdc_client *client,
					  const struct td_ticdc_endpoint *endpoint,
					  const char *changefeed, td_ticdc_done_fn done,
					  void *userdata)
{
	return post(client, endpoint, ROUTE("/pause"), "{}", changefeed, done, userdata);
}

struct td_ticdc_call *td_ticdc_post_resume(struct td_ticdc_client *client,
					   const struct td_ticdc_endpoint *endpoint,
					   const char *changefeed, td_ticdc_done_fn done,
					   void *userdata)
{
	return post(client, endpoint, ROUTE("/resume"), "{}", changefeed, done, userdata);
}

struct td_ticdc_call *td_ticdc_post_replay(struct td_ticdc_client *client,
					   const struct td_ticdc_endpoint *endpoint,
					   const char *changefeed, uint64_t from_tso,
					   td_ticdc_done_fn done, void *userdata)
{
	char body[64];

	td_snprintf_utf8(body, sizeof(body), "{\"overwrite_checkpoint_ts\":%" PRIu64 "}", from_tso);
	return post(client, endpoint, ROUTE("/resume"), body, changefeed, done, userdata);
}
