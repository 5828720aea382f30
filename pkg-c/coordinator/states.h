/* What the core does in each state. For coordinator/ alone. */
#ifndef TD_COORDINATOR_STATES_H
#define TD_COORDINATOR_STATES_H

#include "coordinator/core.h"

/* Says what is to be asked now, and when it is time goes on to another state. To be called again
 * when the state has changed. */
void td_core_run_state(struct td_core *core);

/* My capture was drained, and its pod stays, or leaves and still waits for a sidecar that is down.
 * Other pods leave: they come first, since TiCDC has one drain slot. So it is not reminded of mine.
 */
bool td_core_yields_slot(const struct td_core *core);

#endif
