/* Lists the changefeeds' checkpoints for a drain.
 *
 * The standstill probe needs a "watch", which is an unbroken series of lists. The sink probe offers
 * the lists of its rounds, which saves the watch its own requests. */
#ifndef TD_DRAIN_CHECKPOINT_POLL_H
#define TD_DRAIN_CHECKPOINT_POLL_H

#include "api/context.h"
#include "ticdc/checkpoints.h"

/* To initialize the struct, set `context`, and zero the rest. */
struct td_checkpoint_poll {
	const struct td_context *context;
	struct td_checkpoints checkpoints;

	bool is_watching;
	struct td_ticdc_call *call;
	/* When the list was last requested. */
	int64_t sent_ms;
	int64_t sent_wall_ms;
};

/* Ends the watch, and forgets its checkpoints. Another watch may follow. */
void td_checkpoint_poll_done(struct td_checkpoint_poll *poll);

/* Begins or continues the watch, and requests a list if period_ms have passed since the last
 * request. Returns the checkpoints that have arrived during the watch. */
const struct td_checkpoints *td_checkpoint_poll_watch(struct td_checkpoint_poll *poll,
						      int64_t period_ms);

/* Lets the watch use a list that the caller requested at the given time. */
void td_checkpoint_poll_offer(struct td_checkpoint_poll *poll,
			      const struct td_changefeed *changefeeds, size_t count,
			      int64_t sent_ms, int64_t sent_wall_ms);

#endif
