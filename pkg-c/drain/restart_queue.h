/* Orders the DrainRequests with restartAfterSeconds, so that requests for several pods are a
 * rolling restart. The daemons do not talk to each other: each computes the same order from its
 * caches. The core adds what TiCDC shows, and does the waiting (core/turn.c). */
#ifndef TD_DRAIN_RESTART_QUEUE_H
#define TD_DRAIN_RESTART_QUEUE_H

#include "api/context.h"
#include "base/text.h"
#include "core/desired.h"
#include "kube/reflector.h"

struct td_core;

/* What a waiting request remembers. The struct starts zeroed. */
struct td_restart_queue {
	/* The resourceVersion of the request that is first in line, and since when that request
	 * could have begun. */
	char first[TD_REFLECTOR_VERSION_MAX];
	int64_t first_since_ms;
	/* The sorted resourceVersions of the requests that have lost their turn. So a request
	 * regains its place when a daemon writes its status. */
	struct td_strv passed_over;
	/* The pod that is waited for, and when that wait gets its next Warning. */
	char awaited[TD_NAME_MAX];
	int64_t warning_due_ms;
};

/* Computes the place of the context's pod in the line. Call it in each reconcile while that pod's
 * request has yet to drain it. */
void td_restart_queue_update(struct td_restart_queue *queue, const struct td_context *context,
			     const struct td_core *core, struct td_restart_turn *ret);

/* Records the Warning WaitingForSlot with this message, if the core has long waited for one pod. */
void td_restart_queue_warn(struct td_restart_queue *queue, const struct td_context *context,
			   const struct td_core *core, const char *message);

/* Forgets everything. The queue can then be used again. */
void td_restart_queue_done(struct td_restart_queue *queue);

#endif
