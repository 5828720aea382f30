/* TiCDC has no conditional resignation: any capture forwards the request to the coordinator of that
 * moment. So each reason against a resignation is checked here, just before the request. */
#include "coordinator/resignation.h"

#include "coordinator/peer_loss.h"
#include "coordinator/polling.h"
#include "coordinator/timing.h"

/* True while the resignation is left to the daemon that writes the drain's status. If a pod's own
 * sidecar and its helper both asked, the second request would depose the new coordinator. */
static bool is_left_to_writer(struct td_core *core)
{
	if (!core->desired.has_other_writer)
		return false;
	if (core->resignation_left_ms < core->entered_ms)
		core->resignation_left_ms = core->clock.now_ms;
	return !td_elapsed(core, core->resignation_left_ms, OTHER_WRITER_MS);
}

void td_resignation_request(struct td_core *core, int64_t pause_ms)
{
	int64_t max_ms = pause_ms * RESIGN_BACKOFF_FACTOR_MAX;
	bool coordinator_is_unknown = td_core_is_failing(core, TD_REQUEST_STATUS) &&
				      td_core_is_failing(core, TD_REQUEST_CAPTURES);

	/* If the local capture has died, the request would depose the next coordinator. */
	if (coordinator_is_unknown)
		return;
	/* An owner that has stopped for its versions never finishes a resignation, and refuses all
	 * requests from then on. */
	if (td_core_has_version_conflict(core))
		return;
	/* If the local capture resigned for a peer that does not respond, TiCDC would have no
	 * coordinator until that peer's lease ends. Without a live peer, the local capture is the
	 * only possible coordinator, whatever its last status says. */
	if (!td_peer_loss_has_live_peer(core))
		return;
	if (is_left_to_writer(core))
		return;
	td_poll_every(core, TD_REQUEST_RESIGN, td_backoff_ms(core->resigns + 1, pause_ms, max_ms));
}
