/* Counts the unfinished moves of a large wave, from the metrics of the other captures. TiCDC's
 * count of a drain cannot replace that: it is the larger of those moves and the tables that remain.
 */
#ifndef TD_DRAIN_WAVE_PROBE_H
#define TD_DRAIN_WAVE_PROBE_H

#include "api/context.h"
#include "moves/wave_plan.h"
#include "ticdc/captures.h"

/* The caller sets `context` and `plan`, and leaves the rest zeroed. */
struct td_wave_probe {
	const struct td_context *context;
	struct td_wave_plan *plan;
	/* The count in progress, or NULL, and when the last count began. */
	struct td_captures_probe *reads;
	int64_t begun_ms;
};

/* Begins a count, if the plan needs one and the last is old enough. `capture` is the ID of the
 * drained capture, and must outlive the probe. */
void td_wave_probe_run(struct td_wave_probe *probe, const struct td_ticdc_endpoint *through,
		       const char *capture);

void td_wave_probe_cancel(struct td_wave_probe *probe);

#endif
