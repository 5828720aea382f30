/* What would a drain of each pod move, before any pod is touched? The controller keeps one dry-run
 * DrainRequest for each pod without a sidecar, and its remote drain serves them.
 *
 * A request is created again when it was deleted, which happens ten minutes after its end; after
 * half a minute if it has failed; and at the controller's start, because the settings may have
 * changed. */
#ifndef TD_CONTROLLER_DRY_RUNS_H
#define TD_CONTROLLER_DRY_RUNS_H

#include "api/drainrequest.h"
#include "controller/events.h"

/* To initialize it, set its first two members and zero the others. */
struct td_dry_runs {
	struct td_queue *queue;
	struct td_event_recorder *events;
	struct td_queue_call call;
	/* Identifies the last request, how often it was sent in a row, and when it may be sent
	 * again. */
	uint64_t request_key;
	unsigned repeats;
	int64_t repeat_ms;
	/* This process has renewed the dry runs of all pods whose names sort up to this name. */
	char renewed_through[TD_NAME_MAX];
	/* The last pod that has got the Event NoSidecar. */
	char warned_uid[TD_UID_MAX];
};

/* Sends one request at most. If injection_enabled, a pod that lacks a sidecar while other pods
 * have sidecars gets the Event NoSidecar. */
void td_dry_runs_reconcile(struct td_dry_runs *dry_runs, bool injection_enabled,
			   struct td_clock *clock);

/* The pod's dry-run DrainRequest. NULL: there is none, or it is from before this process. */
const struct td_drainrequest *td_dry_runs_find(const struct td_dry_runs *dry_runs, const char *pod);

#endif
