/* The record of which capture is being drained, and which drained captures still run. The sidecars
 * keep it for a TiCDC that has no working drain API. It is stored in a Lease (managed/lease.c), so
 * it survives restarts.
 *
 * Only these functions change it. A capture goes from Alive to Draining to Stopping, and at most
 * one capture is Draining. */
#ifndef TD_MANAGED_DRAIN_STATE_H
#define TD_MANAGED_DRAIN_STATE_H

#include "moves/node_manager.h"

#define TD_STOPPING_MAX 32

/* The capture whose drain is running, and the captures whose drain has ended. Initialize it with
 * {0}. */
struct td_drain_state {
	/* The capture that is Draining, or "". */
	char target[TD_ID_MAX];
	int64_t start_wall_ms;
	/* The work of the Draining capture when its drain began. */
	struct td_work_counts initial;
	/* The captures that are Stopping. They get no work. */
	char stopping[TD_STOPPING_MAX][TD_ID_MAX];
	size_t stopping_count;
};

enum td_liveness td_drain_state_liveness(const struct td_drain_state *state, const char *capture);

/* Marks a capture as Draining. Returns false if it is not Alive, or if another capture is
 * Draining. */
bool td_drain_state_begin(struct td_drain_state *state, const char *capture, int64_t wall_ms,
			  const struct td_work_counts *counts);

/* Marks a capture as Stopping, so that it gets no work. This is done when its drain has finished or
 * is abandoned, or when another pod takes the Lease in the middle of that drain. */
void td_drain_state_mark_stopping(struct td_drain_state *state, const char *capture);

/* Removes the captures that TiCDC no longer lists. If the Draining capture is the only capture
 * left, it becomes Alive again, because the work has nowhere else to run. */
void td_drain_state_prune(struct td_drain_state *state, const struct td_node *registered,
			  size_t count);

#endif
