/* Decides when all other captures (the peers) are gone, so that none can take the local capture's
 * work. Only coordinator/ includes this file.
 *
 * A draining capture never becomes TiCDC's coordinator. Without a peer, nothing replicates until
 * the draining pod restarts, so the preStop hook must not hold that pod. TiCDC cannot be relied on
 * to report the loss: requests to a dead coordinator hang until its lease ends, and dead captures
 * stay listed. So the core probes the peers directly, in every state, whenever none has shown a
 * sign of life.
 *
 * The drain ends at most 25 s after the loss. A single peer that responds, or whose state is
 * unknown, keeps the drain going. No probe is sent while TiCDC's coordinator keeps responding to
 * the drain request. */
#ifndef TD_COORDINATOR_PEER_LOSS_H
#define TD_COORDINATOR_PEER_LOSS_H

#include "coordinator/core.h"

/* Forgets that the other captures were unreachable, and treats them as alive now. */
void td_peer_loss_reset(struct td_core *core);

/* Checks a successful response for signs that other captures are alive or gone. Call it before the
 * response is stored in the core. */
void td_peer_loss_observe(struct td_core *core, const struct td_response *response);

/* True if all other captures have been unreachable for long enough to end the drain. Also schedules
 * the next probe of those captures when it is due. */
bool td_peer_loss_is_confirmed(struct td_core *core);

#endif
