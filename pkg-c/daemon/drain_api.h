/* The drain API, for clients that speak TiCDC's API and not that of Kubernetes. A PUT on
 * /api/v2/captures/{capture_id}/drain creates a DrainRequest, and a GET reads it. Both use the
 * caller's own bearer token. So the API server authorizes the caller, and ticdc-drain needs no
 * permission of its own. */
#ifndef TD_DAEMON_DRAIN_API_H
#define TD_DAEMON_DRAIN_API_H

#include "net/http_server.h"
#include "api/context.h"

/* Adds the routes to the server. The context is borrowed, and must outlive the server. */
void td_drain_api_register(struct td_context *context, struct td_http_server *server);

#endif
