/* Before v8.5.8, TiCDC's new architecture can admit a requested move beside an operation of its own
 * for the same table, which then has two writers (TiCDC's #6069). Waves, batches and the hand-off
 * only save time. So they need the fix in every capture, or a user who has asked for them.
 *
 * No drain is safe in those versions either. A safe drain needs the sidecar's moves, and a closing
 * maintainer of v8.5.7 skips CREATE TABLEs, as does that of each version after v8.5.8. So all of
 * them count as undrainable, unless the user has asked for any of those moves. */
#ifndef TD_CORE_MOVE_RACE_H
#define TD_CORE_MOVE_RACE_H

#include "core/core_state.h"

/* True if the sidecar may make such moves now. */
bool td_move_race_allows(const struct td_core *core, enum td_move_kind kind);

/* Call this while such moves would help. It reads the versions if the moves depend on them, and
 * records in core->withheld_moves whether they forbid the moves. */
void td_move_race_watch(struct td_core *core, enum td_move_kind kind);

/* True if a capture's version keeps TiCDC's own drain from beginning. */
bool td_move_race_forbids_drain(const struct td_core *core);

#endif
