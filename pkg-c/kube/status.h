/* Parses the API server's JSON, and converts its Status objects into errors. */
#ifndef TD_KUBE_STATUS_H
#define TD_KUBE_STATUS_H

#include "base/error.h"

#include <jansson.h>

/* Parses a complete JSON text, and returns a new reference. On failure it returns NULL and sets
 * *err to TD_ERR_PROTOCOL or TD_ERR_TOO_LARGE. */
json_t *td_kube_parse(const char *text, size_t len, struct td_error *err);

/* Fills in *err for an error response, with a message such as "409 Conflict: the object has been
 * modified". `status` is the parsed body. It may be NULL, and need not be a Status object. Returns
 * TD_ERR_HTTP. */
enum td_error_code td_kube_error_from_status(struct td_error *err, int http_status,
					     const json_t *status);

/* Fills in *err from the Status in a watch's ERROR event. The reasons Expired and Gone become the
 * HTTP status 410. Returns TD_ERR_HTTP. */
enum td_error_code td_kube_error_from_event(struct td_error *err, const json_t *status);

/* True if the API server has refused the client for lack of a permission. A quota, a policy, a
 * webhook, a terminating namespace and a proxy also respond with 403. */
bool td_kube_lacks_permission(const struct td_error *err);

#endif
