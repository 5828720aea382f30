/* Makes the snapshot of a reconcile: from the watched objects, from the results of prechecks.h and
 * ticdc_probe.h, and from the memory in history.h and ledger.h. It sends nothing. */
#ifndef TD_CONTROLLER_OBSERVE_H
#define TD_CONTROLLER_OBSERVE_H

#include "controller/dry_runs.h"
#include "controller/history.h"
#include "controller/ledger.h"
#include "controller/prechecks.h"
#include "controller/status.h"
#include "controller/ticdc_probe.h"

/* To initialize it, set its first six members and zero the others. */
struct td_observer {
	const struct td_context *context;
	const struct td_informer *templates;
	struct td_prechecks *prechecks;
	const struct td_ticdc_probe *probe;
	const struct td_dry_runs *dry_runs;
	/* The madeWith of this controller's own version. */
	const char *made_with;

	/* The SidecarTemplate and the generation that the memory is about. */
	uint64_t spec_key;
	struct td_history history;
	struct td_ledger ledger;

	/* The result. It borrows from the informers, so it is valid for one reconcile. */
	struct td_snapshot snapshot;
	struct td_probe_scope probe_scope;

	/* The memory behind the snapshot, with room for this many pods. */
	size_t capacity;
	const struct td_kube_object **objects;
	struct td_pod_snapshot *pods;
	char stuck_changefeeds[TD_TEXT_MAX];
};

/* Builds observer->snapshot. stored is the latest known status of the template. */
void td_observe(struct td_observer *observer, const struct td_kube_object *template,
		const struct td_stored_status *stored, struct td_clock *clock);

/* Returns a pod that is not terminating and has an open DrainRequest of the controller, or NULL. */
const struct td_kube_object *td_find_drained_pod(const struct td_context *context);

void td_observer_done(struct td_observer *observer);

#endif
