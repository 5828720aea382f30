/* Finds out what keeps work on a capture that is being drained. While work leaves, as in every
 * ordinary drain, the probe sends no request. After 10 s without that, it lists the changefeeds'
 * checkpoints every 10 s. The result goes only into the report, never into a decision. */
#ifndef TD_DRAIN_STANDSTILL_PROBE_H
#define TD_DRAIN_STANDSTILL_PROBE_H

#include "api/context.h"
#include "messages/standstill.h"

/* To initialize the struct, set `context`, and zero the rest. */
struct td_standstill_probe {
	const struct td_context *context;
	struct td_standstill result;

	struct td_checkpoints checkpoints;
	struct td_ticdc_call *call;
	/* When the list was last requested, or 0 for never. */
	int64_t sent_ms;
	int64_t sent_wall_ms;
};

void td_standstill_probe_done(struct td_standstill_probe *probe);

/* Updates probe->result. Call it after the core has received `load`, a read of the capture's
 * metrics. */
void td_standstill_probe_observe(struct td_standstill_probe *probe, const struct td_core *core,
				 const struct td_capture_load *load);

#endif
