/* Stores what Kubernetes and TiCDC say in the core, and keeps the clocks that say since when. It
 * decides nothing about the drain. core.c passes on only responses that belong to the present drain
 * and process. */
#ifndef TD_CORE_OBSERVATIONS_H
#define TD_CORE_OBSERVATIONS_H

#include "core/core_state.h"

void td_observe_desired(struct td_core *core, const struct td_desired *desired);
void td_observe_success(struct td_core *core, const struct td_response *response);

/* Also chooses another route for the next requests, if this route keeps failing. */
void td_observe_failure(struct td_core *core, const struct td_response *response);

/* Records that a first attempt has had no response within FIRST_TIMEOUT_MS. */
void td_observe_timeout(struct td_core *core, enum td_request_kind kind);

/* True if this response is the first status of the process, and shows that it drains already. An
 * earlier sidecar may then have moved tables. Call it before the response is handled. */
bool td_core_finds_drain_begun(const struct td_core *core, const struct td_response *response);

#endif
