/* Repeats the checkpoints of the changefeeds at risk as text, in the log and in the Warning
 * RowsAtRisk. A pod's report may never be written, and a CRD that was not upgraded may prune its
 * list. */
#ifndef TD_REPORTS_RISK_WARNING_H
#define TD_REPORTS_RISK_WARNING_H

#include "api/context.h"
#include "messages/lagging.h"

/* To initialize the struct, set the context, and zero the rest. */
struct td_risk_warning {
	const struct td_context *context;
	bool is_sent;
};

/* Warns once, as soon as the list of the changefeeds at risk is not empty. */
void td_risk_warning_send(struct td_risk_warning *warning, const struct td_lagging_list *risks);

#endif
