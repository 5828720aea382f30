/* Implements resume_events.h. */
#include "autopause/resume_events.h"

#include "base/log.h"
#include "messages/drain_types.h"

static void record_event(const struct td_context *context, const char *report_name,
			 const char *type, const char *reason, const char *message)
{
	const struct td_kube_object *report = td_informer_get(context->drains, report_name);

	if (report)
		td_event_record_for(context,
				    &(struct td_object_reference){"drain.ticdc.dev/v1alpha1",
								  "DrainRequest", report->name,
								  report->uid},
				    type, reason, message);
}

void td_announce_pause(const struct td_context *context, const char *report,
		       const struct td_pause *pause)
{
	bool has_ended_uncured =
		pause->state == TD_PAUSE_ENDED && (pause->reason == TD_PAUSE_MANAGER_STAYS ||
						   pause->reason == TD_PAUSE_CHECKPOINT_JUMPED);
	char message[TD_MESSAGE_MAX];

	td_log(TD_LOG_INFO, "pause", "changefeed", pause->changefeed, "state",
	       td_pause_state_name(pause->state), "message", pause->message, NULL);
	if (has_ended_uncured) {
		td_snprintf_utf8(message, sizeof(message),
				 "ticdc-drain has resumed the changefeed %s, but %s",
				 pause->changefeed, pause->message);
		record_event(context, report, "Warning", "ChangefeedResumed", message);
	} else if (pause->state == TD_PAUSE_ENDED && pause->reason == TD_PAUSE_CHECKPOINT_LOST) {
		td_snprintf_utf8(message, sizeof(message),
				 "ticdc-drain cannot resume the changefeed %s: %s",
				 pause->changefeed, pause->message);
		record_event(context, report, "Warning", "RowsAtRisk", message);
	} else if (pause->reason == TD_PAUSE_TAKEN_OVER) {
		td_snprintf_utf8(message, sizeof(message),
				 "ticdc-drain leaves the changefeed %s paused, because TiCDC shows "
				 "that someone else has paused it, too. To resume it: kubectl "
				 "ticdc-drain resume %s",
				 pause->changefeed, pause->changefeed);
		record_event(context, report, "Warning", "PauseTakenOver", message);
	}
}

void td_announce_resumes(const struct td_context *context, const char *report,
			 const struct td_name_list *changefeeds)
{
	char message[TD_MESSAGE_MAX];

	if (!changefeeds->count)
		return;
	td_snprintf_utf8(message, sizeof(message), "ticdc-drain has resumed the changefeed%s %s",
			 changefeeds->count > 1 ? "s" : "", changefeeds->text);
	record_event(context, report, "Normal", "ChangefeedResumed", message);
}
