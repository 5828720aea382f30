/* Decides whether Drained is still true when a report is closed. */
#include "messages/proof_age.h"

#include "base/text.h"

bool td_proof_is_too_old(int64_t seen_wall_ms, int64_t stopped_wall_ms)
{
	return seen_wall_ms && stopped_wall_ms - seen_wall_ms > TD_PROOF_AGE_MAX_MS;
}

void td_proof_describe_too_old(const char *pod, struct td_drain_status *status)
{
	if (status->phase != TD_PHASE_UNDRAINED)
		*status = (struct td_drain_status){
			.phase = TD_PHASE_UNDRAINED, .reason = "SidecarLost", .is_fault = true};
	status->obstacle = TD_OBSTACLE_NONE;
	td_snprintf_utf8(status->message, sizeof(status->message),
			 "%.150s is possibly undrained: it was drained earlier, but no check shows "
			 "that it stayed empty until it stopped. Check the changefeeds' lag",
			 pod);
}
