/* Chooses the TiCDC that forwards requests to the coordinator. This module does no I/O.
 *
 * The same TiCDC serves until a request through it has failed. TiCDC still lists the capture of a
 * lost node for a while, so taking turns would send that node a share of all requests. */
#ifndef TD_VIEW_RELAY_H
#define TD_VIEW_RELAY_H

#include "api/context.h"
#include "api/pod_endpoint.h"
#include "base/text.h"

/* The struct starts zeroed. */
struct td_relay {
	/* The position of the next pick among the other pods, from 1 on, or 0 for the own TiCDC. */
	unsigned turns;
	/* The pod of the last pick. */
	char pod[TD_NAME_MAX];
	struct td_ticdc_endpoint endpoint;
	struct td_pod_endpoint storage;
	/* The address of the last pick if that was a listed capture, or "", and whether it has
	 * failed. */
	char capture[TD_ADDRESS_MAX];
	bool has_capture_failed;
	/* This number changes whenever the relay leaves a TiCDC. */
	unsigned epoch;
};

/* Returns the context's own TiCDC at first, and after each failure that of the next other pod. The
 * result is valid until the next pick. */
const struct td_ticdc_endpoint *td_relay_pick(struct td_relay *relay,
					      const struct td_context *context);

/* Picks a TiCDC for a drain whose own has failed. `captures` has the addresses of the other listed
 * captures that take work. They come first, because they are certain to be in the same cluster.
 * Then come the other pods, and after the last of them the own TiCDC gets one request. */
const struct td_ticdc_endpoint *td_relay_pick_peer(struct td_relay *relay,
						   const struct td_context *context,
						   const struct td_strv *captures);

/* Makes the next pick take the next TiCDC. */
void td_relay_advance(struct td_relay *relay);

/* Records the failure of a request that was picked in this epoch. Requests that fail together pass
 * over only one TiCDC. */
void td_relay_note_failure(struct td_relay *relay, unsigned epoch);

#endif
