/* Finds out what work a TiCDC process has, without relying on its sidecar: to verify that a
 * drained process is empty, or to name what remains in a drain without progress.
 *
 * It reads the process's metrics. If a classic process lacks its metric of tables, the probe also
 * repeats the request to drain it, because only that response counts the tables. */
#ifndef TD_CONTROLLER_LOAD_PROBE_H
#define TD_CONTROLLER_LOAD_PROBE_H

#include "controller/queue/query_time.h"
#include "controller/ticdc_probe.h"
#include "messages/remaining_work.h"

struct td_load_probe {
	struct td_queue *queue;
	const struct td_ticdc_probe *surveys;

	/* Identifies the proof or the drain for which the load is read, or is 0. */
	uint64_t key;
	struct td_reader metrics;
	/* The pod's TiCDC, and the repeated drain request that is in flight, or NULL. */
	struct td_pod_endpoint storage;
	struct td_ticdc_endpoint endpoint;
	struct td_ticdc_call *count_call;
	enum td_load_state load;
	struct td_query_time time;
	struct td_error err;
	/* What the last read has shown about a drain that began at drain_wall_ms. */
	struct td_remaining_work remaining;
	int64_t drain_wall_ms;
};

void td_load_probe_init(struct td_load_probe *probe, struct td_queue *queue,
			const struct td_ticdc_probe *surveys);

/* Starts a read if one is due. At most one is in flight, and its result queues a reconcile. */
void td_load_probe_run(struct td_load_probe *probe, const struct td_probe_scope *scope,
		       enum td_pace pace, struct td_clock *clock);

/* Reports whether a drained TiCDC process still had work when its metrics were last read. Sets
 * ret->load and ret->load_age_ms, but only if that read was for the drain that proof_key
 * identifies. Returns false if the probe does not read the metrics for that drain. */
bool td_load_probe_check_proof(const struct td_load_probe *probe, uint64_t proof_key,
			       int64_t now_ms, struct td_drain_snapshot *ret);

/* Adds the remaining work to *ret. The error of a failed read replaces that of the survey, so call
 * td_ticdc_probe_report() first. */
void td_load_probe_report(const struct td_load_probe *probe, const struct td_probe_scope *scope,
			  struct td_ticdc_snapshot *ret);

#endif
