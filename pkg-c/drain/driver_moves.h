/* Has moves/executor.h carry out the core's requests to move single tables. */
#ifndef TD_DRAIN_DRIVER_MOVES_H
#define TD_DRAIN_DRIVER_MOVES_H

#include "drain/driver_state.h"

/* Begins a pass of single moves. A pass with nothing to move is no failure. */
void td_driver_begin_pass(struct td_driver *driver, const struct td_request *request,
			  const struct td_ticdc_endpoint *through);

/* Keeps the moves in flight to what the core now wants. */
void td_driver_steer_moves(struct td_driver *driver);

#endif
