/* Decides when the sidecar itself moves tables. */
#ifndef TD_CORE_SINGLE_MOVES_H
#define TD_CORE_SINGLE_MOVES_H

#include "core/core_state.h"

/* True if TiCDC's count of the remaining work leaves out tables of the capture. */
bool td_single_moves_is_count_too_low(const struct td_core *core);

/* Schedules the passes of single moves in the state Moving. hand_off.c and
 * tables_first.c schedule their own. */
void td_single_moves_schedule(struct td_core *core);

/* Returns the single moves that the drain wants now, as a set of enum td_move_kind. The caller
 * stops a pass whose moves are no longer wanted. */
unsigned td_core_wanted_moves(const struct td_core *core);

/* True if TiCDC has accepted moves of the last pass. */
bool td_core_has_accepted_pass(const struct td_core *core);

#endif
