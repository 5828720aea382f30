/* Implements requests.h. */
#include "core/requests.h"

/* True if this kind of request goes to the API server of Kubernetes. */
static bool asks_kubernetes(enum td_request_kind kind)
{
	return kind == TD_REQUEST_NETWORK || kind == TD_REQUEST_PODS;
}

/* True if this kind of request is a round of several requests, with a timeout and routes of its
 * own. */
static bool is_probe(enum td_request_kind kind)
{
	return kind == TD_REQUEST_PEERS || kind == TD_REQUEST_SINKS || kind == TD_REQUEST_WINNER ||
	       kind == TD_REQUEST_INVENTORY;
}

bool td_request_may_take_long(enum td_request_kind kind)
{
	return kind == TD_REQUEST_COUNTS || kind == TD_REQUEST_SHARING || kind == TD_REQUEST_MOVE ||
	       kind == TD_REQUEST_CHECKPOINTS || kind == TD_REQUEST_DETAILS || is_probe(kind) ||
	       asks_kubernetes(kind);
}

bool td_request_returns_status(enum td_request_kind kind)
{
	return kind == TD_REQUEST_STATUS || kind == TD_REQUEST_COUNTS;
}

bool td_request_is_forwarded(enum td_request_kind kind)
{
	return !td_request_returns_status(kind) && kind != TD_REQUEST_SHARING && !is_probe(kind) &&
	       !asks_kubernetes(kind);
}
