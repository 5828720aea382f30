/* Before v8.5.8, TiCDC's new architecture can admit a requested move beside an operation of its own
 * for the same table, which then has two writers (TiCDC's #6069). Waves, batches and the hand-off
 * only save time. So they need the fix in every capture.
 *
 * TiCDC's own drain is requested only while each capture has a version that ticdc/versions.c allows
 * it for. Any other cluster counts as undrainable. No setting changes either rule. */
#ifndef TD_CORE_MOVE_RACE_H
#define TD_CORE_MOVE_RACE_H

#include "core/core_state.h"

/* True if the sidecar may make such moves now. */
bool td_move_race_allows(const struct td_core *core);

/* Call this while such moves would help. It reads the versions if the moves depend on them. */
void td_move_race_watch(struct td_core *core);

/* Copies what the versions allow into a new list that lacks a coordinator. Such a list is empty. */
void td_move_race_carry_over(const struct td_core *core, struct td_peers *peers);

/* True if a capture's version forbids any request for TiCDC's own drain. That also goes for a drain
 * that has begun: a new coordinator would begin it again. */
bool td_move_race_forbids_drain(const struct td_core *core);

/* True if the versions give this cluster a hand-off in place of a drain. */
bool td_core_gets_hand_off(const struct td_core *core);

#endif
