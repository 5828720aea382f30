/* Repairs and rebalances a TiCDC cluster that the sidecars drain move by move (TD_FAMILY_MANAGED),
 * while no pod is terminating. It starts the maintainers that an interrupted drain has left on no
 * capture, removes that drain from the Lease, and moves a fair share of work to an empty capture.
 *
 * It acts only if the Lease exists, and the first such drain creates the Lease. In any other
 * cluster it costs one read of the Lease after each rollout. */
#ifndef TD_MANAGED_IDLE_SCHEDULERS_H
#define TD_MANAGED_IDLE_SCHEDULERS_H

#include "managed/lease.h"
#include "managed/managed.h"

struct td_idle_schedulers;

/* Both arguments are borrowed. */
struct td_idle_schedulers *td_idle_schedulers_new(const struct td_managed_options *options,
						  struct td_lease *lease);
/* Stops and frees `idle`. Always returns NULL. */
struct td_idle_schedulers *td_idle_schedulers_free(struct td_idle_schedulers *idle);

/* Advances the repair and rebalancing of the cluster. Call it every second while the local capture
 * is not being drained. `capture` is the local capture's ID, or "" if the ID is unknown or the
 * capture must get no work. */
void td_idle_schedulers_tick(struct td_idle_schedulers *idle, const char *capture,
			     bool any_terminating, bool lease_is_taken);

/* Processes a new list of all captures. `maintained` names the changefeeds that have a maintainer,
 * or is NULL if some capture has not responded. */
void td_idle_schedulers_observe(struct td_idle_schedulers *idle, const struct td_strv *maintained);

/* Stops repairing and rebalancing at once, so that a drain can begin. The Lease is not released. */
void td_idle_schedulers_stop(struct td_idle_schedulers *idle);

#endif
