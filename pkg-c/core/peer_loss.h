/* Detects that all other captures (the "peers") are gone, so that none can take the local capture's
 * work.
 *
 * The drain must then give up quickly, and does so within 25 s. A draining capture cannot become
 * TiCDC's coordinator, so nothing replicates until its pod restarts.
 *
 * TiCDC does not report the loss reliably: dead captures stay listed, and requests to a dead
 * coordinator hang. So the sidecar probes the peers directly when no response has recently come
 * from any of them. The drain goes on if even one peer may be alive. */
#ifndef TD_CORE_PEER_LOSS_H
#define TD_CORE_PEER_LOSS_H

#include "core/core_state.h"

/* Checks a successful response for signs that other captures are alive or gone. Call it before the
 * response is stored in the core. */
void td_peer_loss_observe(struct td_core *core, const struct td_response *response);

/* Schedules a probe of the other captures if none has been heard from for a while. */
void td_peer_loss_watch(struct td_core *core);

/* True if all other captures have been unreachable for long enough to end the drain. */
bool td_peer_loss_is_confirmed(const struct td_core *core);

/* Schedules the probes that td_peer_loss_has_live_peer() needs if a listed capture is silent. */
void td_peer_loss_probe_in_doubt(struct td_core *core);

/* True if another capture responds, as opposed to being only listed: TiCDC lists a frozen or dead
 * capture for up to 15 s. */
bool td_peer_loss_has_live_peer(const struct td_core *core);

#endif
