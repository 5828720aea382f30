/* Implements fault.h. */
#include "daemon/fault.h"

void td_fault_note_failure(struct td_fault *fault, unsigned check, enum td_failure failure,
			   int64_t started_ms, int64_t now_ms)
{
	/* The refusals of an API server that starts have not lasted as long as its outage. */
	bool follows_outage = fault->failure == TD_FAILURE_OUTAGE && failure != TD_FAILURE_OUTAGE;
	bool is_same_check = fault->check == check;

	if (failure == TD_FAILURE_OF_TICDC) {
		td_fault_note_success(fault, check);
		return;
	}
	if (!fault->since_ms || !is_same_check || follows_outage)
		*fault = (struct td_fault){.check = check, .since_ms = now_ms};
	fault->failure = failure;
	if (now_ms - fault->since_ms >= TD_FAULT_MS)
		fault->is_confirmed = true;
	/* Only a new pod has a reason to wait: the kubelet may yet mount its Secret. */
	if (failure == TD_FAILURE_WRONG_VALUES &&
	    (!started_ms || now_ms - started_ms >= TD_FAULT_MS))
		fault->is_confirmed = true;
}

void td_fault_note_success(struct td_fault *fault, unsigned check)
{
	if (check >= fault->check)
		*fault = (struct td_fault){0};
}

bool td_fault_limits_stop(const struct td_fault *fault)
{
	return fault->is_confirmed && fault->failure != TD_FAILURE_OUTAGE;
}
