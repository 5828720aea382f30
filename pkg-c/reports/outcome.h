/* Computes the status that a DrainRequest shows for a drain. It combines the drain's state machine
 * (the "core") with the pod's status and with what the DrainRequest already says. It does no
 * I/O. */
#ifndef TD_REPORTS_OUTCOME_H
#define TD_REPORTS_OUTCOME_H

#include "api/drainrequest.h"
#include "core/core_state.h"
#include "reports/marked_pod.h"
#include "api/termination.h"
#include "messages/remaining_work.h"

struct td_outcome_input {
	const struct td_core *core;
	const struct td_termination *termination;
	const char *pod_name;
	/* Why the pod's own sidecar cannot drain it, or "". */
	const char *fault;
	/* The pod as it was last seen. It is zeroed if it was never seen. */
	const struct td_pod *pod;
	/* The DrainRequest with the last written status of this drain, or NULL. */
	const struct td_drainrequest *previous;
	/* When the pod's own sidecar saw that a helper had written Drained, or 0. Work that it has
	 * read before that time is gone. */
	int64_t helper_proof_ms;
	/* The changefeeds that have tables in the pod, NULL-terminated. */
	const char *const *changefeeds;
	/* What keeps work in the pod. It counts only while the core, too, sees no progress. */
	struct td_remaining_work remaining;
	/* True if all containers of the pod have ended. */
	bool is_gone;
	/* True if the capture has been read with work since the pod was allowed to stop as empty.
	 */
	bool is_refilled;
	/* Whether the pod that blocks this drain (core->peers.slot_pod) can be deleted. */
	enum td_restart_advice slot_pod_advice;
	/* td_marked_pod_request() of this pod, and of the pod that blocks its drain. */
	const char *request, *slot_pod_request;
	/* status.kept_since_wall_ms of an earlier outcome for this request, or 0. */
	int64_t kept_since_wall_ms;
	/* seen_empty_wall_ms of the last outcome. The core forgets its reads when a drain restarts,
	 * and the DrainRequest is not written after each read. */
	int64_t seen_empty_wall_ms;
	/* When TiCDC's port was first found closed, or 0 if TiCDC may still take work. */
	int64_t port_closed_ms;
	int64_t now_ms, wall_ms;
};

struct td_outcome {
	/* The drain's state, adjusted for display in the DrainRequest. For example, a restarted
	 * sidecar restores the drain's initial table count from the status that it wrote
	 * earlier. */
	struct td_core core;
	struct td_drain_status status;
	/* If the phase is Drained: when the pod was last seen empty. Otherwise 0. */
	int64_t seen_empty_wall_ms;
	/* True if the phase is Drained only because the DrainRequest already says so. */
	bool repeats_proof;
	/* True if the pod's own sidecar knows only an old proof, so that the pod's helper must
	 * close the report. */
	bool is_left_to_helper;
};

/* True if the last read of the capture shows work, and is not older than since_ms. With
 * only_tables, maintainers do not count, as after a hand-off. */
bool td_outcome_has_work_since(const struct td_core *core, bool only_tables, int64_t since_ms);

void td_outcome_compute(const struct td_outcome_input *input, struct td_outcome *ret);

#endif
