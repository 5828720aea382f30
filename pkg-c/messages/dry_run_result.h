/* Writes the message of a dry run that has ended. */
#ifndef TD_MESSAGES_DRY_RUN_RESULT_H
#define TD_MESSAGES_DRY_RUN_RESULT_H

#include "messages/drain_types.h"

struct td_core;

/* Writes what a drain of the pod would move, and what would block it. */
void td_drain_describe_dry_run(const struct td_core *core, const char *pod,
			       struct td_drain_status *ret);

/* Writes the status of a dry run that got no result. Its phase is Failed. (The phase Undrained is
 * only for a real drain.) */
void td_drain_describe_failed_dry_run(const struct td_core *core, const char *pod, int64_t now_ms,
				      struct td_drain_status *ret);

#endif
