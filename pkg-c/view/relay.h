/* Chooses the TiCDC that forwards requests to the coordinator: first the context's own, and after
 * each failure that of the next other pod. */
#ifndef TD_VIEW_RELAY_H
#define TD_VIEW_RELAY_H

#include "api/context.h"
#include "api/pod_endpoint.h"

/* The struct starts zeroed. */
struct td_relay {
	/* The position of the next pick among the other pods, from 1 on, or 0 for the own TiCDC. */
	unsigned turns;
	/* The pod of the last pick. */
	char pod[TD_NAME_MAX];
	struct td_ticdc_endpoint endpoint;
	struct td_pod_endpoint storage;
};

/* The result is valid until the next call. */
const struct td_ticdc_endpoint *td_relay_pick(struct td_relay *relay,
					      const struct td_context *context);

/* Makes the next pick take the next pod. */
void td_relay_advance(struct td_relay *relay);

/* Records the result of a read that went through the relay. */
void td_relay_observe(struct td_relay *relay, const struct td_error *err);

#endif
