/* Implements failures.h. Only the times of responses count, so a long backoff adds nothing. */
#include "kube/failures.h"

void td_failures_note(struct td_failures *failures, const struct td_error *err, int64_t now_ms)
{
	int64_t step_ms = failures->last.code == TD_OK ? 0 : now_ms - failures->last_ms;
	bool is_same_status = err->http_status == failures->last.http_status;

	if (err->code == TD_OK) {
		*failures = (struct td_failures){0};
		return;
	}
	failures->lasted_ms += step_ms;
	failures->same_status_ms = is_same_status ? failures->same_status_ms + step_ms : 0;
	failures->last = *err;
	failures->last_ms = now_ms;
}
