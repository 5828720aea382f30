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

#endif
