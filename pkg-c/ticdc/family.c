/* Detects which kind of drain API a TiCDC has (its "family"), by sending test requests. The version
 * cannot tell: builds with and without a working drain share a version string, and one binary can
 * run either the classic or the new architecture.
 *
 * The requests are sent in this order, until a response decides:
 *
 *   1. GET /status.
 *        no field "liveness"          TD_FAMILY_CLASSIC
 *   2. Drain a made-up capture.
 *        CDC:ErrCaptureNotExist       TD_FAMILY_NATIVE
 *        a table count, or 404        go on
 *   3. Move the maintainer of a made-up changefeed.
 *        an error in TiCDC's format   TD_FAMILY_MANAGED
 *        404, if step 2 gave a count  TD_FAMILY_UNDRAINABLE
 *
 * Any other response is an error. The requests change nothing, except that an undrainable TiCDC
 * increments a counter. TiCDC's coordinator serves the last two, so in a cluster of mixed
 * versions the result describes the coordinator. */
#include "ticdc/call.h"
#include "ticdc/client.h"
#include "ticdc/response.h"

/* The capture ID and changefeed name in the probes. No real capture has this ID, because capture
 * IDs are UUIDs. */
#define PROBE_NAME "ticdc-drain-probe"

/* Handles the response to a test move_maintainer request for a nonexistent changefeed. An error in
 * TiCDC's own format proves that the endpoint exists, because an unknown path gets a plain 404
 * page. */
static void handle_move(struct td_ticdc_call *call, const struct td_http_response *response,
			struct td_error *err)
{
	if (td_ticdc_response_has_error_code(response, 400, NULL) ||
	    td_ticdc_response_has_error_code(response, 500, NULL))
		call->result.family = TD_FAMILY_MANAGED;
	else if (call->result.remaining >= 0 && td_ticdc_response_is_unknown_route(response))
		call->result.family = TD_FAMILY_UNDRAINABLE;
	else
		/* No other response shows whether the endpoint exists. A success cannot be right,
		 * because the test request names a made-up changefeed. */
		td_ticdc_response_error(response, err);
}

static void handle_drain(struct td_ticdc_call *call, const struct td_http_response *response,
			 struct td_error *err)
{
	static const struct td_ticdc_request move = {
		.method = "POST",
		.path = "/api/v2/changefeeds/$N/"
			"move_maintainer?keyspace=$K&namespace=$K&targetNodeID=" PROBE_NAME
			"&wait=false",
		.changefeed = "default/" PROBE_NAME};

	if (td_ticdc_response_has_error_code(response, 400, "CDC:ErrCaptureNotExist")) {
		call->result.family = TD_FAMILY_NATIVE;
		return;
	}
	if (td_ticdc_response_is_unknown_route(response) ||
	    td_ticdc_parse_remaining(response, &call->result.remaining, err))
		td_ticdc_send(call, &move, handle_move);
}

static void handle_status(struct td_ticdc_call *call, const struct td_http_response *response,
			  struct td_error *err)
{
	static const struct td_ticdc_request drain = {.method = "PUT",
						      .path = "/api/v1/captures/drain",
						      .body = "{\"capture_id\":\"" PROBE_NAME
							      "\"}"};
	struct td_capture_status status;
	bool is_classic;

	if (!td_ticdc_call_read_status(call, response, &status, &is_classic, err))
		return;
	if (is_classic)
		call->result.family = TD_FAMILY_CLASSIC;
	else
		td_ticdc_send(call, &drain, handle_drain);
}

struct td_ticdc_call *td_ticdc_detect_family(struct td_ticdc_client *client,
					     const struct td_ticdc_endpoint *endpoint,
					     td_ticdc_response_fn done, void *userdata)
{
	static const struct td_ticdc_request request = {.method = "GET", .path = "/status"};

	return td_ticdc_call_simple(client, endpoint, TD_REQUEST_FAMILY, &request, handle_status,
				    done, userdata);
}
