/* Writes the message of a drain that has its result. */
#ifndef TD_MESSAGES_DRAIN_RESULT_H
#define TD_MESSAGES_DRAIN_RESULT_H

#include "messages/drain_types.h"

struct td_core;

/* Writes the message for a drain that has ended without a proof, by its cause in core->ending. */
void td_drain_describe_ending(const struct td_core *core, const char *pod,
			      const char *const *changefeeds, int64_t now_ms,
			      struct td_drain_status *ret);

void td_drain_describe_drained(const struct td_core *core, const char *pod,
			       struct td_drain_status *ret);

/* Writes that the drain has timed out, and how much work is left. It names no cause. */
void td_drain_describe_timeout(const struct td_core *core, const char *pod, long long seconds,
			       struct td_drain_status *ret);

/* Writes the message for a pod that has handed its tables off. */
void td_drain_describe_handed_off(const struct td_core *core, const char *pod,
				  struct td_drain_status *ret);

#endif
