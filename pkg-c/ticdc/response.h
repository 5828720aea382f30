/* Inside the layer: is this answer the documented success, and if not, what did TiCDC say? Pure.
 * err is never NULL.
 *
 * What takes err has set it when it returns false or NULL. */
#ifndef TD_TICDC_RESPONSE_H
#define TD_TICDC_RESPONSE_H

#include "ticdc/client.h"

#include <jansson.h>

/* The answer has this status and this media type (NULL: any). */
bool td_ticdc_response_check(const struct td_http_response *response, int status,
			     const char *media_type, struct td_error *err);

/* Sets *err to what an answer says that is not the wanted one. */
void td_ticdc_response_error(const struct td_http_response *response, struct td_error *err);

/* Its JSON, whole and without repeated keys; the caller drops it. flags: of jansson's, besides
 * those that are always on. */
json_t *td_ticdc_response_json(const struct td_http_response *response, int status, size_t flags,
			       struct td_error *err);

/* It is an error in TiCDC's own two strings, with this status and code (NULL: any). */
bool td_ticdc_response_has_error_code(const struct td_http_response *response, int status,
				      const char *code);

/* 404 with gin's page: this build does not know the route. Any other 404 is not this. */
bool td_ticdc_response_is_unknown_route(const struct td_http_response *response);

/* A member that is a string without a byte 0 in it, which would cut it. Borrowed; NULL: it is not.
 */
const char *td_ticdc_text(const json_t *object, const char *key);

bool td_ticdc_is_id(const char *text);	    /* of a capture: plain characters, and fits */
bool td_ticdc_is_address(const char *text); /* "host:port" and nothing else: it is put into a URL */

/* ---- what more than one call reads ---- */

/* Of /api/v1/status, where all families have a liveness; ret_classic: of /status, where the classic
 * one has none. */
bool td_ticdc_parse_status(const struct td_http_response *response, struct td_capture_status *ret,
			   bool *ret_classic, struct td_error *err);

/* Of the drain call. */
bool td_ticdc_parse_remaining(const struct td_http_response *response, int64_t *ret,
			      struct td_error *err);

#endif
