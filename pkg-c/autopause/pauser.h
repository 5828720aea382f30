/* Records and pauses changefeeds for the sidecar of a terminating pod, one batch at a time. */
#ifndef TD_AUTOPAUSE_PAUSER_H
#define TD_AUTOPAUSE_PAUSER_H

#include "api/context.h"
#include "messages/lagging.h"

struct td_core;
struct td_pauser;

/* `core` is the pod's drain. `risks` gets each changefeed whose checkpoint has jumped, or that is
 * paused although a jump may be hidden. Both must outlive the pauser. `changed` runs when a batch
 * has ended, or a jump was found. */
struct td_pauser *td_pauser_new(const struct td_context *context, const struct td_core *core,
				struct td_lagging_list *risks, void (*changed)(void *userdata),
				void *userdata);

/* Cancels all requests. Accepts NULL, and returns NULL. */
struct td_pauser *td_pauser_free(struct td_pauser *pauser);

/* True if a batch is under way. Accepts NULL. */
bool td_pauser_is_busy(const struct td_pauser *pauser);

/* True if any pause has been requested. Accepts NULL. */
bool td_pauser_has_requested(const struct td_pauser *pauser);

/* Looks for changefeeds whose checkpoints have jumped, without a batch. */
void td_pauser_look_for_jumps(struct td_pauser *pauser);

/* True if the last look has failed at least ago_ms ago, as it can during an election. */
bool td_pauser_look_has_failed(const struct td_pauser *pauser, int64_t ago_ms);

/* Begins a batch, unless the report could not be written before. No pause of it is requested after
 * until_ms. The pauser must not be busy. */
void td_pauser_begin(struct td_pauser *pauser, const struct td_strv *changefeeds, int64_t until_ms);

#endif
