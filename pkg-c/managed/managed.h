/* The managed family: TiCDC takes orders to move work and decides nothing about captures that
 * leave. So we do, and answer the two questions that the native family's TiCDC answers: how much is
 * left of a drain, and how alive a capture is. The coordinator core does not know the difference.
 *
 * One sidecar at a time moves work: the one whose pod holds the Lease (managed/lease.h). Besides
 * drains there are two jobs, for when nobody leaves: a drain that was left undone may have left
 * changefeeds without a maintainer, which are placed; and a process that is empty gets its share.
 */
#ifndef TD_MANAGED_MANAGED_H
#define TD_MANAGED_MANAGED_H

#include "base/text.h"
#include "coordinator/core.h"
#include "moves/planner.h"
#include "api/context.h"

#define TD_LOADS_MS 2000 /* so long the captures have to say what they hold, during a drain */

struct td_managed;

struct td_managed_options {
	const struct td_context *context;
	const struct td_core *core; /* what is wanted of my capture, and how it is */
	struct td_nodes *nodes;	    /* all captures, as they were seen last */
	/* Wants to see all captures soon, with what they hold; patience_ms: so long they have time
	 * to answer. */
	void (*request_probe)(int64_t timeout_ms, void *userdata);
	void *userdata;
};

/* What is in options is borrowed, and outlives it. */
struct td_managed *td_managed_new(const struct td_managed_options *options);
struct td_managed *td_managed_free(struct td_managed *managed); /* NULL is fine; returns NULL */

/* How alive a capture is, by the Lease. */
int td_managed_liveness(const struct td_managed *managed, const char *capture);

/* The drain call: begins or goes on, and says what is left. 0: the core has seen the capture empty,
 * no move is open, and the Lease says that it gets nothing. To be repeated; a drain that nobody
 * asks for any more is given up. through: who passes orders on to TiCDC: my process, or another one
 * that can reach it; its strings are borrowed. */
int64_t td_managed_drain(struct td_managed *managed, const struct td_ticdc_endpoint *through);

/* All captures have been looked at. maintained: see td_captures_probe_fn. Puts into others what
 * only the Lease knows: whose drain mine waits for, and that a pod that ends may give its work to a
 * capture that was drained, if there is no better one. */
void td_managed_observe(struct td_managed *managed, const struct td_strv *maintained,
			struct td_peers *peers);

#endif
