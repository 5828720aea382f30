/* Records in the finished reports that their jumps have ended. Until then, a report forbids the
 * changefeed's pause whenever a capture's metrics fail (health/jump_reports.h). Every sidecar and
 * the controller run a watch. It sends no request while no finished report has an open jump. */
#ifndef TD_AUTOPAUSE_JUMP_WATCH_H
#define TD_AUTOPAUSE_JUMP_WATCH_H

#include "api/context.h"

struct td_jump_watch;

/* A watch lives as long as its daemon. */
struct td_jump_watch *td_jump_watch_new(const struct td_context *context);

/* Call this function when a DrainRequest has changed. */
void td_jump_watch_enqueue(struct td_jump_watch *watch);

#endif
