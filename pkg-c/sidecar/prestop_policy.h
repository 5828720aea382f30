/* Decides when the preStop hooks that wait at the gate are released. Pure.
 *
 * While the pod terminates, TiCDC's hook is released only by a valid proof or by an end of the
 * drain. The sidecar's hook follows, so that the sidecar outlives the drain and writes the final
 * status. In a pod that stays, a hook belongs to a container that restarts, and is released without
 * a drain. */
#ifndef TD_SIDECAR_PRESTOP_POLICY_H
#define TD_SIDECAR_PRESTOP_POLICY_H

#include "drain/termination.h"
#include "sidecar/prestop_server.h"

/* Starts as {0}. */
struct td_prestop {
	/* The drain is over: TiCDC's hook was released, or is no longer expected. */
	bool is_finished;
	int64_t finished_ms;
	/* TiCDC's hook has come, and was released. */
	bool was_released;
	/* The process whose drain is over. */
	char capture[TD_ID_MAX];
};

struct td_prestop_input {
	const struct td_core *core;
	const struct td_termination *termination;
	/* Since when each hook waits, or INT64_MAX. */
	int64_t waiting_since_ms[TD_HOOK_COUNT];
	/* The grace period after a failed probe of TiCDC's container, or 0. */
	int64_t probe_grace_ms;
	int64_t now_ms;
};

struct td_prestop_decision {
	bool release;
	/* When to decide again, or INT64_MAX if only a change can matter. */
	int64_t wake_ms;
};

struct td_prestop_decision td_prestop_decide_ticdc(struct td_prestop *prestop,
						   const struct td_prestop_input *input);

/* Decides about the sidecar's own hook. Call it after td_prestop_decide_ticdc(). is_reported is
 * true once the final status is written, or its write keeps failing. */
struct td_prestop_decision td_prestop_decide_sidecar(const struct td_prestop *prestop,
						     const struct td_prestop_input *input,
						     bool is_reported);

/* True if the status is final: the drain is over, or TiCDC's hook is held until the kubelet kills
 * it. */
bool td_prestop_is_final(const struct td_prestop *prestop, const struct td_prestop_input *input);

#endif
