/* Decides when a capture is proven empty. Only coordinator/ includes this file.
 *
 * A proof has two parts, in this order: a fresh read of the process finds no work, and then TiCDC
 * responds to a new drain request that no work remains. Neither suffices alone. TiCDC does not
 * count some work (docs/ticdc.md), and an empty process can get new work until TiCDC treats it as
 * drained. */
#ifndef TD_COORDINATOR_PROOF_H
#define TD_COORDINATOR_PROOF_H

#include "coordinator/core.h"

/* Stores the work counts from a new read of the capture's metrics. */
void td_proof_add_sample(struct td_core *core, const struct td_work_counts *counts);

/* Forgets that earlier reads of the metrics have shown the capture empty. */
void td_proof_reset(struct td_core *core);

/* True if the capture's metrics have shown no work for 15 s. The capture then counts as empty even
 * if TiCDC still reports remaining work: TiCDC can keep counting a failed changefeed that waits for
 * a retry and runs on no capture. */
bool td_proof_by_duration(const struct td_core *core);

/* True if the capture is proven empty, and then sets core->proof_ms. Otherwise schedules the
 * requests that the proof still needs. */
bool td_proof_is_complete(struct td_core *core);

#endif
