/* Repeats the checkpoints of the changefeeds at risk as text, in the log and in the Warning
 * RowsAtRisk. A pod's report may never be written, and an older CRD drops its list. */
#ifndef TD_DRAIN_RISK_WARNING_H
#define TD_DRAIN_RISK_WARNING_H

#include "api/context.h"
#include "messages/lagging.h"

/* To initialize the struct, set the first three members, and zero the rest. */
struct td_risk_warning {
	const struct td_context *context;
	/* Runs from the event loop when the API server has responded. */
	void (*changed)(void *userdata);
	void *userdata;
	bool is_sent;
	/* The request that creates the Event, while it is in flight. */
	struct td_kube_call *call;
};

void td_risk_warning_done(struct td_risk_warning *warning);

/* Warns once, as soon as the list of the changefeeds at risk is not empty. */
void td_risk_warning_send(struct td_risk_warning *warning, const struct td_lagging_list *risks);

#endif
