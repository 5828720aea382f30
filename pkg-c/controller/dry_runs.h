/* Shows what a drain of each pod would move, before any pod is touched. The controller keeps one
 * dry-run DrainRequest for each pod without a sidecar, and serves these requests itself.
 *
 * A request is created again in three cases: after it was deleted, which happens ten minutes after
 * its end; half a minute after it has failed; and when the controller starts, because the settings
 * may have changed. */
#ifndef TD_CONTROLLER_DRY_RUNS_H
#define TD_CONTROLLER_DRY_RUNS_H

#include "api/drainrequest.h"
#include "controller/events.h"

/* Maintains the dry-run DrainRequests. To initialize the struct, set queue and events, and zero the
 * other members. */
struct td_dry_runs {
	struct td_queue *queue;
	struct td_event_recorder *events;
	struct td_queue_call call;
	/* The backoff for repeated API requests: a hash of the last request, how often it was sent
	 * in a row, and when it may be sent again. */
	uint64_t request_key;
	unsigned repeats;
	int64_t repeat_ms;
	/* After its start, the controller replaces the finished dry runs of earlier controllers, in
	 * the order of the pods' names. This is the last pod name that it has reached. */
	char renewed_through[TD_NAME_MAX];
	/* The last pod that has got the Event NoSidecar. */
	char warned_uid[TD_UID_MAX];
};

/* Sends one request at most. If injection_enabled, a pod that lacks a sidecar while other pods
 * have sidecars gets the Event NoSidecar. */
void td_dry_runs_reconcile(struct td_dry_runs *dry_runs, bool injection_enabled,
			   struct td_clock *clock);

/* Returns the pod's dry-run DrainRequest. Returns NULL if there is none, or if it is left over from
 * before this controller started. */
const struct td_drainrequest *td_dry_runs_find(const struct td_dry_runs *dry_runs, const char *pod);

#endif
