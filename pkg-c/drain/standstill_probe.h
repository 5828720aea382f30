/* Finds out what keeps work on a capture that is being drained. For that it lists the changefeeds'
 * checkpoints during a standstill, and while a terminating pod's drain lasts longer than usual. A
 * short drain costs no request. */
#ifndef TD_DRAIN_STANDSTILL_PROBE_H
#define TD_DRAIN_STANDSTILL_PROBE_H

#include "drain/checkpoint_poll.h"
#include "messages/standstill.h"
#include "ticdc/stall_watch.h"

/* To initialize the struct, set `poll`, and zero the rest. */
struct td_standstill_probe {
	struct td_checkpoint_poll *poll;
	struct td_standstill result;

	struct td_stall_watch watch;
};

void td_standstill_probe_done(struct td_standstill_probe *probe);

/* Updates probe->result from `load`, a read of the capture's metrics. Call it before the core
 * receives that read, so that the core gets the counts together with the verdict on them. */
void td_standstill_probe_observe(struct td_standstill_probe *probe, const struct td_core *core,
				 const struct td_capture_load *load);

#endif
