/* Implements missing_hook.h. */
#include "messages/missing_hook.h"

#include "messages/drain_phrases.h"

/* True if TiCDC's early end is all that went wrong. Other results have a cause of their own. */
static bool is_cut_short(const struct td_core *core)
{
	if (core->state == TD_STATE_UNRESPONSIVE)
		return td_core_has_stopped_listening(core);
	return core->state == TD_STATE_DIED || core->state == TD_STATE_GONE;
}

void td_missing_hook_describe(const struct td_core *core, const char *pod, uint32_t checksum,
			      struct td_drain_status *status)
{
	char work[96];

	status->is_fault = true;
	status->is_hook_missing = true;
	status->hook_checksum = checksum;
	if (status->phase == TD_PHASE_DRAINED)
		set_message(status,
			    "%s was empty in time, but " TD_MISSING_HOOK_FACT
			    ", so the next pod may stop with its work. " TD_MISSING_HOOK_CURE,
			    pod);
	else if (!is_cut_short(core))
		set_message(status, "%s. Also, " TD_MISSING_HOOK, status->message);
	else if (td_drain_holds_work(core))
		set_message(status,
			    "%s stops UNDRAINED: " TD_MISSING_HOOK_FACT
			    ". %s. " TD_MISSING_HOOK_CURE,
			    pod, td_drain_format_last_read(core, work));
	else
		set_message(status, "%s stops, possibly undrained: " TD_MISSING_HOOK, pod);
}
