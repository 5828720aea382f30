/* Says what blocks a drain that has no result yet. The status follows from that, and other
 * daemons act on the status: a helper takes over, or the controller restarts a drained pod. */
#ifndef TD_CORE_WAIT_REASON_H
#define TD_CORE_WAIT_REASON_H

#include "core/steps.h"

/* How long a request to TiCDC must keep failing before the status reports it. Shorter failures are
 * normal during an election or TiCDC's start. */
#define TD_TRANSIENT_MS 5000

enum td_wait_reason td_core_wait_reason(const struct td_core *core);

/* Returns the first unfinished step that the status names, or else TD_STEP_COUNT. */
enum td_step td_core_awaited_step(const struct td_core *core);

/* True if the capture's metrics showed work when they were last read. */
bool td_core_has_work(const struct td_core *core);

/* True if this sidecar's requests to TiCDC keep failing, so that another pod should try the
 * drain. */
bool td_core_is_refused(const struct td_core *core);

/* True if the capture is TiCDC's coordinator, and the request for the captures keeps failing. */
bool td_core_cannot_list_captures(const struct td_core *core);

/* True if the drain waits for the restart of the pod in peers.slot_pod. That pod's capture is
 * marked as draining or drained, and the pod is not being deleted. */
bool td_core_waits_for_restart(const struct td_core *core);

/* True if single moves cannot empty a classic pod beside a drained pod that stays. */
bool td_core_is_blocked_by_mark(const struct td_core *core);

#endif
