/* See response.h. Why so strict: most false finishes of a drain (docs/ticdc.md) are a client that
 * read a zero out of an error body, a missing field or an empty list. Every field that is used must
 * be there, of its type and in its range. What nobody reads cannot spoil an answer: TiCDC hands on
 * its downstreams' error texts, in which any byte can be. */
#include "ticdc/response.h"

#include "base/json.h"
#include "base/text.h"

#include <string.h>
#include <strings.h>

#define PLAIN "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_."

const char *td_ticdc_text(const json_t *object, const char *key)
{
	const json_t *value = json_object_get(object, key);
	const char *text = json_string_value(value);

	return text && strlen(text) == json_string_length(value) ? text : NULL;
}

static json_t *parse(const struct td_http_response *response, size_t flags, struct td_error *err)
{
	return td_json_parse(response->body, response->body_len,
			     JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL | flags, err);
}

bool td_ticdc_response_has_error_code(const struct td_http_response *response, int status,
				      const char *code)
{
	struct td_error ignored;
	json_t *root = response->status == status ? parse(response, 0, &ignored) : NULL;
	const char *said = td_ticdc_text(root, "error_code");
	bool refuses = said && json_is_string(json_object_get(root, "error_msg")) &&
		       (!code || strcmp(said, code) == 0);

	json_decref(root);
	return refuses;
}

bool td_ticdc_response_is_unknown_route(const struct td_http_response *response)
{
	static const char page[] = "404 page not found";

	return response->status == 404 && response->body_len <= sizeof(page) &&
	       strncmp(response->body, page, strlen(page)) == 0;
}

/* Go's own words, to a request without TLS. */
static bool wants_tls(const struct td_http_response *response)
{
	static const char page[] = "Client sent an HTTP request to an HTTPS server.";

	return response->status == 400 && response->body_len >= strlen(page) &&
	       strncmp(response->body, page, strlen(page)) == 0;
}

/* Whatever its content type: some errors come as text/plain, a panic comes empty. */
void td_ticdc_response_error(const struct td_http_response *response, struct td_error *err)
{
	struct td_error ignored;
	json_t *root = parse(response, 0, &ignored);
	const char *message = json_string_value(
		json_object_get(root, "error_msg")); /* begins with its code, if it has one */

	if (!message && wants_tls(response))
		message = "TiCDC speaks TLS here (ticdc.tls.secretName)";
	if (!message)
		message = td_ticdc_response_is_unknown_route(response)
				  ? "this build does not know the route"
				  : "without an explanation";
	td_error_set(err, response->status >= 400 ? TD_ERR_HTTP : TD_ERR_PROTOCOL, "%s%s",
		     response->status == 401
			     ? "the credentials are missing or wrong (ticdc.basicAuth.secretName): "
			     : "",
		     message);
	json_decref(root);
}

bool td_ticdc_response_check(const struct td_http_response *response, int status,
			     const char *media_type, struct td_error *err)
{
	size_t len = media_type ? strlen(media_type) : 0;

	if (response->status != status)
		td_ticdc_response_error(response, err);
	else if (len && (strncasecmp(response->content_type, media_type, len) != 0 ||
			 !strchr("; ", response->content_type[len])))
		td_error_set(err, TD_ERR_PROTOCOL, "the content type is not %s", media_type);
	else
		return true;
	return false;
}

json_t *td_ticdc_response_json(const struct td_http_response *response, int status, size_t flags,
			       struct td_error *err)
{
	return td_ticdc_response_check(response, status, "application/json", err)
		       ? parse(response, flags, err)
		       : NULL;
}

bool td_ticdc_is_id(const char *text)
{
	return text[0] != '\0' && strlen(text) < TD_ID_MAX && text[strspn(text, PLAIN)] == '\0';
}

bool td_ticdc_is_address(const char *text)
{
	const char *colon = strrchr(text, ':');
	int64_t port;

	return colon && colon != text && strlen(text) < TD_ADDRESS_MAX &&
	       text[strspn(text, PLAIN ":[]")] == '\0' &&
	       td_parse_int64(colon + 1, 1, 65535, &port);
}

bool td_ticdc_parse_status(const struct td_http_response *response, struct td_capture_status *ret,
			   bool *ret_classic, struct td_error *err)
{
	json_t *root = td_ticdc_response_json(response, 200, 0, err);
	const char *id = td_ticdc_text(root, "id");
	bool classic = ret_classic && !json_object_get(root, "liveness"), whole;
	int64_t liveness = 0;

	whole = id && (id[0] == '\0' || td_ticdc_is_id(id)) &&
		td_json_get_bool(root, "is_owner", &ret->is_coordinator) &&
		(classic || td_json_get_int(root, "liveness", &liveness)) && liveness >= 0 &&
		liveness < TD_LIVENESS_COUNT;
	if (whole) {
		(void)td_strlcpy_utf8(ret->id, sizeof(ret->id), id);
		ret->liveness = (int)liveness;
		if (ret_classic)
			*ret_classic = classic;
	} else if (root) {
		td_error_set(err, TD_ERR_PROTOCOL,
			     "no status: id, is_owner or liveness is missing or odd");
	}
	json_decref(root);
	return whole;
}

/* Exactly 202, and the integer must be there. */
bool td_ticdc_parse_remaining(const struct td_http_response *response, int64_t *ret,
			      struct td_error *err)
{
	json_t *root = td_ticdc_response_json(response, 202, 0, err);
	int64_t left;
	bool whole = td_json_get_int(root, "current_table_count", &left) && left >= 0;

	if (whole)
		*ret = left;
	else if (root)
		td_error_set(err, TD_ERR_PROTOCOL, "current_table_count is missing or no count");
	json_decref(root);
	return whole;
}
