/* Moves the tables off a capture that TiCDC cannot drain, just before its pod stops (a "hand-off").
 * Only coordinator/ includes this file. */
#ifndef TD_COORDINATOR_HAND_OFF_H
#define TD_COORDINATOR_HAND_OFF_H

#include "coordinator/core.h"

/* Moves the tables off a capture that TiCDC cannot drain, in at most HAND_OFF_ROUNDS rounds. The
 * first round moves every table, and the second moves those that TiCDC's balancer has moved back.
 * The balancer never stops doing that, so more rounds would only interrupt the tables again. */
void td_hand_off_move_tables(struct td_core *core);

/* True if the sidecar should stop moving tables: no preStop hook is waiting, the capture has no
 * tables left, TiCDC moves them back after the last round, or the time is up. Pass true for
 * resigns_first while the capture has yet to resign as TiCDC's coordinator. */
bool td_hand_off_is_over(struct td_core *core, bool resigns_first);

#endif
