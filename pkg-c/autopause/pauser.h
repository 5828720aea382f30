/* Records and pauses changefeeds for the sidecar of a terminating pod, one batch at a time. */
#ifndef TD_AUTOPAUSE_PAUSER_H
#define TD_AUTOPAUSE_PAUSER_H

#include "api/context.h"
#include "health/known_inventory.h"

struct td_core;
struct td_pauser;

/* The parts of the pod's drain that the automatic pause uses. All must outlive it. */
struct td_pausing_drain {
	const struct td_context *context;
	const struct td_core *core;
	struct td_known_changefeeds *known;
	/* The drain's inventory, whose results arrive in `known`. */
	struct td_inventory *inventory;
	/* Runs from the event loop when a batch has ended. */
	void (*changed)(void *userdata);
	void *userdata;
};

struct td_pauser *td_pauser_new(const struct td_pausing_drain *drain);

/* Cancels all requests. Accepts NULL, and returns NULL. */
struct td_pauser *td_pauser_free(struct td_pauser *pauser);

/* True if a batch is under way. Accepts NULL. */
bool td_pauser_is_busy(const struct td_pauser *pauser);

/* True if any pause has been requested. Accepts NULL. */
bool td_pauser_has_requested(const struct td_pauser *pauser);

/* Begins a batch, unless the report could not be written before. No pause of it is requested after
 * until_ms. The pauser must not be busy. If the batch is too large for its time, it sets
 * is_due_for_pause again in the records of the changefeeds that it leaves out. */
void td_pauser_begin(struct td_pauser *pauser, const struct td_strv *changefeeds, int64_t until_ms);

#endif
