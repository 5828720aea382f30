/* The drain API, for clients that speak TiCDC's API and not that of Kubernetes. PUT and GET on
 * /api/v2/captures/{capture_id}/drain create and read a DrainRequest with the caller's own bearer
 * token. So the API server authorizes the caller, and the daemon needs no permission for it. */
#ifndef TD_DAEMON_DRAIN_API_H
#define TD_DAEMON_DRAIN_API_H

#include "net/http_server.h"
#include "api/context.h"

/* Adds the routes to the server. The context is borrowed, and must outlive the server. */
void td_drain_api_register(struct td_context *context, struct td_http_server *server);

#endif
