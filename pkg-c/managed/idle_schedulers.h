/* What a managed TiCDC needs when nobody leaves. A drain that was left undone, because its capture
 * died, may have left changefeeds without a maintainer: they are placed, and the record is cleared.
 * And a process that is empty gets its share.
 *
 * Only where the Lease exists: it is made by the first drain of a managed cluster, and by nobody
 * else. So elsewhere this costs one read of it after each rollout. */
#ifndef TD_MANAGED_IDLE_SCHEDULERS_H
#define TD_MANAGED_IDLE_SCHEDULERS_H

#include "managed/lease.h"
#include "managed/managed.h"

struct td_idle_schedulers;

struct td_idle_schedulers *td_idle_schedulers_new(const struct td_managed_options *options,
						  struct td_lease *lease); /* both are borrowed */
struct td_idle_schedulers *
td_idle_schedulers_free(struct td_idle_schedulers *idle); /* returns NULL */

/* Does what is next; to be called every second while my capture is not being drained. capture:
 * mine; "" while it is not known. */
void td_idle_schedulers_tick(struct td_idle_schedulers *idle, const char *capture,
			     bool any_terminating, bool lease_is_taken);

/* See td_managed_observe(). */
void td_idle_schedulers_observe(struct td_idle_schedulers *idle, const struct td_strv *maintained);

/* At once: a drain comes first. The Lease may still be ours. */
void td_idle_schedulers_stop(struct td_idle_schedulers *idle);

#endif
