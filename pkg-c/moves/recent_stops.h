/* Finds the other pods of the cluster that have stopped lately, or that stop before the context's
 * pod. A pod that is drained on a request counts as one that stops. */
#ifndef TD_MOVES_RECENT_STOPS_H
#define TD_MOVES_RECENT_STOPS_H

#include "api/context.h"

/* What a pod's object, its report and its DrainRequests show together. */
struct td_recent_stop {
	/* The hash of the pod's name and UID. */
	uint64_t pod;
	/* True if the pod still exists. */
	bool exists;
	/* Its tables when the stop began, or 0 if no DrainRequest has them. */
	size_t tables;
	/* The time since it ended, or 0 while it lasts. */
	int64_t age_ms;
	bool is_finished;
	bool is_drained;
	bool is_handed_off;
	/* True if any of its work has left before the end. */
	bool has_moved_work;
};

struct td_recent_stops {
	struct td_recent_stop *at;
	size_t count;
};

/* Returns the stops that last, or that have ended within span_ms. The caller frees `at`. */
struct td_recent_stops td_recent_stops_find(const struct td_context *context, int64_t span_ms);

#endif
