/* Explains why the pods cannot be listed, from the informer's last error. */
#include "daemon/pod_list.h"

#include "base/text.h"
#include "kube/status.h"
#include "messages/message.h"

bool td_pod_list_is_missing(const struct td_informer *pods, const char *token_advice,
			    char into[TD_TEXT_MAX])
{
	const struct td_failures failures = td_informer_failures(pods);
	const struct td_error *err = &failures.last;

	if (td_informer_staleness_ms(pods) >= 0)
		return false;
	/* A 401 means that the token in the sidecar's Secret is not valid. The API server's signing
	 * keys may have been replaced, or the Secret may belong to another Helm release. */
	if (err->http_status == 401)
		td_snprintf_utf8(into, TD_TEXT_MAX,
				 "pods cannot be listed by ticdc-drain: the Kubernetes API does "
				 "not accept this container's token. %s. The error: %s",
				 token_advice, err->text);
	else if (td_kube_lacks_permission(err))
		td_snprintf_utf8(
			into, TD_TEXT_MAX,
			"pods cannot be listed. Check the Helm release's Role and RoleBinding. "
			"The error: %s",
			err->text);
	else if (err->http_status)
		td_snprintf_utf8(
			into, TD_TEXT_MAX,
			"pods cannot be listed: the Kubernetes API responds with an error. The "
			"request is retried. If this lasts, check the API server. The error: %s",
			err->text);
	else
		td_snprintf_utf8(into, TD_TEXT_MAX,
				 "pods cannot be listed: the Kubernetes API does not respond. "
				 "Check that no NetworkPolicy blocks this pod from the API server");
	td_message_sanitize(into);
	return true;
}
