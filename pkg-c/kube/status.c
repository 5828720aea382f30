/* Errors out of Status objects (metav1.Status): code, reason, message, details.retryAfterSeconds.
 * Something between us and the API server (a proxy, a load balancer) may answer with anything; then
 * the HTTP status alone is told, never the body. */
#include "kube/status.h"

#include "base/json.h"

#include <string.h>

#define RETRY_AFTER_MAX_S (24 * 3600)

json_t *td_kube_parse(const char *text, size_t len, struct td_error *err)
{
	/* Annotations may hold a NUL; without the flag one such pod would end the whole watch. */
	return td_json_parse(text, len, JSON_ALLOW_NUL, err);
}

enum td_error_code td_kube_error_from_status(struct td_error *err, int http_status,
					     const json_t *status)
{
	const char *reason = td_json_get_string_or(status, "reason", ""),
		   *message = td_json_get_string(status, "message");
	const char *cause = td_json_get_string(
		json_array_get(td_json_get_path(status, "details.causes"), 0), "message");
	int64_t seconds;

	if (!message || !*message)
		message = "no message";
	if (!cause ||
	    strstr(message,
		   cause)) /* only there stands which PodDisruptionBudget refuses an eviction */
		cause = "";
	if (td_json_string_equals(status, "kind", "Status"))
		(void)td_error_set(err, TD_ERR_HTTP, "%d%s%s: %s%s%s", http_status,
				   *reason ? " " : "", reason, message, *cause ? " " : "", cause);
	else /* A 404 of this kind is about the path: seen where a CustomResourceDefinition was
		missing. */
		(void)td_error_set(
			err, TD_ERR_HTTP, "%d without a Status%s", http_status,
			http_status == 404
				? ": no such resource; is its CustomResourceDefinition installed?"
				: "");
	err->http_status = http_status;
	if (td_json_get_int(status, "details.retryAfterSeconds", &seconds) && seconds > 0)
		err->retry_after_ms =
			(seconds < RETRY_AFTER_MAX_S ? seconds : RETRY_AFTER_MAX_S) * 1000;
	return TD_ERR_HTTP;
}

enum td_error_code td_kube_error_from_event(struct td_error *err, const json_t *status)
{
	int64_t code;

	if (!td_json_get_int(status, "code", &code) || code < 400 || code > 599)
		code = 500;
	if (td_json_string_equals(status, "reason", "Expired") ||
	    td_json_string_equals(status, "reason", "Gone"))
		code = 410;
	return td_kube_error_from_status(err, (int)code, status);
}
