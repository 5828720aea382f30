/* Measures how fast tables leave the capture, and decides whether the drain gets batches. A long
 * drain gets them while its moves are quick, and from its start if the tables that left first were.
 * Slow moves wait for TiKV's scans, and more of them can raise the lag, so those get batches only
 * to meet the deadline. */
#ifndef TD_CORE_PACE_H
#define TD_CORE_PACE_H

#include "core/core_state.h"

/* Adds the read of the metrics in core->counts. work_before is the total of the read before it.
 * own_moves is that of struct td_response. */
void td_pace_observe(struct td_core *core, uint32_t work_before, uint32_t own_moves);

/* True while batches should speed up TiCDC's drain. */
bool td_pace_wants_batches(const struct td_core *core);

/* Returns for how long the capture's metrics have shown no work leaving, although TiCDC drains the
 * capture. */
int64_t td_core_no_progress_ms(const struct td_core *core);

/* Returns when the drain will end at its present pace, or 0 if the pace is not known. */
int64_t td_core_expected_end_ms(const struct td_core *core);

/* True if TiCDC's own pace was found clearly too slow for the drain's deadline. */
bool td_core_is_too_slow(const struct td_core *core);

#endif
