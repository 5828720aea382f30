/* The scheduler for the managed family, whose TiCDC accepts single moves but has no drain. This
 * module provides what a native TiCDC would: the remaining work of a drain, and the liveness of
 * each capture. So the coordinator core treats both families alike.
 *
 * Only the sidecar whose pod holds the Lease (managed/lease.h) moves work. Between drains it also
 * places changefeeds that an interrupted drain has left without a maintainer, and gives an empty
 * capture its share. */
#ifndef TD_MANAGED_MANAGED_H
#define TD_MANAGED_MANAGED_H

#include "base/text.h"
#include "coordinator/core.h"
#include "moves/planner.h"
#include "api/context.h"

/* The timeout for reading the work of all captures during a drain. */
#define TD_LOADS_MS 2000

struct td_managed;

struct td_managed_options {
	const struct td_context *context;
	/* The desired and the observed state of the local capture. */
	const struct td_core *core;
	/* The captures that TiCDC listed last. */
	struct td_nodes *nodes;
	/* Requests a list of all captures with their work. Each capture must respond within
	 * timeout_ms. */
	void (*request_probe)(int64_t timeout_ms, void *userdata);
	void *userdata;
};

/* The pointers in options are borrowed, and must outlive the result. */
struct td_managed *td_managed_new(const struct td_managed_options *options);
/* Accepts NULL, and returns NULL. */
struct td_managed *td_managed_free(struct td_managed *managed);

/* Returns the enum td_liveness of a capture, according to the Lease. */
int td_managed_liveness(const struct td_managed *managed, const char *capture);

/* Begins or continues the drain, and returns the remaining work. It returns 0 only if the core has
 * read the capture as empty, no move is open, and the capture is Stopping. The drain is abandoned
 * unless this call is repeated.
 *
 * through is the capture that forwards the moves to TiCDC. Its strings are borrowed. */
int64_t td_managed_drain(struct td_managed *managed, const struct td_ticdc_endpoint *through);

/* Processes a new list of all captures. `maintained` has the changefeeds that have a maintainer, or
 * is NULL if a capture has not responded. Adds to `peers` what only the Lease shows: which pod's
 * drain goes first, and whether a drained capture must take the work because no other capture
 * can. */
void td_managed_observe(struct td_managed *managed, const struct td_strv *maintained,
			struct td_peers *peers);

#endif
