/* Decides whether a sidecar has a "fault": it cannot drain its pod, and waiting will not change
 * that. The readiness checks report their failures here. This module does no I/O.
 *
 * A fault has these effects, so that the pod fares no worse than without a sidecar:
 *
 *   - The pod becomes Ready, and gets a Warning. The metric ticdc_drain_ready is 0.
 *   - Its stop is held for less than a minute, unless a drain has begun (core/endings.c).
 *   - /readyz names the fault, so the controller stops its rollout (controller/fault_watch.h). */
#ifndef TD_DAEMON_FAULT_H
#define TD_DAEMON_FAULT_H

#include <stdint.h>

/* A new pod waits this long for a failure to pass. With the next retry and the kubelet's probe, it
 * is Ready within 30 s. An API server that restarts refuses requests for about 10 s. */
#define TD_FAULT_MS 22000

/* What a failed check shows. */
enum td_failure {
	/* TiCDC starts or hangs, or TiDB is down. The sidecar is not at fault, and waiting helps.
	 */
	TD_FAILURE_OF_TICDC,
	/* The API server fails, or is out of reach. A drain can do without it. */
	TD_FAILURE_OUTAGE,
	/* A refusal that also occurs while a server starts, such as a closed port or a 403. */
	TD_FAILURE_REFUSAL,
	/* The error proves that a value or a Secret is wrong. */
	TD_FAILURE_WRONG_VALUES,
};

/* The struct starts zeroed, and belongs in the memory that survives a restart of the daemon. */
struct td_fault {
	/* The check that fails, and since when. since_ms is 0 if none does. */
	unsigned check;
	int64_t since_ms;
	enum td_failure failure;
	/* True once the failure counts as a fault. */
	bool is_confirmed;
};

/* Notes that a check has failed. started_ms is when the pod began to wait for its checks, or 0 if
 * it waits no more. */
void td_fault_note_failure(struct td_fault *fault, unsigned check, enum td_failure failure,
			   int64_t started_ms, int64_t now_ms);

/* Notes that a check has passed. The fault of a later check stays. */
void td_fault_note_success(struct td_fault *fault, unsigned check);

/* True if the fault limits the pod's stop. An outage does not, because it may end in time. */
bool td_fault_limits_stop(const struct td_fault *fault);

#endif
