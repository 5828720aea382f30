/* Writes the message of a drain that has no result yet, one function for each kind of state. */
#ifndef TD_MESSAGES_DRAIN_PROGRESS_H
#define TD_MESSAGES_DRAIN_PROGRESS_H

#include "core/wait_reason.h"
#include "messages/drain_types.h"

void td_drain_describe_wait_reason(const struct td_core *core, enum td_wait_reason wait_reason,
				   const char *pod, struct td_drain_status *ret);

void td_drain_describe_moving_ownership(const struct td_core *core, const char *pod,
					struct td_drain_status *ret);

void td_drain_describe_identifying(const struct td_core *core, const char *pod,
				   struct td_drain_status *ret);

void td_drain_describe_asking(const struct td_core *core, const char *pod,
			      struct td_drain_status *ret);
void td_drain_describe_moving(const struct td_core *core, const char *pod,
			      struct td_drain_status *ret);

/* Corrects or extends the message of a drain that has not begun, if its reads fail, or if a plain
 * stop is to follow. */
void td_drain_describe_way_ahead(const struct td_core *core, enum td_wait_reason wait_reason,
				 const char *pod, struct td_drain_status *ret);

#endif
