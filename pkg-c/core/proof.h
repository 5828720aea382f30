/* Decides when a capture is proven empty.
 *
 * First the capture's metrics must show no work. Then TiCDC must respond to a new drain request
 * that no work remains. Both are needed: TiCDC does not count all work (docs/internals/ticdc.md),
 * and an empty capture can get new work until TiCDC treats it as drained.
 *
 * A missing metric shows no empty capture: see missing_metrics.h. */
#ifndef TD_CORE_PROOF_H
#define TD_CORE_PROOF_H

#include "core/core_state.h"

/* Stores the work counts from a new read of the capture's metrics. */
void td_proof_add_sample(struct td_core *core, const struct td_work_counts *counts);

/* Records TiCDC's response to the drain request. */
void td_proof_observe_remaining(struct td_core *core, int64_t remaining);

/* Ends the run of "0 remaining" responses, after an error or an election. */
void td_proof_forget_zeros(struct td_core *core);

/* Forgets that earlier reads of the metrics have shown the capture empty. */
void td_proof_reset(struct td_core *core);

/* True if the capture's metrics have shown no work for 15 s. The capture then counts as empty even
 * if TiCDC still reports remaining work: TiCDC can keep counting a changefeed that waits for a
 * retry after an error, and runs on no capture. */
bool td_proof_by_duration(const struct td_core *core);

/* Schedules the requests that the proof still needs, or enters the state Empty if it is complete.
 */
void td_proof_pursue(struct td_core *core);

/* True if a hand-off that is over may yet end with a proof: either the capture is empty and all
 * changefeeds are paused, or it has no table. */
bool td_proof_may_follow_hand_off(const struct td_core *core);

/* Like td_proof_pursue(), for those two proofs. */
void td_proof_pursue_after_hand_off(struct td_core *core);

/* True if the last read of the metrics shows work that the last proof has ruled out. */
bool td_proof_is_refuted(const struct td_core *core);

/* True if the capture is proven to have no table, and may still have maintainers. */
bool td_core_is_handed_off(const struct td_core *core);

/* Like td_proof_pursue(), for a capture without a destination, which TiCDC refuses to drain. Only
 * the proofs by pause and by duration count. */
void td_proof_pursue_without_drain(struct td_core *core);

#endif
