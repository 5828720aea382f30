/* Keeps the parts of a changefeed's record up to date that concern its "followers": the tables that
 * would leave the capture after its maintainer (core/tables_first.h). This module does no I/O. */
#ifndef TD_HEALTH_FOLLOWERS_H
#define TD_HEALTH_FOLLOWERS_H

#include "core/changefeed.h"

/* Records a read of the maintainer here. Call it before has_maintainer_here is updated. */
void td_followers_observe_maintainer(struct td_known_changefeed *changefeed,
				     const struct td_operator_counts *counts, int64_t now_ms);

/* Forgets all that is known of the maintainer here. */
void td_followers_forget_maintainer(struct td_known_changefeed *changefeed);

/* Records the tables here, after the maintainer of the same read. `tables` may be NULL. */
void td_followers_observe_tables(struct td_known_changefeed *changefeed,
				 const struct td_dispatcher_counts *tables);

#endif
