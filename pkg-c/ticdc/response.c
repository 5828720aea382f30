/* Parses TiCDC's responses strictly: every field that is used must be present, of the right type
 * and in range. A lenient parser would read an error body, a missing field or an empty list as "no
 * work left", and mistake a running drain for a finished one (docs/internals/ticdc.md).
 *
 * Fields that are not used are not checked: TiCDC passes on the error texts of its sinks, which can
 * contain any byte. */
#include "ticdc/response.h"

#include "base/json.h"
#include "base/text.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define SAFE_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_."

const char *td_ticdc_text(const json_t *object, const char *key)
{
	const json_t *value = json_object_get(object, key);
	const char *text = json_string_value(value);

	return text && strlen(text) == json_string_length(value) ? text : NULL;
}

double td_ticdc_rounded_tso(const json_t *object, const char *key)
{
	double tso = json_real_value(json_object_get(object, key));

	return tso > 0 && tso < 0x1p64 ? tso : 0;
}

uint64_t td_ticdc_exact_tso(const json_t *object, const char *key, const char **cursor)
{
	double rounded = td_ticdc_rounded_tso(object, key);
	uint64_t exact = 0;
	char quoted[32];
	const char *found;

	td_snprintf_utf8(quoted, sizeof(quoted), "\"%s\"", key);
	found = json_object_get(object, key) ? strstr(*cursor, quoted) : NULL;
	if (found) {
		*cursor = found + strlen(quoted);
		exact = strtoull(*cursor + strspn(*cursor, ": \t\r\n"), NULL, 10);
	}
	return (double)exact == rounded ? exact : (uint64_t)nextafter(rounded, 0);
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
	const char *actual_code = td_ticdc_text(root, "error_code");
	bool is_ticdc_error = actual_code && json_is_string(json_object_get(root, "error_msg"));
	bool matches = is_ticdc_error && (!code || strcmp(actual_code, code) == 0);

	json_decref(root);
	return matches;
}

bool td_ticdc_response_is_unknown_route(const struct td_http_response *response)
{
	static const char page[] = "404 page not found";

	return response->status == 404 && response->body_len <= sizeof(page) &&
	       strncmp(response->body, page, strlen(page)) == 0;
}

/* True if the response is what Go's HTTPS server sends to a request without TLS. */
static bool wants_tls(const struct td_http_response *response)
{
	static const char page[] = "Client sent an HTTP request to an HTTPS server.";

	return response->status == 400 && response->body_len >= strlen(page) &&
	       strncmp(response->body, page, strlen(page)) == 0;
}

/* Describes a response that has no error_msg. */
static const char *describe_plain_response(const struct td_http_response *response)
{
	if (wants_tls(response))
		return "TiCDC expects TLS on this port";
	if (td_ticdc_response_is_unknown_route(response))
		return "the server has no such API (it is another program, or a version of TiCDC "
		       "without it)";
	return "TiCDC gave no reason";
}

/* The words in which a 401 gives a verdict on the user. The first match counts, because TiDB says
 * "Access denied" for a locked account, too. */
static const struct {
	const char *words;
	enum td_error_cause cause;
} login_verdicts[] = {
	/* The account is locked: after failed logins, or by an administrator. */
	{"Error 3955", TD_ERROR_CAUSE_ACCOUNT_LOCKED},
	{"Error 3118", TD_ERROR_CAUSE_ACCOUNT_LOCKED},
	/* The password has expired. */
	{"Error 1862", TD_ERROR_CAUSE_LOGIN_REFUSED},
	{"Error 1820", TD_ERROR_CAUSE_LOGIN_REFUSED},
	/* The password is wrong or missing: errors 1045 and 1698. */
	{"Access denied", TD_ERROR_CAUSE_LOGIN_REFUSED},
	/* The user is not in TiCDC's client-allowed-user. */
	{"The user is not allowed", TD_ERROR_CAUSE_LOGIN_REFUSED},
	{"Empty username", TD_ERROR_CAUSE_LOGIN_REFUSED},
};

/* Finds the cause of a 401. TiCDC has one code for a wrong password and for an unreachable TiDB, so
 * its message is read. */
static enum td_error_cause classify_login(const struct td_http_response *response,
					  const char *message)
{
	if (td_ticdc_response_has_error_code(response, 401, "CDC:ErrCredentialNotFound"))
		return TD_ERROR_CAUSE_NO_CREDENTIALS;
	for (size_t i = 0; i < sizeof(login_verdicts) / sizeof(login_verdicts[0]); i++)
		if (strcasestr(message, login_verdicts[i].words))
			return login_verdicts[i].cause;
	return TD_ERROR_CAUSE_LOGIN_UNCHECKED;
}

/* Finds the cause of an error response. TiCDC's errors about its coordinator have no code of their
 * own, or are etcd's, so their message is read. */
static enum td_error_cause classify(const struct td_http_response *response, const char *message)
{
	if (response->status < 400)
		return TD_ERROR_CAUSE_UNKNOWN;
	if (response->status == 401)
		return classify_login(response, message);
	if (wants_tls(response))
		return TD_ERROR_CAUSE_TLS_REQUIRED;
	if (td_ticdc_response_has_error_code(response, 503, "CDC:ErrVersionIncompatible"))
		return TD_ERROR_CAUSE_INCOMPATIBLE_VERSIONS;
	if (strstr(message, "election: no leader") || strstr(message, "CDC:ErrOwnerNotFound"))
		return TD_ERROR_CAUSE_NO_LEADER;
	if (strstr(message, "coordinator is not fully initialized") ||
	    strstr(message, "coordinator is not bootstrapped"))
		return TD_ERROR_CAUSE_COORDINATOR_STARTING;
	if (strstr(message, "Can't not find maintainer for changefeed"))
		return TD_ERROR_CAUSE_CHANGEFEED_NOT_RUNNING;
	return TD_ERROR_CAUSE_UNKNOWN;
}

/* Reads the error message from the body whatever the content type is: TiCDC sends some errors as
 * text/plain. After a panic in TiCDC there is no body. */
void td_ticdc_response_error(const struct td_http_response *response, struct td_error *err)
{
	struct td_error ignored;
	json_t *root = parse(response, 0, &ignored);
	/* The message already begins with the error's code, if it has a code. */
	const char *message = json_string_value(json_object_get(root, "error_msg"));
	enum td_error_code code = response->status >= 400 ? TD_ERR_HTTP : TD_ERR_PROTOCOL;

	if (!message)
		message = describe_plain_response(response);
	td_error_set(err, code, "%s", message);
	err->cause = classify(response, message);
	json_decref(root);
}

/* True if the Content-Type is this media type, with or without parameters. */
static bool has_media_type(const struct td_http_response *response, const char *media_type)
{
	size_t len = strlen(media_type);

	if (strncasecmp(response->content_type, media_type, len) != 0)
		return false;
	/* The media type must be followed by ';', a space or the end of the header. strchr() covers
	 * the last case, because it also matches the terminating NUL. */
	return strchr("; ", response->content_type[len]) != NULL;
}

bool td_ticdc_response_check(const struct td_http_response *response, int status,
			     const char *media_type, struct td_error *err)
{
	if (response->status != status) {
		td_ticdc_response_error(response, err);
		return false;
	}
	if (media_type && !has_media_type(response, media_type)) {
		td_error_set(err, TD_ERR_PROTOCOL, "the content type is not %s", media_type);
		return false;
	}
	return true;
}

json_t *td_ticdc_response_json(const struct td_http_response *response, int status, size_t flags,
			       struct td_error *err)
{
	if (!td_ticdc_response_check(response, status, "application/json", err))
		return NULL;
	return parse(response, flags, err);
}

bool td_ticdc_is_id(const char *text)
{
	return text[0] != '\0' && strlen(text) < TD_ID_MAX &&
	       text[strspn(text, SAFE_CHARACTERS)] == '\0';
}

bool td_ticdc_is_address(const char *text)
{
	const char *colon = strrchr(text, ':');
	int64_t port;

	if (!colon || colon == text || strlen(text) >= TD_ADDRESS_MAX)
		return false;
	if (text[strspn(text, SAFE_CHARACTERS ":[]")] != '\0')
		return false;
	return td_parse_int64(colon + 1, 1, 65535, &port);
}

static bool parse_liveness(const json_t *status, int64_t *ret)
{
	return td_json_get_int(status, "liveness", ret) && *ret >= 0 && *ret < TD_LIVENESS_COUNT;
}

bool td_ticdc_parse_status(const struct td_http_response *response, struct td_capture_status *ret,
			   bool *ret_is_classic, struct td_error *err)
{
	json_t *root = td_ticdc_response_json(response, 200, 0, err);
	const char *id = td_ticdc_text(root, "id");
	const char *version = td_ticdc_text(root, "version");
	bool is_classic = ret_is_classic && !json_object_get(root, "liveness");
	/* The ID is empty while a process is starting. */
	bool has_id = id && (id[0] == '\0' || td_ticdc_is_id(id));
	int64_t liveness = 0;
	bool has_liveness = is_classic || parse_liveness(root, &liveness);
	bool is_valid =
		has_id && has_liveness && td_json_get_bool(root, "is_owner", &ret->is_coordinator);

	if (is_valid) {
		(void)td_strlcpy_utf8(ret->id, sizeof(ret->id), id);
		ret->liveness = (int)liveness;
		/* An empty version would pass for that of a capture that has yet to respond. */
		if (!version || !version[0] || strlen(version) >= sizeof(ret->version))
			version = "unknown";
		(void)td_strlcpy_utf8(ret->version, sizeof(ret->version), version);
		if (ret_is_classic)
			*ret_is_classic = is_classic;
	} else if (root) {
		td_error_set(err, TD_ERR_PROTOCOL,
			     "the response is not a TiCDC status: id, is_owner or liveness is "
			     "missing or invalid");
	}
	json_decref(root);
	return is_valid;
}

bool td_ticdc_parse_remaining(const struct td_http_response *response, int64_t *ret,
			      struct td_error *err)
{
	json_t *root = td_ticdc_response_json(response, 202, 0, err);
	int64_t remaining;
	bool is_valid = td_json_get_int(root, "current_table_count", &remaining) && remaining >= 0;

	if (is_valid)
		*ret = remaining;
	else if (root)
		td_error_set(err, TD_ERR_PROTOCOL, "the response has no valid current_table_count");
	json_decref(root);
	return is_valid;
}
