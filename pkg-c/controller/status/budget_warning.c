/* Warns with an Event while disruption budgets block node drains. The Event takes its text from the
 * SidecarTemplate's condition EvictionAllowed, which has the API server's refusal and the fix. */
#include "controller/status/budget_warning.h"

#include "base/text.h"

/* An Event expires after an hour, so a lasting refusal gets a new one at this period. */
#define WARN_PERIOD_MS 3000000

void td_budget_warning_reconcile(struct td_budget_warning *warning,
				 const struct td_kube_object *template,
				 const struct td_check_snapshot *checks, struct td_clock *clock)
{
	const struct td_object_reference subject = {"drain.ticdc.dev/v1alpha1", "SidecarTemplate",
						    template->name, template->uid};
	const struct td_condition *refusal = checks->conditions[TD_CONDITION_EVICTION_ALLOWED];
	char message[TD_MESSAGE_MAX];

	if (!checks->budget_blocks) {
		warning->warn_ms = 0;
		return;
	}
	if (!refusal || !td_clock_reached_or_wake(clock, warning->warn_ms))
		return;
	warning->warn_ms = clock->now_ms + WARN_PERIOD_MS;
	td_snprintf_utf8(message, sizeof(message),
			 "node drains are blocked although all TiCDC pods are Ready, because %s",
			 refusal->message);
	td_event_record_for(warning->context, &subject, "Warning", "EvictionsRefused", message);
}
