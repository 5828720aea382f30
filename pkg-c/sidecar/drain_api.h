/* The drain API, for those who speak to TiCDC and not to Kubernetes: PUT and GET
 * /api/v2/captures/{capture_id}/drain make and read a DrainRequest, with the caller's own bearer
 * token. So the API server decides who may, and the sidecar needs no right for it. */
#ifndef TD_SIDECAR_DRAIN_API_H
#define TD_SIDECAR_DRAIN_API_H

#include "net/http_server.h"
#include "api/context.h"

/* The context is borrowed and outlives the server. */
void td_drain_api_register(struct td_context *context, struct td_http_server *server);

#endif
