/* Decides when the sidecar releases the waiting preStop hooks, which lets their containers stop. It
 * does no I/O.
 *
 * In a terminating pod, TiCDC's hook is released only when the capture is verified to be empty, or
 * when the drain has ended in another way, such as a timeout. The sidecar's hook is released after
 * that, so that the sidecar outlives the drain and writes the final status. If the pod is not
 * terminating, a hook means that only its container restarts, and it is released without a
 * drain. */
#ifndef TD_SIDECAR_PRESTOP_POLICY_H
#define TD_SIDECAR_PRESTOP_POLICY_H

#include "api/termination.h"
#include "drain/target.h"
#include "sidecar/gate.h"

struct td_core;

/* The state that the td_prestop functions keep between calls: whether the drain has ended, and how.
 * It starts zeroed. */
struct td_prestop {
	/* The drain is over: TiCDC's preStop hook was released, or is no longer expected. */
	bool is_finished;
	int64_t finished_ms;
	/* TiCDC's preStop hook has arrived, and was allowed to return. */
	bool was_released;
	/* The capture ID of the TiCDC process whose drain is over. */
	char capture[TD_ID_MAX];
};

struct td_prestop_input {
	const struct td_core *core;
	const struct td_termination *termination;
	/* When each preStop hook began to wait, or INT64_MAX for a hook that is not waiting. */
	int64_t waiting_since_ms[TD_HOOK_COUNT];
	/* The terminationGracePeriodSeconds of the liveness or startup probe of TiCDC's container,
	 * in ms, or 0 if none is set. */
	int64_t probe_grace_ms;
	int64_t now_ms;
};

struct td_prestop_decision {
	bool release;
	/* When to decide again, or INT64_MAX if only a change of the input can change the
	 * decision. */
	int64_t wake_ms;
};

struct td_prestop_decision td_prestop_decide_ticdc(struct td_prestop *prestop,
						   const struct td_prestop_input *input);

/* What the sidecar has yet to tell the API server. */
struct td_last_writes {
	enum td_flush status;
	bool has_event_under_way;
};

/* Decides whether the preStop hook of the sidecar's own container may return. Call it after
 * td_prestop_decide_ticdc(). */
struct td_prestop_decision td_prestop_decide_sidecar(const struct td_prestop *prestop,
						     const struct td_prestop_input *input,
						     struct td_last_writes writes);

/* True if the drain's status will not change any more. Either the drain is over, or it has timed
 * out and --on-timeout=Hold keeps TiCDC's preStop hook waiting until the kubelet kills the
 * container. A sidecar that only restarts leaves the status open. */
bool td_prestop_is_final(const struct td_prestop *prestop, const struct td_prestop_input *input);

#endif
