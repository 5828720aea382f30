/* Asks TiCDC's coordinator to resign, unless that would do harm now. */
#ifndef TD_CORE_RESIGNATION_H
#define TD_CORE_RESIGNATION_H

#include "core/core_state.h"

/* Schedules the request, with a backoff that begins at pause_ms. Without the backoff, two captures
 * that are both to be drained could pass the coordinator role back and forth forever. */
void td_resignation_request(struct td_core *core, int64_t pause_ms);

/* Records that a resignation is being requested. */
void td_resignation_record_request(struct td_core *core);

/* Forgets that the last coordinator's resignation was left to another daemon. */
void td_resignation_observe_election(struct td_core *core);

/* In any state: schedules the list of checkpoints that a look at the sinks waits for. */
void td_resignation_request_list(struct td_core *core);

/* Looks at the sinks while TiCDC's family is still being detected, so that a classic owner's
 * resignation need not wait for that. */
void td_resignation_prepare(struct td_core *core);

/* Returns the interval of a read that awaits the election: a short one just after this drain has
 * requested a resignation, and otherwise usual_ms. */
int64_t td_resignation_poll_ms(const struct td_core *core, int64_t usual_ms);

/* True if a resignation that this drain has requested may still be under way. */
bool td_core_is_resigning(const struct td_core *core);

/* True if the local capture still calls itself the coordinator, although TiCDC has responded for
 * span_ms that it has none. That is how an owner looks whose resignation hangs. */
bool td_core_stays_in_office(const struct td_core *core, int64_t span_ms);

#endif
