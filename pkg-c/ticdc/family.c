/* See client.h: what can this TiCDC do? Found by behaviour, because versions lie: the same string
 *is worn by builds with and without a real drain, and one binary runs two architectures. In this
 *order:
 *
 *	/status            no liveness                           -> classic
 *	drain              of a capture that cannot exist:
 *	                   400 CDC:ErrCaptureNotExist            -> native	whatever else it can
 *do: it schedules its own cluster 202 with a count                      -> go on	it counts
 *calls, not tables gin's 404 page                        -> go on move_maintainer    of a
 *changefeed that cannot exist: refused in TiCDC's own words          -> managed	the route
 *exists gin's 404 page                        -> undrainable, if the drain call counted; else it is
 *unclear
 *
 * The probes change nothing, but that the second one advances the counter of a drain call that
 *counts calls. They judge the build of TiCDC's coordinator only: with mixed versions the answer is
 *about that one. */
#include "ticdc/response.h"
#include "ticdc/call.h"

#define NOBODY "ticdc-drain-probe" /* captures have UUIDs */

/* An unknown route is always gin's page, so a refusal in TiCDC's own two strings proves the route.
 * Not so 401, which may come from in front of it, and never a success: nothing of that name exists.
 */
static void read_move(struct td_ticdc_call *call, const struct td_http_response *response,
		      struct td_error *err)
{
	if (td_ticdc_response_has_error_code(response, 400, NULL) ||
	    td_ticdc_response_has_error_code(response, 500, NULL))
		call->answer.family = TD_FAMILY_MANAGED;
	else if (call->answer.remaining >= 0 && td_ticdc_response_is_unknown_route(response))
		call->answer.family = TD_FAMILY_UNDRAINABLE;
	else
		td_ticdc_response_error(response, err);
}

static void read_drain(struct td_ticdc_call *call, const struct td_http_response *response,
		       struct td_error *err)
{
	static const struct td_ticdc_request move = {
		.method = "POST",
		.path = "/api/v2/changefeeds/$N/"
			"move_maintainer?keyspace=$K&namespace=$K&targetNodeID=" NOBODY
			"&wait=false",
		.changefeed = "default/" NOBODY};

	if (td_ticdc_response_has_error_code(response, 400, "CDC:ErrCaptureNotExist")) {
		call->answer.family = TD_FAMILY_NATIVE;
		return;
	}
	if (td_ticdc_response_is_unknown_route(response) ||
	    td_ticdc_parse_remaining(response, &call->answer.remaining, err))
		td_ticdc_send(call, &move, read_move);
}

static void read_status(struct td_ticdc_call *call, const struct td_http_response *response,
			struct td_error *err)
{
	static const struct td_ticdc_request drain = {.method = "PUT",
						      .path = "/api/v1/captures/drain",
						      .body = "{\"capture_id\":\"" NOBODY "\"}"};
	struct td_capture_status status;
	bool classic;

	if (!td_ticdc_parse_status(response, &status, &classic, err))
		return;
	if (classic)
		call->answer.family = TD_FAMILY_CLASSIC;
	else
		td_ticdc_send(call, &drain, read_drain);
}

struct td_ticdc_call *td_ticdc_detect_family(struct td_ticdc_client *client,
					     const struct td_ticdc_endpoint *peer,
					     td_ticdc_answer_fn done, void *userdata)
{
	static const struct td_ticdc_request question = {.method = "GET", .path = "/status"};

	return td_ticdc_call_simple(client, peer, TD_REQUEST_FAMILY, &question, read_status, done,
				    userdata);
}
