/* Finds one changefeed ("keyspace/name") in a value of the view. This module does no I/O. */
#ifndef TD_VIEW_LOOKUPS_H
#define TD_VIEW_LOOKUPS_H

#include "ticdc/client.h"

/* Returns the changefeed's entry in a sorted list, or NULL. */
const struct td_changefeed *td_changefeed_find(const struct td_changefeed *changefeeds,
					       size_t count, const char *changefeed);

/* Returns the counts of the changefeed's tables on the capture, or NULL if it has none there. */
const struct td_dispatcher_counts *td_load_find_tables(const struct td_capture_load *load,
						       const char *changefeed);

/* Returns the counts of its moves and DDLs there, which are all 0 if it has no such metrics. */
const struct td_operator_counts *td_load_operators_of(const struct td_capture_load *load,
						      const char *changefeed);

bool td_load_executes_ddl(const struct td_capture_load *load, const char *changefeed);

#endif
