/* Implements display.h. */
#include "core/display.h"

#include <string.h>

void td_core_show_totals(struct td_core *copy, const struct td_work_counts *totals)
{
	td_work_counts_raise(&copy->initial, totals);
}

void td_core_show_no_progress(struct td_core *copy)
{
	copy->initial_known = false;
}

void td_core_show_no_work(struct td_core *copy)
{
	copy->counts = (struct td_work_counts){0};
}

void td_core_show_capture(struct td_core *copy, const char capture[TD_ID_MAX])
{
	memcpy(copy->status.id, capture, sizeof(copy->status.id));
}
