/* Decides when a capture is proven empty. Only coordinator/ includes this file.
 *
 * A proof is a fresh empty read of the process, followed by a 0 from TiCDC that was requested after
 * that read. Neither suffices alone. TiCDC returns 0 for work that it does not count
 * (docs/ticdc.md), and an empty process can get new work until TiCDC treats it as drained. */
#ifndef TD_COORDINATOR_PROOF_H
#define TD_COORDINATOR_PROOF_H

#include "coordinator/core.h"

/* Stores a new read of the local process's counts. */
void td_proof_add_sample(struct td_core *core, const struct td_work_counts *counts);

/* Discards the earlier reads as evidence. */
void td_proof_reset(struct td_core *core);

/* True if every read for 15 s was empty. That is a proof without TiCDC's 0, which may never come:
 * TiCDC can keep counting a changefeed that waits for a retry and runs nowhere. */
bool td_proof_by_duration(const struct td_core *core);

/* True if the proof is complete, and then sets core->proof_ms. Otherwise wants the missing
 * requests. */
bool td_proof_is_complete(struct td_core *core);

#endif
