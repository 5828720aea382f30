/* The steps of the automatic pause in one drain (steps.h): which changefeeds are paused, and for
 * how long the drain, an election and the stop wait for that. autopause/drain_pauses.h hands the
 * chosen changefeeds to the pauser, and reports the pauses of all pods in desired.pauses. */
#ifndef TD_CORE_PAUSES_H
#define TD_CORE_PAUSES_H

#include "core/core_state.h"

/* Follows the pauses, and sets is_due_for_pause in the records of the next batch. */
void td_pauses_run(struct td_core *core);

/* True while a request's drain waits until the paused changefeeds are resumed. */
bool td_pauses_await_resumes(const struct td_core *core);

/* True until each changefeed has passed the test of sinks.h, or is chosen for a pause. */
bool td_pauses_await_choice(const struct td_core *core);

/* True until the chosen changefeeds are listed as stopped. */
bool td_pauses_await_stops(const struct td_core *core);

/* True while an election could lose the checkpoint of a changefeed that closes. */
bool td_pauses_await_closing(const struct td_core *core);

/* True from the choice of a batch until the pauser has ended it. */
bool td_pauses_have_batch(const struct td_core *core);

/* Returns the time after which no pause of the batch that is due may be requested. */
int64_t td_pauses_batch_end_ms(const struct td_core *core);

/* True if an election that this sidecar has caused may not be over yet. */
bool td_pauses_may_follow_own_election(const struct td_core *core);

/* True if the pause needs the metrics of all captures, to find jumps or to see pauses finished. */
bool td_pauses_need_inventory(const struct td_core *core);

/* True if a pause may yet come before the drain, and protect a changefeed that lags. */
bool td_pauses_may_precede_drain(const struct td_core *core);

#endif
