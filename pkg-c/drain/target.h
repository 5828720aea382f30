/* One capture, all that is wanted of it, and all that does it: the goal, the coordinator core with its driver, the words for what it is at,
 * and the objects that say so. A sidecar has one target for its own pod, and one for each pod that it stands in for (daemon/remote_drain.h). */
#ifndef TD_DRAIN_TARGET_H
#define TD_DRAIN_TARGET_H

#include "drain/termination.h"
#include "api/context.h"
#include "api/drain_status.h"

struct td_target;

/* memory: see td_core_init(). changed: something may have become of it; called from the loop, never from inside a function below. */
struct td_target *td_target_new(const struct td_context *context, const struct td_memory *memory,
				void (*changed)(void *userdata), void *userdata);
struct td_target *td_target_free(struct td_target *target); /* gives up what is under way; NULL is fine; returns NULL */

/* Looks at what is wanted now: by the pod's end, and by the request that is open for it. hook_waits: TiCDC's hook, for permission. */
void td_target_look(struct td_target *target, const struct td_ending *ending, bool hook_waits);

/* See td_driver_manage(). */
void td_target_manage(struct td_target *target);

const struct td_core *td_target_core(const struct td_target *target);
const struct td_summary *td_target_summary(const struct td_target *target); /* as of the last look */

/* Lets the objects say that. is_over: the pod stops now, and this is the last word. It is an event of the pod, too. */
void td_target_tell(struct td_target *target, bool is_over);
bool td_target_is_told(const struct td_target *target); /* all last words are written, or will never be */

#endif
