/* The drain state of a managed cluster: which capture is being emptied, and which ones were and
 * still run. It outlives every process: the Lease stores it (managed/lease.c).
 *
 * The liveness of every capture follows from it. There is no setter: only these transitions exist,
 * so a capture goes from Alive to Draining to Stopping and never back, and at most one is Draining.
 */
#ifndef TD_MANAGED_DRAIN_STATE_H
#define TD_MANAGED_DRAIN_STATE_H

#include "moves/planner.h"

#define TD_STOPPING_MAX 32

/* Starts as {0}. */
struct td_drain_state {
	char target[TD_ID_MAX]; /* Draining; "": nobody is */
	int64_t start_wall_ms;
	struct td_work_counts initial;		   /* what it held then */
	char stopping[TD_STOPPING_MAX][TD_ID_MAX]; /* they get nothing */
	size_t stopping_count;
};

enum td_liveness td_drain_state_liveness(const struct td_drain_state *state, const char *capture);

/* Alive to Draining. False: it is not Alive, or another one is Draining. */
bool td_drain_state_begin(struct td_drain_state *state, const char *capture, int64_t wall_ms,
			  const struct td_work_counts *counts);

/* To Stopping: it is empty, shuts down, or its drain has to give way to another one. It gets
 * nothing in any case. */
void td_drain_state_mark_stopping(struct td_drain_state *state, const char *capture);

/* Captures that are not registered any more are forgotten: a target that has crashed, too. A target
 * that is the only one left is Alive again, so that work can run at all. */
void td_drain_state_prune(struct td_drain_state *state, const struct td_node *registered,
			  size_t count);

#endif
