/* Gathers all that one reconcile knows about the cluster into a snapshot (snapshot.h). The sources
 * are the watched objects, the stored responses of the API server and of TiCDC, and what earlier
 * reconciles have recorded about the pods. This module sends no requests. */
#ifndef TD_CONTROLLER_OBSERVE_H
#define TD_CONTROLLER_OBSERVE_H

#include "controller/dry_run.h"
#include "controller/changefeed_watch.h"
#include "controller/draining_watch.h"
#include "controller/fault_watch.h"
#include "controller/forecast.h"
#include "controller/load_probe.h"
#include "controller/metrics_watch.h"
#include "controller/previewer.h"
#include "controller/plan/history.h"
#include "controller/plan/ledger.h"
#include "controller/checks/prechecks.h"
#include "controller/status/status.h"
#include "controller/ticdc_probe.h"

/* Builds the snapshots, and keeps state between reconciles. To initialize it, set the members from
 * `context` to `made_with`, and zero the rest. */
struct td_observer {
	const struct td_context *context;
	const struct td_informer *templates;
	struct td_prechecks *prechecks;
	const struct td_ticdc_probe *probe;
	const struct td_load_probe *load_probe;
	const struct td_draining_watch *draining_watch;
	const struct td_changefeed_watch *changefeed_watch;
	const struct td_metrics_watch *metrics_watch;
	const struct td_fault_watch *fault_watch;
	const struct td_dry_run *dry_run;
	const struct td_forecast *forecast;
	const struct td_previewer *previewer;
	/* The version of the sidecar that this controller was installed with. The controller
	 * expects this value in the SidecarTemplate's spec.madeWith. */
	const char *made_with;

	/* A hash of the SidecarTemplate's uid and generation. When it changes, a new rollout
	 * begins, and the failed attempts of the previous rollout are forgotten. */
	uint64_t spec_key;
	struct td_history history;
	struct td_ledger ledger;
	/* Since when the rollout has had nothing to wait for but the changefeeds. */
	struct td_streak unblocked;
	/* Runs while a pod's stop waits for the changefeeds to keep up. */
	struct td_streak catching_up;
	/* The changefeed for whose stuck maintainer the last pod was replaced, or "". */
	char stuck_changefeed[TD_NAME_MAX];

	/* The result of td_observe(). It borrows from the informers, so it is valid for one
	 * reconcile. */
	struct td_snapshot snapshot;
	struct td_probe_scope probe_scope;
	struct td_dry_run_scope dry_run_scope;
	/* The half-drained pod whose metrics are to be watched, or NULL. */
	const struct td_pod_snapshot *draining_pod;

	/* The storage that the snapshot points into. Its arrays have room for `capacity` pods. */
	size_t capacity;
	const struct td_kube_object **objects;
	struct td_pod_snapshot *pods;
	struct td_condition missing_values;
};

/* Builds observer->snapshot. stored is the latest known status of the template. */
void td_observe(struct td_observer *observer, const struct td_kube_object *template,
		const struct td_stored_status *stored, struct td_clock *clock);

/* Returns the pod that occupies TiCDC's drain slot for a DrainRequest of the controller, or NULL.
 * In TiCDC's new architecture a capture occupies it from the start of its drain until it has
 * stopped. */
const struct td_kube_object *td_find_drained_pod(const struct td_context *context);

#endif
