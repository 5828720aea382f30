/* See prestop_policy.h. */
#include "sidecar/prestop_policy.h"

#include "base/log.h"

#define RESTART_MS 5000 /* so long the sidecar waits for the hook of a container that has ended: it may have restarted */

static void open_gate(struct td_hooks *hooks, const struct td_summary *summary)
{
	td_log(summary->is_fault ? TD_LOG_WARN : TD_LOG_INFO, "gate_opened", "pod", hooks->context->pod_name, "phase",
	       summary->phase, "reason", summary->reason, "message", summary->message, NULL);
	td_gate_open(hooks->gate, TD_HOOK_TICDC, summary->message);
	hooks->opened_ms = td_loop_now_ms(hooks->context->loop);
	hooks->was_asked = true;
}

/* All its time is over, and it stays shut until the kubelet loses patience. */
static bool stays_shut(const struct td_hooks *hooks)
{
	const struct td_core *core = td_target_core(hooks->target);

	return core->state == TD_STATE_TIMED_OUT && core->goal.hook_waits && hooks->ending->stays_shut;
}

/* An end without a proof: policy decides. */
static bool may_stop(const struct td_hooks *hooks, int64_t now_ms)
{
	const struct td_core *core = td_target_core(hooks->target);

	return td_core_is_empty(core, now_ms) || (td_state_is_end(core->state) && !stays_shut(hooks));
}

/* It waits, and the other one has had time to come. */
static bool has_waited_alone(struct td_hooks *hooks, enum td_hook hook, int64_t span_ms, int64_t now_ms)
{
	int64_t left = td_gate_waiting_since_ms(hooks->gate, hook);

	if (left == INT64_MAX)
		return false;
	left += span_ms - now_ms;
	if (left > 0)
		td_timer_arm(hooks->timer, left);
	return left <= 0;
}

static void dismiss_alone(struct td_hooks *hooks, enum td_hook hook, int64_t now_ms)
{
	if (has_waited_alone(hooks, hook, TD_HOOK_ALONE_MS, now_ms))
		td_gate_open(hooks->gate, hook, "this container restarts, the pod does not stop: nothing is moved");
}

void td_hooks_serve(struct td_hooks *hooks, int64_t now_ms)
{
	const struct td_core *core = td_target_core(hooks->target);
	const struct td_summary *summary = td_target_summary(hooks->target);

	if (!hooks->ending->ends) {
		hooks->opened_ms = INT64_MAX; /* of an end that was only assumed */
		dismiss_alone(hooks, TD_HOOK_TICDC, now_ms);
		dismiss_alone(hooks, TD_HOOK_SIDECAR, now_ms);
		return;
	}
	td_gate_tell(hooks->gate, summary->message);
	if (core->goal.hook_waits && may_stop(hooks, now_ms))
		open_gate(hooks, summary);
	/* Mine waits for TiCDC's, or until that can no more be expected; and then for the last word. */
	if (td_gate_waiting_since_ms(hooks->gate, TD_HOOK_TICDC) != INT64_MAX)
		return;
	if (hooks->opened_ms == INT64_MAX) {
		if ((core->state != TD_STATE_DRAINED && !td_state_is_end(core->state)) ||
		    !(core->goal.is_down || has_waited_alone(hooks, TD_HOOK_SIDECAR, TD_HOOK_ALONE_MS, now_ms)))
			return;
		hooks->opened_ms = now_ms; /* TiCDC's container has ended already */
	}
	if (!hooks->was_asked && !has_waited_alone(hooks, TD_HOOK_SIDECAR, RESTART_MS, now_ms))
		return;
	if (td_target_is_told(hooks->target) || now_ms >= hooks->opened_ms + TD_LAST_REPORT_MS)
		td_gate_open(hooks->gate, TD_HOOK_SIDECAR, "the drain is over");
	else
		td_timer_arm(hooks->timer, hooks->opened_ms + TD_LAST_REPORT_MS - now_ms);
}

bool td_hooks_are_over(const struct td_hooks *hooks)
{
	return hooks->opened_ms != INT64_MAX || stays_shut(hooks);
}
