/* Reads the metrics of each TiCDC process when it is new, and every ten minutes, so that the status
 * warns of a missing metric from the first upgraded pod on. An idle sidecar reads no metrics, and
 * the controller's dry run tests a single pod. The reads also tell the client of the keyspaces. */
#ifndef TD_CONTROLLER_METRICS_WATCH_H
#define TD_CONTROLLER_METRICS_WATCH_H

#include "controller/ticdc_probe.h"

struct td_metrics_watch {
	struct td_queue *queue;
	const struct td_ticdc_probe *probe;
	/* An entry for each capture that the last survey has shown in a Ready pod. */
	struct td_watched_metrics *captures;
	size_t count;
	/* The read that is under way, and its capture. */
	struct td_reader reader;
	char capture[TD_ID_MAX];
};

void td_metrics_watch_init(struct td_metrics_watch *watch, struct td_queue *queue,
			   const struct td_ticdc_probe *probe);

/* Starts the next read that is due. There is one read at a time, because it is costly for TiCDC. */
void td_metrics_watch_run(struct td_metrics_watch *watch, const struct td_probe_scope *scope,
			  struct td_clock *clock);

/* True if a recent read has named the keyspaces whose changefeeds run in the pod. If its TiCDC does
 * not respond, any read of another pod counts. */
bool td_metrics_watch_knows_keyspaces(const struct td_metrics_watch *watch,
				      const struct td_pod_snapshot *pod, int64_t now_ms);

/* Finds the first pod whose process was missing a metric. Zeroes *ret if there is none. */
void td_metrics_watch_report(const struct td_metrics_watch *watch,
			     const struct td_snapshot *snapshot, struct td_missing_metrics *ret);

#endif
