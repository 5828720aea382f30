/* The Event has a fixed name, so a restarted sidecar or a helper does not repeat it. */
#include "reports/risk_warning.h"

#include "base/log.h"

#include <inttypes.h>

static void log_risks(const struct td_lagging_list *risks, const char *pod)
{
	for (size_t i = 0; i < risks->count; i++) {
		char tso[24];

		td_snprintf_utf8(tso, sizeof(tso), "%" PRIu64, risks->at[i].checkpoint_tso);
		td_log(TD_LOG_WARN, "rows_at_risk", "pod", pod, "changefeed", risks->at[i].name,
		       "checkpointTs", tso, "message",
		       "TiCDC may lose rows of this changefeed after this checkpoint. See "
		       "docs/operations.md#find-and-repair-lost-rows",
		       NULL);
	}
}

static void create_event(const struct td_context *context, const struct td_lagging_list *risks)
{
	const struct td_object_reference pod = {"v1", "Pod", context->pod_name, context->pod_uid};
	char message[TD_MESSAGE_MAX];

	td_lagging_list_describe_risks(risks, context->pod_name, message);
	td_event_warn_urgently(context, &pod, "RowsAtRisk", message);
}

void td_risk_warning_send(struct td_risk_warning *warning, const struct td_lagging_list *risks)
{
	if (warning->is_sent || !risks->count)
		return;
	warning->is_sent = true;
	log_risks(risks, warning->context->pod_name);
	create_event(warning->context, risks);
}
