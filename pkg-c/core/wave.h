/* A "wave" moves all tables of a changefeed with a redo log at once, early in a native drain.
 * moves/wave_plan.h chooses the changefeeds and ends their waves. TiCDC's drain moves what is left.
 *
 * A moved table restarts from a checkpoint that earlier moves have delayed. So moves in batches
 * send more rows twice, and delay a redo log for the whole drain. */
#ifndef TD_CORE_WAVE_H
#define TD_CORE_WAVE_H

#include "core/core_state.h"

/* Records whether a response shows tables for a wave. */
void td_wave_observe(struct td_core *core, const struct td_response *response);

/* Records that an earlier sidecar may have made the wave of this process. */
void td_wave_forgo(struct td_core *core);

/* True if the process has its wave now, or has had it. */
bool td_wave_has_begun(const struct td_core *core);

/* True if the wave may begin now, or goes on. */
bool td_wave_is_due(const struct td_core *core);

/* True if the wave is due, and TiCDC's versions allow it. */
bool td_wave_is_wanted(const struct td_core *core);

/* Schedules the wave's next pass. The first call begins the wave. */
void td_wave_schedule(struct td_core *core);

#endif
