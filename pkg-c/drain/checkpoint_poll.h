/* Lists the changefeeds' checkpoints for a drain, with at most one request in flight.
 *
 * The sink probe needs a new list for each of its rounds. The standstill probe needs a "watch",
 * which is an unbroken series of lists. A list for a round also serves the watch. */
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
	/* The callback that awaits the list in flight, or NULL. */
	td_ticdc_changefeeds_fn done;
	void *userdata;
};

void td_checkpoint_poll_done(struct td_checkpoint_poll *poll);

/* Requests a list now, in place of any list in flight. `done` gets the response after
 * poll->checkpoints has recorded it, and may be NULL. */
void td_checkpoint_poll_refresh(struct td_checkpoint_poll *poll, td_ticdc_changefeeds_fn done,
				void *userdata);
/* Withdraws the callback of the list in flight. The list is still recorded. */
void td_checkpoint_poll_drop_callback(struct td_checkpoint_poll *poll);

/* Begins or continues the watch, and requests a list if period_ms have passed since the last
 * request. Returns the checkpoints that have arrived during the watch. */
const struct td_checkpoints *td_checkpoint_poll_watch(struct td_checkpoint_poll *poll,
						      int64_t period_ms);
void td_checkpoint_poll_end_watch(struct td_checkpoint_poll *poll);

#endif
