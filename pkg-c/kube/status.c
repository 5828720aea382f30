/* Builds error messages from metav1.Status objects. A proxy or a load balancer may respond with any
 * other body. In that case the error has only the HTTP status, and never that body. */
#include "kube/status.h"

#include "base/json.h"

#include <string.h>

#define RETRY_AFTER_MAX_S (24 * 3600)

json_t *td_kube_parse(const char *text, size_t len, struct td_error *err)
{
	/* An annotation may contain a NUL. Without this flag, such a pod would break the watch. */
	return td_json_parse(text, len, JSON_ALLOW_NUL, err);
}

static void describe_status(struct td_error *err, int http_status, const json_t *status)
{
	const char *reason = td_json_get_string_or(status, "reason", "");
	const char *message = td_json_get_string_or(status, "message", "");
	/* When an eviction is refused, only details.causes names the PodDisruptionBudget. */
	const json_t *causes = td_json_get_path(status, "details.causes");
	const char *cause = td_json_get_string_or(json_array_get(causes, 0), "message", "");

	if (!message[0])
		message = "no message";
	if (strstr(message, cause))
		cause = "";
	(void)td_error_set(err, TD_ERR_HTTP, "%d%s%s: %s%s%s", http_status, reason[0] ? " " : "",
			   reason, message, cause[0] ? " " : "", cause);
}

static void describe_other_body(struct td_error *err, int http_status)
{
	const char *hint = "";

	/* For a missing object the API server's 404 has a Status as its body. A 404 without a
	 * Status means that the resource type itself is unknown. */
	if (http_status == 404)
		hint = ": no such resource; is its CustomResourceDefinition installed?";
	(void)td_error_set(err, TD_ERR_HTTP, "HTTP %d without a Kubernetes error message%s",
			   http_status, hint);
}

enum td_error_code td_kube_error_from_status(struct td_error *err, int http_status,
					     const json_t *status)
{
	int64_t seconds;

	if (td_json_string_equals(status, "kind", "Status"))
		describe_status(err, http_status, status);
	else
		describe_other_body(err, http_status);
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

/* The API server words the refusals of all its authorizers alike: User "u" cannot get resource
 * "pods". Only that text sets them apart from its other responses with this status. */
bool td_kube_lacks_permission(const struct td_error *err)
{
	return err->http_status == 403 && strstr(err->text, " cannot ") &&
	       strstr(err->text, " resource \"");
}
