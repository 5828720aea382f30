/* Adjusts a copy of the core for a report, which can know more than the present process. Such a
 * copy answers questions, but must never get an input. */
#ifndef TD_CORE_DISPLAY_H
#define TD_CORE_DISPLAY_H

#include "core/core_state.h"

/* Raises the work against which progress is shown to at least these totals. */
void td_core_show_totals(struct td_core *copy, const struct td_work_counts *totals);

void td_core_show_no_progress(struct td_core *copy);
void td_core_show_no_work(struct td_core *copy);
void td_core_show_capture(struct td_core *copy, const char capture[TD_ID_MAX]);

#endif
