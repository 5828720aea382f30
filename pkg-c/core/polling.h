/* The history of each kind of request: the actions that schedule requests and change the state, and
 * the questions about responses and timeouts. */
#ifndef TD_CORE_POLLING_H
#define TD_CORE_POLLING_H

#include "core/core_state.h"

/* Changes the state, and records when. No other function writes core->state. */
void td_core_become(struct td_core *core, enum td_core_state state);

/* Has the state machine run again at at_ms, if that is in the future. */
void td_core_wake_at(struct td_core *core, int64_t at_ms);

/* Schedules the request if it was last sent at least every_ms ago. */
void td_poll_every(struct td_core *core, enum td_request_kind kind, int64_t every_ms);

/* Schedules the request, unless it was already sent after the sequence number `event`. The counter
 * core->events numbers all requests, responses and changes of state. */
void td_poll_once_after(struct td_core *core, enum td_request_kind kind, uint64_t event);

/* Schedules the request when the state begins, and then at intervals of every_ms. */
void td_poll_now_and_every(struct td_core *core, enum td_request_kind kind, int64_t every_ms);

/* True if span_ms have passed since from_ms, or if from_ms is 0 ("never"). This schedules no
 * wake-up. A drain that is under way needs none, but Idle, Drained and the terminal states do not
 * tick.
 *
 * Use td_observed_for() instead to test how long a condition in TiCDC has lasted. */
bool td_elapsed(const struct td_core *core, int64_t from_ms, int64_t span_ms);

/* True if a condition that has been true since since_ms had lasted span_ms at until_ms. False if
 * since_ms is 0, so that the condition is false. */
bool td_has_lasted(int64_t since_ms, int64_t until_ms, int64_t span_ms);

/* True if a request of this kind was sent in the current state and has recently succeeded. */
bool td_core_is_fresh(const struct td_core *core, enum td_request_kind kind);

/* True if polls of this `kind` have confirmed a condition for span_ms, such as "TiCDC has reported
 * no remaining work for 30 s".
 *
 * The span starts at since_ms or at the last change of core->state, whichever is later. It ends at
 * the last successful poll, which must be recent. False if since_ms is 0. */
bool td_observed_for(const struct td_core *core, enum td_request_kind kind, int64_t since_ms,
		     int64_t span_ms);

/* Like td_observed_for(), for the absence of an event that was last seen at seen_ms, or never. */
bool td_unseen_for(const struct td_core *core, enum td_request_kind kind, int64_t seen_ms,
		   int64_t span_ms);

/* True if any request of this kind has succeeded in this drain. */
bool td_core_has_succeeded(const struct td_core *core, enum td_request_kind kind);

/* True if the last request of this kind was sent to another capture. */
bool td_core_went_via_peer(const struct td_core *core, enum td_request_kind kind);

/* True if a request of this kind has been in flight for OPTIONAL_RESPONSE_MS. */
bool td_core_is_hanging(const struct td_core *core, enum td_request_kind kind);

/* True if the last request of this kind has failed. */
bool td_core_is_failing(const struct td_core *core, enum td_request_kind kind);

/* True if requests of this kind have failed for span_ms, without a success in between, and
 * without a gap of TD_STALE_MS. So it is never true of requests that fail only after a long
 * timeout, as a read of the metrics can. */
bool td_core_failing_for(const struct td_core *core, enum td_request_kind kind, int64_t span_ms);

#endif
