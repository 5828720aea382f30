/* Finds a stuck maintainer on a capture that is being drained. In TiCDC's new architecture, a
 * maintainer that is asked to leave during a DDL or a sync point can hang for good
 * (docs/upstream.md). Its changefeed then stalls until the process ends.
 *
 * A maintainer is stuck if all of this has held for TD_STUCK_MS:
 *  - The capture's metrics count it.
 *  - It is closing: its list of tables lacks table 0, which it drops when it is asked to leave.
 *  - Its changefeed's checkpoint does not advance.
 *  - The capture runs no DDL of that changefeed.
 *
 * Only successful responses are evidence. The sidecar and the controller each have a probe. */
#ifndef TD_TICDC_STUCK_PROBE_H
#define TD_TICDC_STUCK_PROBE_H

#include "ticdc/checkpoints.h"

#define TD_STUCK_MS 20000

/* The struct starts zeroed. Only stuck_probe.c uses its members. */
struct td_stuck_probe {
	/* The capture, and when its metrics were last read. */
	char capture[TD_ID_MAX];
	int64_t read_ms;

	struct td_checkpoints checkpoints;
	struct td_ticdc_call *list_call;
	int64_t list_sent_ms;

	/* The changefeed whose maintainer was last examined, or "". */
	char suspect[TD_NAME_MAX];
	struct td_ticdc_call *check_call;
	int64_t check_sent_ms;
	/* The first and the last request that found that maintainer closing, or 0. */
	int64_t closing_since_ms, closing_until_ms;
};

void td_stuck_probe_done(struct td_stuck_probe *probe);

/* Takes a new read of the capture's metrics, and sends the requests that are due. It needs a read
 * every few seconds, and sends nothing once the maintainers have left. */
void td_stuck_probe_observe(struct td_stuck_probe *probe, struct td_ticdc_client *ticdc,
			    const struct td_ticdc_endpoint *endpoint,
			    const struct td_capture_load *load, int64_t now_ms);

/* True if a maintainer is closing, and may turn out to be stuck. */
bool td_stuck_probe_has_suspect(const struct td_stuck_probe *probe);

/* Returns the changefeed whose maintainer was stuck at the last read of the metrics, or "". */
const char *td_stuck_probe_result(const struct td_stuck_probe *probe);

#endif
