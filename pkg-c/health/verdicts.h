/* Adds up the figures of a drain's changefeeds for the core, and their risks (core/risks.c) for the
 * report. This module has no rules of its own, and does no I/O. */
#ifndef TD_HEALTH_VERDICTS_H
#define TD_HEALTH_VERDICTS_H

#include "core/needs.h"
#include "core/risks.h"
#include "health/known_changefeeds.h"
#include "messages/lagging.h"

/* Finds what the core needs to know of the changefeeds. */
void td_verdicts_summarize(const struct td_known_changefeeds *known, struct td_capture_health *ret);

/* True if any running changefeed may stand still by the fault of another capture's tables. `tables`
 * follows that capture's metrics. */
bool td_verdicts_find_still_tables(const struct td_known_changefeeds *known,
				   const struct td_checkpoints *tables);

/* Replaces *ret with the changefeeds for the report, sorted and cut. The list is empty unless
 * TiCDC can lose rows. Until the pod terminates, it has only those whose followers met a new table.
 */
void td_verdicts_list_risks(const struct td_known_changefeeds *known, const struct td_core *core,
			    struct td_lagging_list *ret);

#endif
