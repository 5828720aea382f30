/* Decides when the captures that could take this capture's work are gone. For coordinator/ alone.
 *
 * A draining capture never becomes TiCDC's coordinator. Without a peer nothing replicates until
 * its pod restarts, so the gate must not hold that pod. TiCDC cannot be relied on to report the
 * loss: requests hang on a dead coordinator until its lease ends, and dead captures stay listed.
 * So the peers are probed directly, in every state, whenever none has shown a sign of life.
 *
 * What holds:
 *  - the drain ends at most 25 s after the loss;
 *  - a single peer that responds, or that cannot be judged, prevents that;
 *  - a drain that TiCDC's coordinator keeps responding to sends no probe. */
#ifndef TD_COORDINATOR_PEER_LOSS_H
#define TD_COORDINATOR_PEER_LOSS_H

#include "coordinator/core.h"

/* Resets the tracking, so that the peers count as alive now. */
void td_peer_loss_reset(struct td_core *core);

/* Records a successful response of any kind. Call it before the core stores the response. */
void td_peer_loss_observe(struct td_core *core, const struct td_response *response);

/* True if the loss has lasted long enough to end the drain. Requests the probe when it is due. */
bool td_peer_loss_is_confirmed(struct td_core *core);

#endif
