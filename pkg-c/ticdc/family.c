/* Detects TiCDC's family from its behaviour. The version cannot tell: builds with and without a
 * real drain share a version string, and the same binary runs both architectures.
 *
 * The probes run in this order, until a response decides:
 *
 *   1. GET /status. Without a liveness, the family is classic.
 *   2. A drain of a capture that cannot exist. With CDC:ErrCaptureNotExist, the family is native,
 *      whatever else it can do. A count, or an unknown route, leads on to the next probe.
 *   3. A move_maintainer for a changefeed that cannot exist. With an error in TiCDC's format, the
 *      route exists and the family is managed. If the route is unknown and the drain probe has
 *      returned a count, the family is undrainable. Anything else is an error.
 *
 * The probes change nothing, except that an undrainable TiCDC counts its drain requests. The
 * last two probes are served by TiCDC's coordinator, so in a cluster of mixed versions they
 * describe its build. */
#include "ticdc/response.h"
#include "ticdc/call.h"

/* The capture ID and changefeed name in the probes. No real capture has this ID, because capture
 * IDs are UUIDs. */
#define PROBE_NAME "ticdc-drain-probe"

/* Handles the response to the move_maintainer probe. For an unknown route, TiCDC's router (gin)
 * always sends its own 404 page, so an error in TiCDC's format proves that the route exists. A 401
 * proves nothing, because it may be sent before the routing. A success is treated as an error,
 * because the changefeed does not exist. */
static void handle_move(struct td_ticdc_call *call, const struct td_http_response *response,
			struct td_error *err)
{
	if (td_ticdc_response_has_error_code(response, 400, NULL) ||
	    td_ticdc_response_has_error_code(response, 500, NULL))
		call->result.family = TD_FAMILY_MANAGED;
	else if (call->result.remaining >= 0 && td_ticdc_response_is_unknown_route(response))
		call->result.family = TD_FAMILY_UNDRAINABLE;
	else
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

	if (!td_ticdc_parse_status(response, &status, &is_classic, err))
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
