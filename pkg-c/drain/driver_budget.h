/* Gives a drain its shares of TiCDC's connections (moves/budget.h), and tells the core whether they
 * suffice. */
#ifndef TD_DRAIN_DRIVER_BUDGET_H
#define TD_DRAIN_DRIVER_BUDGET_H

#include "drain/driver_state.h"

/* True if the shares depend on the cluster's size, and this drain has not read that. */
bool td_driver_lacks_cluster_size(const struct td_driver *driver);

/* Records the cluster's size from a survey of the metrics. Returns false with *err set if that does
 * not show it. */
bool td_driver_note_cluster_size(struct td_driver *driver, const struct td_survey *survey,
				 struct td_error *err);

/* Sets the shares of the driver's accounts, and known->drain.lacks_connections. */
void td_driver_share_connections(struct td_driver *driver);

/* Leaves nothing to spend, because an earlier process may have spent all before this driver began.
 */
void td_driver_exhaust_connections(struct td_driver *driver);

#endif
