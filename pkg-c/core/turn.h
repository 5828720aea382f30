/* Decides when a drain must wait for the drain of another pod. TiCDC drains one capture at a time.
 * In its new architecture, a change of the coordinator also undoes a drain. */
#ifndef TD_CORE_TURN_H
#define TD_CORE_TURN_H

#include "core/core_state.h"

/* Records the other drains in a new list of the captures. */
void td_turn_observe_peers(struct td_core *core);

/* Restarts the time for which a restart must have been first in line. */
void td_turn_unsettle(struct td_core *core);

/* True if the sidecar should stop sending drain requests for its already drained capture, so that
 * another, terminating pod gets its turn. TiCDC drains one capture at a time.
 *
 * Otherwise the sidecar keeps sending them, so that a new coordinator gives the capture no work. */
bool td_core_yields_slot(const struct td_core *core);

/* True if this sidecar drains another, terminating pod, and has used up REMOTE_WAIT_MS. */
bool td_turn_is_helper_late(const struct td_core *core);

/* True if the drain has time to wait for another terminating pod to exit. */
bool td_turn_can_wait(const struct td_core *core);

/* True while a request with restartAfterSeconds waits for its turn. It then changes nothing in
 * TiCDC, and does not give up for lack of a destination. */
bool td_turn_is_awaited(const struct td_core *core);

/* Returns when the first drain request is due. A pod with an earlier deadline gets a head start. */
int64_t td_turn_start_ms(const struct td_core *core);

/* Returns when another terminating pod last disappeared, or was last seen draining ahead of the
 * local pod, or 0 for never. That pod's replacement cannot have started sooner, so the time limit
 * for a starting pod counts from then. */
int64_t td_turn_waited_until_ms(const struct td_core *core);

/* True if the local capture may now resign as TiCDC's coordinator.
 *
 * Suppose that pod B is terminating, and is draining or drained. A new coordinator would not know
 * that, and would move work back to B. So the resignation waits for B to exit, as long as the
 * deadline allows. A DrainRequest for a running pod waits for any marked capture. */
bool td_turn_may_resign(const struct td_core *core);

/* True if the sidecar must not ask TiCDC's coordinator to resign yet. A new coordinator would
 * forget the drain of another terminating pod, and move work back to it.
 *
 * Two terminating pods could wait for each other forever. So the pod with the earliest deadline
 * stops waiting after SPARE_MS. */
bool td_turn_spares_terminating_pod(const struct td_core *core);

/* Returns how often to repeat the drain request until TiCDC accepts it. TiCDC drains one capture at
 * a time, and begins the next drain about 6 s after the previous capture exits. Polling is fastest
 * around that time. */
int64_t td_turn_drain_interval_ms(const struct td_core *core);

/* True if the local drain must wait for an already drained, terminating pod to exit. If TiCDC's
 * coordinator has changed since that pod was drained, it would move the local tables there. */
bool td_turn_would_refill_another_pod(const struct td_core *core);

/* True if TiCDC should by now have begun the drain, whose request was due at start_ms. If the drain
 * had to wait for another pod, TiCDC gets SLOT_FREE_MS after that pod's exit. */
bool td_turn_is_overdue(const struct td_core *core, int64_t start_ms);

/* True if this drain is queued behind another capture's drain. TiCDC drains one capture at a
 * time. */
bool td_core_waits_for_slot(const struct td_core *core);

/* True if a DrainRequest for a running pod must wait, because another capture is marked as draining
 * or drained. Going ahead would give that capture work again. */
bool td_core_request_waits(const struct td_core *core);

/* Returns another pod that is out of service, by what Kubernetes or TiCDC says, or NULL. */
const char *td_core_pod_away(const struct td_core *core);

/* Returns the pod for which a request with restartAfterSeconds must wait, or NULL. */
const char *td_core_awaited_pod(const struct td_core *core);

#endif
