/* The schedulers that a managed TiCDC needs while no pod is terminating. They place the changefeeds
 * that an interrupted drain has left without a maintainer, clear that drain from the Lease, and
 * give an empty capture its share.
 *
 * They act only if the Lease exists, and only the first managed drain creates it. Otherwise they
 * cost one read of the Lease after each rollout. */
#ifndef TD_MANAGED_IDLE_SCHEDULERS_H
#define TD_MANAGED_IDLE_SCHEDULERS_H

#include "managed/lease.h"
#include "managed/managed.h"

struct td_idle_schedulers;

/* Both arguments are borrowed. */
struct td_idle_schedulers *td_idle_schedulers_new(const struct td_managed_options *options,
						  struct td_lease *lease);
/* Returns NULL. */
struct td_idle_schedulers *td_idle_schedulers_free(struct td_idle_schedulers *idle);

/* Runs the schedulers. Call it every second while the local capture is not being drained. `capture`
 * is the local capture's ID, or "" if the ID is unknown or the capture must get no work. */
void td_idle_schedulers_tick(struct td_idle_schedulers *idle, const char *capture,
			     bool any_terminating, bool lease_is_taken);

/* Processes a new list of all captures. maintained has the changefeeds that have a maintainer, or
 * is NULL if a capture has not responded. */
void td_idle_schedulers_observe(struct td_idle_schedulers *idle, const struct td_strv *maintained);

/* Stops immediately, to make way for a drain. It does not release the Lease. */
void td_idle_schedulers_stop(struct td_idle_schedulers *idle);

#endif
