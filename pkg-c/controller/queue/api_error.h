/* Says what an error of the API server means. This module does no I/O. */
#ifndef TD_CONTROLLER_API_ERROR_H
#define TD_CONTROLLER_API_ERROR_H

#include "base/error.h"

/* True if the error may go away on a retry: a timeout, an overload, a conflict, or a failure of the
 * API server or of a webhook. */
bool td_error_is_transient(const struct td_error *err);

/* True if the error is neither transient nor a missing permission: a retry gets it again. */
bool td_error_is_rejection(const struct td_error *err);

/* True if the API server does not accept the client's token, or the client lacks a permission. */
bool td_error_is_denial(const struct td_error *err);

bool td_error_is_budget_refusal(const struct td_error *err);
bool td_error_has_several_budgets(const struct td_error *err);
/* True for a budget's refusal, and also if Kubernetes has not evaluated the budget yet. */
bool td_error_is_from_budget(const struct td_error *err);
bool td_error_is_webhook_failure(const struct td_error *err);

#endif
