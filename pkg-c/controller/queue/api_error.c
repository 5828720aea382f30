#include "controller/queue/api_error.h"

#include "kube/status.h"

#include <string.h>

/* True if the error's message contains the text. Some errors of the API server have the same HTTP
 * status, and differ only in their messages. */
static bool mentions(const struct td_error *err, const char *text)
{
	return strstr(err->text, text) != NULL;
}

bool td_error_is_from_budget(const struct td_error *err)
{
	return err->http_status == 429 && mentions(err, "disruption budget");
}

bool td_error_is_budget_refusal(const struct td_error *err)
{
	return td_error_is_from_budget(err) && !mentions(err, "still being processed");
}

bool td_error_has_several_budgets(const struct td_error *err)
{
	return mentions(err, "more than one PodDisruptionBudget");
}

bool td_error_is_transient(const struct td_error *err)
{
	int status = err->http_status;

	if (err->code != TD_ERR_HTTP)
		return err->code != TD_OK;
	if (td_error_is_budget_refusal(err) || td_error_has_several_budgets(err))
		return false;
	return status >= 500 || status == 408 || status == 409 || status == 429;
}

bool td_error_is_rejection(const struct td_error *err)
{
	return !td_error_is_transient(err) && !td_kube_lacks_permission(err);
}

bool td_error_is_denial(const struct td_error *err)
{
	return td_kube_lacks_permission(err) || err->http_status == 401;
}

bool td_error_is_webhook_failure(const struct td_error *err)
{
	return mentions(err, "failed calling webhook");
}
