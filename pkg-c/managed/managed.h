/* Drains a capture of a TiCDC that has no working drain API but can move one maintainer or table on
 * request (TD_FAMILY_MANAGED). This module stands in for the missing API: it moves the work, and
 * reports the remaining work and each capture's liveness. The drain's state machine can therefore
 * treat such a TiCDC like any other.
 *
 * The sidecars take turns through a Lease (managed/lease.h). Between drains they run the basic and
 * the balance scheduler (managed/idle_schedulers.h). */
#ifndef TD_MANAGED_MANAGED_H
#define TD_MANAGED_MANAGED_H

#include "base/text.h"
#include "managed/options.h"

/* The timeout for fetching each capture's table and maintainer counts during a drain. */
#define TD_LOADS_MS 2000

struct td_managed;

/* The pointers in options are borrowed, and must outlive the result. */
struct td_managed *td_managed_new(const struct td_managed_options *options);
/* Frees `managed`, which may be NULL. Always returns NULL. */
struct td_managed *td_managed_free(struct td_managed *managed);

/* Returns whether a capture is Alive, Draining or Stopping (enum td_liveness), as the sidecars have
 * recorded in the Lease. For the local capture, the result is current even if the Lease cannot be
 * written. */
int td_managed_liveness(const struct td_managed *managed, const char *capture);

/* Begins or continues the drain. Call it repeatedly, or the drain is abandoned. `through` is the
 * capture to send the move requests to. Its strings are borrowed.
 *
 * Returns how much work is left. The result is 0 only once the metrics show no work, all moves have
 * finished, and td_managed_liveness() reports Stopping. */
int64_t td_managed_drain(struct td_managed *managed, const struct td_ticdc_endpoint *through);

/* Call this when options.nodes has a new list of captures. `maintained` names the changefeeds that
 * have a maintainer, or is NULL if some capture has not responded.
 *
 * Sets peers->slot_pod to the pod whose turn it is to drain.
 *
 * If a terminating pod's work has nowhere else to go, drained captures may take work again, and are
 * added to peers->available. */
void td_managed_observe(struct td_managed *managed, const struct td_strv *maintained,
			struct td_peers *peers);

#endif
