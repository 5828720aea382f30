/* Previews what a drain of each pod would move. The controller creates and executes one dry-run
 * DrainRequest for each pod without a sidecar.
 *
 * To keep the preview current, the controller recreates a request:
 * - after its TTL of ten minutes has expired,
 * - 30 s after it has failed, or has warned of a changefeed,
 * - when the controller starts, because the settings may have changed. */
#ifndef TD_CONTROLLER_PREVIEWER_H
#define TD_CONTROLLER_PREVIEWER_H

#include "api/drainrequest.h"
#include "controller/queue/queue.h"

/* Maintains the dry-run DrainRequests. To initialize the struct, set queue, and zero the
 * other members. */
struct td_previewer {
	struct td_queue *queue;
	struct td_queue_call call;
	/* The backoff for repeated API requests: a hash of the last request, how often it was sent
	 * in a row, and when it may be sent again. */
	uint64_t request_key;
	unsigned repeats;
	int64_t repeat_ms;
	/* When the allowance for creating requests is full again. */
	int64_t refilled_ms;
	/* After startup, each pod's dry-run DrainRequest is recreated once, because the settings
	 * may have changed. The pods are handled in name order, and this is the last one done. */
	char renewed_through[TD_NAME_MAX];
	/* The uid of the last pod for which the Event NoSidecar was recorded, to avoid a repeat. */
	char warned_uid[TD_UID_MAX];
};

/* What it means that a pod has no sidecar. */
enum td_sidecar_intent {
	/* The sidecars are being removed, so there is nothing to preview. */
	TD_SIDECARS_UNWANTED,
	TD_SIDECARS_UNDECIDED,
	/* The pod also gets the Event NoSidecar, if other pods have a sidecar. */
	TD_SIDECARS_WANTED,
};

/* Creates or deletes at most one dry-run DrainRequest. */
void td_previewer_reconcile(struct td_previewer *previewer, enum td_sidecar_intent intent,
			    struct td_clock *clock);

/* Returns the pod's dry-run DrainRequest. Returns NULL if there is none, or if it is left over from
 * before this controller started. */
const struct td_drainrequest *td_previewer_find(const struct td_previewer *previewer,
						const char *pod);

#endif
