/* Implements prestop_policy.h. No DrainRequest status and no other daemon can release a hook. */
#include "sidecar/prestop_policy.h"

#include <string.h>

/* How long the sidecar's own preStop hook waits at least if TiCDC's hook never came. The kubelet
 * may restart TiCDC's container, whose hook then needs the sidecar. */
#define RESTART_MS 5000
/* The kubelet waits at least this long between SIGTERM and SIGKILL, even if the preStop hook has
 * used up the grace period. */
#define KUBELET_MIN_GRACE_MS 2000
/* Two hooks that the kubelet starts together arrive within this time, unless the node is slow. */
#define HOOK_ALONE_MIN_MS 2000

static const struct td_prestop_decision hold = {.wake_ms = INT64_MAX};
static const struct td_prestop_decision release = {.release = true, .wake_ms = INT64_MAX};

static struct td_prestop_decision release_at(const struct td_prestop_input *input, int64_t due_ms)
{
	return input->now_ms >= due_ms ? release : (struct td_prestop_decision){.wake_ms = due_ms};
}

static bool waits(const struct td_prestop_input *input, enum td_hook hook)
{
	return input->waiting_since_ms[hook] != INT64_MAX;
}

static struct td_prestop_decision release_after(const struct td_prestop_input *input,
						enum td_hook hook, int64_t span_ms)
{
	return waits(input, hook) ? release_at(input, input->waiting_since_ms[hook] + span_ms)
				  : hold;
}

/* Returns how long TiCDC's preStop hook waits for the sidecar's hook, which would show that the
 * whole pod stops. The kubelet also runs TiCDC's hook after a failed probe. So the wait is
 * shortened to fit into the probe's grace period, and does not delay the kill of a hung TiCDC. */
static int64_t ticdc_alone_ms(int64_t probe_grace_ms)
{
	int64_t free_ms = probe_grace_ms - KUBELET_MIN_GRACE_MS;

	if (!probe_grace_ms || free_ms > TD_HOOK_ALONE_MS)
		return TD_HOOK_ALONE_MS;
	return free_ms > HOOK_ALONE_MIN_MS ? free_ms : HOOK_ALONE_MIN_MS;
}

/* True if the drain has timed out, but TiCDC's preStop hook is not released because of
 * --on-timeout=Hold. */
static bool is_held(const struct td_prestop_input *input)
{
	return input->core->state == TD_STATE_TIMED_OUT && input->core->desired.hook_waits &&
	       input->termination->holds_gate;
}

static bool may_stop(const struct td_prestop_input *input)
{
	if (!input->core->desired.hook_waits || is_held(input))
		return false;
	return td_core_has_valid_proof(input->core, input->now_ms) ||
	       td_state_is_terminal(input->core->state);
}

static void finish(struct td_prestop *prestop, const struct td_prestop_input *input,
		   bool was_released)
{
	*prestop = (struct td_prestop){
		.is_finished = true, .finished_ms = input->now_ms, .was_released = was_released};
	memcpy(prestop->capture, input->core->status.id, sizeof(prestop->capture));
}

/* True if there is something to drain again: TiCDC's hook has come again, or another process
 * runs. */
static bool begins_again(const struct td_prestop *prestop, const struct td_prestop_input *input)
{
	const char *running = input->core->status.id;

	return waits(input, TD_HOOK_TICDC) ||
	       (running[0] && strcmp(running, prestop->capture) != 0);
}

/* Marks an ended drain as finished although TiCDC's preStop hook has not come. That hook is no
 * longer expected once TiCDC is down, or the sidecar's hook has waited alone for TD_HOOK_ALONE_MS.
 * Returns when to decide again. */
static int64_t finish_without_hook(struct td_prestop *prestop, const struct td_prestop_input *input)
{
	const struct td_core *core = input->core;
	struct td_prestop_decision alone = release_after(input, TD_HOOK_SIDECAR, TD_HOOK_ALONE_MS);

	if (prestop->is_finished ||
	    (core->state != TD_STATE_DRAINED && !td_state_is_terminal(core->state)))
		return INT64_MAX;
	if (!core->desired.is_down && !alone.release)
		return alone.wake_ms;
	finish(prestop, input, false);
	return INT64_MAX;
}

struct td_prestop_decision td_prestop_decide_ticdc(struct td_prestop *prestop,
						   const struct td_prestop_input *input)
{
	if (!input->termination->is_terminating || begins_again(prestop, input))
		*prestop = (struct td_prestop){0};
	if (!input->termination->is_terminating)
		return release_after(input, TD_HOOK_TICDC, ticdc_alone_ms(input->probe_grace_ms));
	if (!waits(input, TD_HOOK_TICDC))
		return (struct td_prestop_decision){.wake_ms = finish_without_hook(prestop, input)};
	if (!may_stop(input))
		return hold;
	finish(prestop, input, true);
	return release;
}

struct td_prestop_decision td_prestop_decide_sidecar(const struct td_prestop *prestop,
						     const struct td_prestop_input *input,
						     bool is_reported)
{
	struct td_prestop_decision stayed = release_after(input, TD_HOOK_SIDECAR, RESTART_MS);

	if (!input->termination->is_terminating)
		return release_after(input, TD_HOOK_SIDECAR, TD_HOOK_ALONE_MS);
	if (!prestop->is_finished || !waits(input, TD_HOOK_SIDECAR))
		return hold;
	if (!prestop->was_released && !stayed.release)
		return stayed;
	return is_reported ? release : release_at(input, prestop->finished_ms + TD_LAST_REPORT_MS);
}

bool td_prestop_is_final(const struct td_prestop *prestop, const struct td_prestop_input *input)
{
	return prestop->is_finished || is_held(input);
}
