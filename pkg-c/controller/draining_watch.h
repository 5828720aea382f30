/* The controller's own look into a half-drained pod, for a stuck maintainer (health/stuck_probe.h)
 * and for stalled tables. It reads that pod's metrics while maintainers may remain, or a
 * terminating pod waits for it. */
#ifndef TD_CONTROLLER_DRAINING_WATCH_H
#define TD_CONTROLLER_DRAINING_WATCH_H

#include "controller/plan/snapshot.h"
#include "controller/queue/queue.h"
#include "health/stuck_probe.h"
#include "view/view.h"

/* To initialize the struct, set `queue`, and zero the rest. */
struct td_draining_watch {
	struct td_queue *queue;
	/* The capture that is watched, or "", and its TiCDC. */
	char capture[TD_ID_MAX];
	struct td_pod_endpoint storage;
	struct td_ticdc_endpoint endpoint;
	struct td_stuck_probe probe;
	struct td_checkpoints own;
	struct td_reader metrics;
	/* When the last read was sent, and when the last successful read arrived. */
	int64_t sent_ms, read_ms;
	/* True if the last read showed no maintainers. */
	bool has_none;
};

/* Watches this capture of the pod, and reads its metrics if that is due. With a NULL pod and
 * the capture "", it watches nothing. */
void td_draining_watch_run(struct td_draining_watch *watch, const struct td_pod_snapshot *pod,
			   const char *capture, struct td_clock *clock);

/* Sets maintainers, stuck_changefeed and has_stalled_tables, if `capture` is the watched capture.
 */
void td_draining_watch_report(const struct td_draining_watch *watch, const char *capture,
			      int64_t now_ms, struct td_pod_snapshot *pod);

#endif
