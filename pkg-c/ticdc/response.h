/* Checks and parses TiCDC's HTTP responses, for use inside this folder. This module does no I/O.
 *
 * A function that takes `err` sets it whenever it returns false or NULL. `err` must not be NULL. */
#ifndef TD_TICDC_RESPONSE_H
#define TD_TICDC_RESPONSE_H

#include "ticdc/types.h"

#include <jansson.h>

/* True if the response has this status and this media type. A NULL media type matches any. */
bool td_ticdc_response_check(const struct td_http_response *response, int status,
			     const char *media_type, struct td_error *err);

/* Sets *err to a description of an unexpected response. */
void td_ticdc_response_error(const struct td_http_response *response, struct td_error *err);

/* Returns a new reference to the response's JSON body. Fails if the HTTP status is not `status`, or
 * if a key is duplicated. `flags` are additional decoding flags for jansson. */
json_t *td_ticdc_response_json(const struct td_http_response *response, int status, size_t flags,
			       struct td_error *err);

/* True if the response is an error in TiCDC's format (error_code and error_msg), with this status
 * and this code. A NULL code matches any. */
bool td_ticdc_response_has_error_code(const struct td_http_response *response, int status,
				      const char *code);

/* True if the response is the 404 page of gin, TiCDC's router: this build lacks the route. */
bool td_ticdc_response_is_unknown_route(const struct td_http_response *response);

/* Returns a borrowed string member. Returns NULL if it is missing, is no string, or contains a 0
 * byte, which would cut it short. */
const char *td_ticdc_text(const json_t *object, const char *key);

/* Returns a member that is a TSO, and was decoded as a real, or 0 if it is not valid. */
double td_ticdc_rounded_tso(const json_t *object, const char *key);

/* Returns that member exactly, because a replay from a later TSO would skip rows. The digits come
 * from the response's text, in which *cursor follows the objects. If they do not fit the rounded
 * value, the result errs on the early side. */
uint64_t td_ticdc_exact_tso(const json_t *object, const char *key, const char **cursor);

/* True if the text can be a capture ID: it fits TD_ID_MAX, and needs no escaping. */
bool td_ticdc_is_id(const char *text);

/* True if the text is only "host:port", so that it is safe in a URL. */
bool td_ticdc_is_address(const char *text);

/* Parses the response to GET /api/v1/status or GET /status.
 *
 * For /api/v1/status, pass NULL as ret_is_classic. The field "liveness" is then required. In
 * /status, TiCDC's classic architecture omits that field, and *ret_is_classic says whether it was
 * missing. */
bool td_ticdc_parse_status(const struct td_http_response *response, struct td_capture_status *ret,
			   bool *ret_is_classic, struct td_error *err);

/* Parses the response to a drain request: how much work TiCDC says is left on the capture. */
bool td_ticdc_parse_remaining(const struct td_http_response *response, int64_t *ret,
			      struct td_error *err);

#endif
