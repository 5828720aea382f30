/* Implements missing_hook.h. */
#include "messages/missing_hook.h"

#include "core/facts.h"
#include "core/wait_reason.h"
#include "core/status.h"
#include "messages/drain_phrases.h"
#include "messages/drain_status.h"

/* True if TiCDC's early end is all that went wrong. Other results have a cause of their own. */
static bool is_cut_short(const struct td_core *core)
{
	const struct td_core_status drain = td_core_status(core);

	if (drain.state == TD_STATE_UNRESPONSIVE)
		return td_core_has_stopped_listening(core);
	return drain.state == TD_STATE_DIED || drain.state == TD_STATE_GONE;
}

const struct td_advice *td_missing_hook_advice(enum td_hook_fault fault)
{
	static const struct td_advice never_came = {
		.fact = "TiCDC's preStop hook never reached the sidecar",
		.cure = "Put curl 7.71 or later into TiCDC's image, or set the Helm value "
			"ticdc.hook to a command that works there (docs/install.md)"};
	static const struct td_advice left_early = {
		.fact = "TiCDC's preStop hook left before the sidecar had released it",
		.cure = "Remove any time limit from the Helm value ticdc.hook: it must read the "
			"response to its end (docs/install.md)"};

	return fault == TD_HOOK_FAULT_LEFT_EARLY ? &left_early : &never_came;
}

void td_missing_hook_describe(const struct td_core *core, const char *pod, enum td_hook_fault fault,
			      struct td_drain_status *status)
{
	const struct td_advice *advice = td_missing_hook_advice(fault);
	char work[96];

	status->is_fault = true;
	status->hook_fault = fault;
	if (td_phase_has_proof(status->phase))
		set_message(status, "%s %s in time, but %s, so the next pod may stop with its work",
			    pod, status->phase == TD_PHASE_DRAINED ? "was empty" : "had no table",
			    advice->fact);
	else if (!is_cut_short(core))
		set_message(status, "%s. Also, %s", status->message, advice->fact);
	else if (td_core_has_work(core))
		set_message(status, "%s stops UNDRAINED: %s. %s", pod, advice->fact,
			    td_drain_format_last_read(core, work));
	else
		set_message(status, "%s stops, possibly undrained: %s", pod, advice->fact);
	set_message(status, "%s. %s", status->message, advice->cure);
}
