/* Ends the pauses that the reports record. Every sidecar and the controller run a resumer, whatever
 * their settings are. It sends no request while no pause is open. */
#ifndef TD_AUTOPAUSE_RESUMER_H
#define TD_AUTOPAUSE_RESUMER_H

#include "api/context.h"

struct td_resumer;

/* A resumer lives as long as its daemon. */
struct td_resumer *td_resumer_new(const struct td_context *context);

/* Call this function when a pod or a DrainRequest has changed. */
void td_resumer_enqueue(struct td_resumer *resumer);

/* While this is set, the resumes are due as soon as no terminating pod's TiCDC runs. */
void td_resumer_set_last(struct td_resumer *resumer, bool is_last);

/* True from the decision on a request for TiCDC until its result is saved. */
bool td_resumer_has_claim(const struct td_resumer *resumer);

/* Returns when the resumer last loaded a report and read its changefeeds from TiCDC, or 0. */
int64_t td_resumer_last_read_ms(const struct td_resumer *resumer);

#endif
