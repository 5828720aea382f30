/* What every state is made of: questions with their rhythm, spans of time, and the one writer of
 * the state. For coordinator/ alone. */
#ifndef TD_COORDINATOR_POLLING_H
#define TD_COORDINATOR_POLLING_H

#include "coordinator/core.h"

/* An answer says nothing about a time that is so far from it. */
#define TD_STALE_MS 15000

/* How often a question is asked. */
#define POLL_FAST_MS 250   /* its next answer may open the gate, or get TiCDC's drain slot */
#define POLL_MEDIUM_MS 500 /* a state that should last only seconds waits for it */
#define POLL_SLOW_MS 1000  /* its answer is progress */

/* The only writer of core->state. */
void td_core_become(struct td_core *core, enum td_core_state state);

/* Wants this asked again when the last time was every_ms ago or more. */
void td_poll_every(struct td_core *core, enum td_request_kind kind, int64_t every_ms);

/* Wants this asked now, unless it was asked after that event. */
void td_poll_once_after(struct td_core *core, enum td_request_kind kind, uint64_t event);

/* Both: at once when the state begins, and then in its rhythm. */
void td_poll_now_and_every(struct td_core *core, enum td_request_kind kind, int64_t every_ms);

/* span_ms have passed since from_ms. If not, the core will look again when they have. INT64_MIN: it
 * never was, so any span has passed. For rhythms and deadlines; what has lasted is told by the next
 * two. */
bool td_elapsed(struct td_core *core, int64_t from_ms, int64_t span_ms);

/* A whole answer came to a question that was asked since the state began, and not long ago. */
bool td_core_is_fresh(const struct td_core *core, enum td_request_kind kind);

/* What answers of this kind have said since since_ms was still so when one was asked for span_ms
 * later; both since the state began, and that one is no old news. */
bool td_observed_for(const struct td_core *core, enum td_request_kind kind, int64_t since_ms,
		     int64_t span_ms);

#endif
