/* Moves the tables off a capture one by one, just before its pod stops (a "hand-off"). This is the
 * fallback if TiCDC has no working drain API. Only coordinator/ includes this file. */
#ifndef TD_COORDINATOR_HAND_OFF_H
#define TD_COORDINATOR_HAND_OFF_H

#include "coordinator/core.h"

/* Moves the tables off the capture one by one, in at most two rounds. The second round moves the
 * tables that TiCDC's balancer has put back. More rounds would not help: it keeps putting them
 * back. */
void td_hand_off_move_tables(struct td_core *core);

/* True if the sidecar should stop moving tables: no table is left, or more moves would not help.
 * Also true if no preStop hook waits, because the moves help only just before the pod stops.
 *
 * If `resigns_first` is set, the hand-off lasts longer, so that the capture can resign as TiCDC's
 * coordinator. */
bool td_hand_off_is_over(struct td_core *core, bool resigns_first);

#endif
