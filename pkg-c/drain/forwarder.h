/* Chooses the TiCDC that forwards a drain's requests to the coordinator, when the core asks to
 * avoid the drained pod's own TiCDC. This module does no I/O.
 *
 * The same TiCDC serves until a request through it has failed. TiCDC still lists the capture of a
 * lost node for a while, so taking turns would send that node a share of all requests. */
#ifndef TD_DRAIN_FORWARDER_H
#define TD_DRAIN_FORWARDER_H

#include "api/context.h"
#include "api/pod_endpoint.h"
#include "core/requests.h"
#include "moves/node_manager.h"

/* The struct starts zeroed. Only forwarder.c reads or writes it. */
struct td_forwarder {
	/* The capture that was last chosen from TiCDC's list. */
	struct td_node node;
	/* The position of the chosen pod in the cache. It counts while no listed capture serves. */
	unsigned pod_index;
	struct td_pod_endpoint pod_endpoint;
	/* The kinds of requests that have gone through the chosen TiCDC, and have no response. */
	bool is_pending[TD_REQUEST_COUNT];
	bool has_failed;
};

/* Returns the TiCDC for a request of this kind: a listed capture that can take work, else the
 * TiCDC of another pod in the cache, else the drained pod's own. The result points into
 * *forwarder. */
struct td_ticdc_endpoint td_forwarder_choose(struct td_forwarder *forwarder,
					     const struct td_context *context,
					     const struct td_nodes *nodes, const char *own_capture,
					     enum td_request_kind kind);

/* Records the end of the last request of this kind, whichever route it took. Requests that fail
 * together pass over only one TiCDC. */
void td_forwarder_note_end(struct td_forwarder *forwarder, enum td_request_kind kind,
			   bool has_failed);

#endif
