/* Runs the basic scheduler and the balance scheduler while no pod is terminating.
 *
 * This is needed only if TiCDC has no working drain API (TD_FAMILY_MANAGED). The sidecars then
 * record their drains in a Lease. This module acts only if that Lease exists, and also removes
 * outdated entries from it. */
#ifndef TD_MANAGED_IDLE_SCHEDULERS_H
#define TD_MANAGED_IDLE_SCHEDULERS_H

#include "base/text.h"
#include "managed/lease.h"
#include "managed/options.h"

struct td_idle_schedulers;

/* Both arguments are borrowed. */
struct td_idle_schedulers *td_idle_schedulers_new(const struct td_managed_options *options,
						  struct td_lease *lease);
/* Stops and frees `idle`. Always returns NULL. */
struct td_idle_schedulers *td_idle_schedulers_free(struct td_idle_schedulers *idle);

/* Advances the repairs and the rebalancing. Call it every second while the local capture is not
 * being drained.
 *
 * `capture` is the local capture's ID, or "" if the ID is unknown or the capture must get no
 * work. */
void td_idle_schedulers_tick(struct td_idle_schedulers *idle, const char *capture,
			     bool any_terminating, bool lease_is_taken);

/* Call this after each new list of captures. If this module has asked for that list, it starts a
 * maintainer for each changefeed that has none. If all have a maintainer, it rebalances the work.
 *
 * `maintained` names the changefeeds that have a maintainer, or is NULL if some capture has not
 * responded. */
void td_idle_schedulers_observe(struct td_idle_schedulers *idle, const struct td_strv *maintained);

/* Immediately stops all repairs and rebalancing, so that a drain can begin. The Lease is not
 * released, because the drain needs it next. */
void td_idle_schedulers_stop(struct td_idle_schedulers *idle);

#endif
