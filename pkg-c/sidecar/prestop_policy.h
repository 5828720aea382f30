/* The rule of the gate: which of the hooks that wait there may go, and when. */
#ifndef TD_SIDECAR_PRESTOP_POLICY_H
#define TD_SIDECAR_PRESTOP_POLICY_H

#include "drain/target.h"
#include "sidecar/prestop_server.h"

/* All borrowed. */
struct td_hooks {
	const struct td_context *context;
	const struct td_target *target;
	const struct td_ending *ending;
	struct td_gate *gate;
	struct td_timer *timer; /* is armed for when they must be looked at again */
	int64_t opened_ms;	/* when TiCDC's hook was let go; INT64_MAX: it was not */
	bool was_asked;		/* TiCDC's hook has come, and has had its answer */
};

/* After each look at the target. */
void td_hooks_serve(struct td_hooks *hooks, int64_t now_ms);

/* TiCDC's hook was let go, or stays until the kubelet loses patience. */
bool td_hooks_are_over(const struct td_hooks *hooks);

#endif
