/* Decides when a drain must wait for the drain of another pod. TiCDC drains one capture at a time,
 * and a change of its coordinator undoes a drain. Only coordinator/ includes this file. */
#ifndef TD_COORDINATOR_TURN_H
#define TD_COORDINATOR_TURN_H

#include "coordinator/core.h"

/* True if the sidecar should stop repeating its drain request, because the local capture is already
 * drained and another pod is terminating. TiCDC drains one capture at a time, so the repeated
 * request would block that pod's drain. */
bool td_core_yields_slot(const struct td_core *core);

/* True if the local capture may now resign as TiCDC's coordinator. While another terminating pod is
 * draining or drained, the capture waits as long as its deadline allows. A new coordinator would
 * not know of that pod's drain, and would move work back to that pod. */
bool td_turn_may_resign(struct td_core *core);

/* True if TiCDC's coordinator should not be asked to resign yet, because a change of coordinator
 * would undo the drain of another terminating pod. So that two pods cannot wait for each other
 * forever, the pod with the earliest deadline stops waiting after STANDSTILL_MS. */
bool td_turn_spares_terminating_pod(struct td_core *core);

/* Returns how often to repeat the drain request until TiCDC begins the drain. If another capture
 * was drained first, TiCDC accepts the next drain about 6 s after that capture exits. The interval
 * is shortest around that moment. */
int64_t td_turn_drain_interval_ms(struct td_core *core);

/* True if the drain request should be postponed, because another terminating pod is already drained
 * and has not exited yet. If TiCDC's coordinator has changed since that pod's drain, the new
 * coordinator would move this capture's tables to that pod. */
bool td_turn_would_refill_another_pod(struct td_core *core);

/* True if TiCDC should have begun the drain by now. If the drain is queued behind another pod's
 * drain, TiCDC gets SLOT_FREE_MS more after that pod is gone. */
bool td_turn_is_overdue(struct td_core *core, int64_t start_ms);

#endif
