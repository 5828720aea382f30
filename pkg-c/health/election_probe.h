/* Looks for an election whose winner is no member of the cluster. A process of the new architecture
 * campaigns at once, but registers only when all classic captures have gone. If it wins, nothing
 * replicates until then, so each wait of a hook or a new pod prolongs the outage.
 *
 * A round finds such a winner if:
 *  1. A pod's TiCDC calls itself the coordinator.
 *  2. Its metrics show no part in any changefeed. An owner whose resignation hangs still has its
 *     processors, even without tables.
 *  3. A moment later, no member of the cluster is the coordinator. An ordinary
 *     winner is listed at once.
 *  4. The process still calls itself the coordinator, so it has not resigned meanwhile.
 *
 * A round never fails: what it cannot read counts against the finding. */
#ifndef TD_HEALTH_ELECTION_PROBE_H
#define TD_HEALTH_ELECTION_PROBE_H

#include "view/view.h"

struct td_election_probe;

/* `winner` is the pod of the unregistered winner, or "". */
typedef void (*td_election_probe_fn)(const char *winner, void *userdata);

/* True if this reading of the captures shows that no member is the coordinator. */
bool td_election_is_open(const struct td_reading *list);

/* Starts a round. `done` runs once, from the event loop, and the probe then frees itself. */
struct td_election_probe *td_election_probe_start(const struct td_context *context,
						  td_election_probe_fn done, void *userdata);

/* Cancels a round without its callback. Accepts NULL, and returns NULL. */
struct td_election_probe *td_election_probe_cancel(struct td_election_probe *probe);

#endif
