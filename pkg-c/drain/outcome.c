/* See outcome.h. */
#include "drain/outcome.h"

#include <stdio.h>
#include <string.h>

/* A sidecar that starts anew, or whose pod another one has drained so far, finds less than there was at first. */
static void add_told(const struct td_drain *told, struct td_core *core)
{
	struct td_counts *initial = &core->initial;

	if (!told || !told->process[0] || strcmp(told->process, core->status.id) != 0)
		return;
	if (initial->maintainers < told->initial.maintainers)
		initial->maintainers = told->initial.maintainers;
	if (initial->dispatchers < told->initial.dispatchers)
		initial->dispatchers = told->initial.dispatchers;
}

/* A kubelet may restart TiCDC's container before it stops the pod. The report stays about the process that ended with work, and so remembers it.
 * A classic capture also gets a new id without a restart, so there another id proves nothing. */
static bool was_replaced(const struct td_drain *told, const struct td_core *core)
{
	return core->goal.pod_leaves && core->family != TD_FAMILY_CLASSIC && told && told->process[0] && !told->is_drained &&
	       td_counts_hold_work(&told->initial) && strcmp(told->process, core->status.id) != 0;
}

static void say_replaced(const struct td_account_from *from, struct td_core *core, struct td_summary *summary)
{
	memcpy(core->status.id, from->told->process, sizeof(core->status.id));
	core->initial_known = false;
	if (strcmp(summary->phase, "Drained") != 0)
		return;
	*summary = (struct td_summary){.phase = "Undrained", .reason = "CaptureGone", .is_fault = true};
	(void)snprintf(summary->message, sizeof(summary->message),
		       "%.150s stops UNDRAINED: its capture has ended before it was drained. No work is left in the pod now",
		       from->pod_name);
}

/* Which no other port or certificate would change. */
static void say_not_running(const struct td_core *core, const char *pod, struct td_summary *summary)
{
	summary->reason = "NotRunning";
	(void)snprintf(summary->message, sizeof(summary->message),
		       "%s%.110s%s: its TiCDC does not run (kubectl describe pod %.110s)",
		       core->goal.dry_run ? "could not look at " : "", pod, core->goal.dry_run ? "" : " was NOT drained",
		       pod);
}

void td_account(const struct td_account_from *from, struct td_core *ret_core, struct td_summary *ret_summary)
{
	const struct td_core *core = from->core;
	bool is_silent = core->state == TD_STATE_UNRESPONSIVE;

	*ret_core = *core;
	add_told(from->told, ret_core);
	td_summary_make(ret_core, from->pod_name, from->changefeeds, from->now_ms, ret_summary);
	if (is_silent && !core->goal.pod_leaves && from->pod && td_pod_of(from->pod)->is_down)
		say_not_running(core, from->pod_name, ret_summary);
	if (is_silent && from->told && from->told->is_over && from->told->is_drained) {
		*ret_summary = (struct td_summary){.phase = "Drained", .reason = "ProvenEmpty"};
		(void)snprintf(ret_summary->message, sizeof(ret_summary->message),
			       "%.250s is empty: another pod's sidecar has drained it", from->pod_name);
	}
	if (from->ending->stays_shut && from->now_ms >= from->ending->deadline_ms && !td_state_is_end(core->state) &&
	    strcmp(ret_summary->phase, "Drained") != 0)
		ret_summary->reason = "TimedOut";
	if (was_replaced(from->told, core))
		say_replaced(from, ret_core, ret_summary);
}
