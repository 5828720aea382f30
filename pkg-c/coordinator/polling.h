/* The building blocks of the states: poll schedules, time checks, and the only writer of the state.
 * Only coordinator/ includes this file. */
#ifndef TD_COORDINATOR_POLLING_H
#define TD_COORDINATOR_POLLING_H

#include "coordinator/core.h"

/* A response that is at least this old is stale, and no longer counts as evidence. */
#define TD_STALE_MS 15000

/* The poll interval when the next response may release the preStop hook, or when TiCDC may be about
 * to accept this drain after another. */
#define POLL_FAST_MS 250
/* The poll interval when a short-lived state waits for the response. */
#define POLL_MEDIUM_MS 500
/* The poll interval for following progress. */
#define POLL_SLOW_MS 1000

/* Enters a state. This is the only writer of core->state. */
void td_core_become(struct td_core *core, enum td_core_state state);

/* Schedules the request if it was last sent at least every_ms ago. */
void td_poll_every(struct td_core *core, enum td_request_kind kind, int64_t every_ms);

/* Schedules the request, unless it was sent since core->events had the value `event`. */
void td_poll_once_after(struct td_core *core, enum td_request_kind kind, uint64_t event);

/* Schedules the request when the state begins, and then at intervals of every_ms. */
void td_poll_now_and_every(struct td_core *core, enum td_request_kind kind, int64_t every_ms);

/* True if span_ms have passed since from_ms, or if from_ms is INT64_MIN. Otherwise sets the wake-up
 * time. Use this for intervals and deadlines. To test how long a condition has held, use
 * td_observed_for(). */
bool td_elapsed(struct td_core *core, int64_t from_ms, int64_t span_ms);

/* True if a request of this kind was sent in the current state and has recently succeeded. */
bool td_core_is_fresh(const struct td_core *core, enum td_request_kind kind);

/* True if responses show that a condition has held for span_ms: it began at since_ms, and a request
 * sent span_ms later still saw it. Only time in the current state counts, and the response must be
 * recent. */
bool td_observed_for(const struct td_core *core, enum td_request_kind kind, int64_t since_ms,
		     int64_t span_ms);

#endif
