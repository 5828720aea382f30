/* What the last responses say about the local capture. The states, the endings and the messages
 * of a drain share these questions. */
#ifndef TD_CORE_FACTS_H
#define TD_CORE_FACTS_H

#include "core/core_state.h"

/* True if the pod is terminating, or a DrainRequest asks to drain it. */
bool td_core_wants_drain(const struct td_core *core);

/* True if this is the pod's own sidecar, and another pod has taken over its drain. */
bool td_core_has_helper(const struct td_core *core);

/* True if the capture's metrics have been read in this drain, so that core->counts is valid. */
bool td_core_has_counts(const struct td_core *core);

/* True if the last read of the capture's metrics has failed, or hangs. */
bool td_core_lacks_metrics(const struct td_core *core);

/* Returns when the read in core->counts was requested, or 0 if there is none. */
int64_t td_core_counted_ms(const struct td_core *core);

/* True if a recent read of the capture's metrics showed work. Reads from before the last change of
 * core->state do not count. */
bool td_core_is_read_with_work(const struct td_core *core);

/* True if a recent read of the capture's metrics showed no work. */
bool td_core_is_read_as_empty(const struct td_core *core);

/* True if the local capture's liveness is Draining or Stopping, which means that it is being
 * drained or is shutting down. */
bool td_core_is_marked(const struct td_core *core);

/* True if the local capture is TiCDC's coordinator. While the capture's own status cannot be read,
 * this uses the coordinator's ID from TiCDC's list of captures. */
bool td_core_is_coordinator(const struct td_core *core);

/* True if the captures were listed in this state, and a request for the local capture's status has
 * had its result, too. */
bool td_core_is_identified(const struct td_core *core);

/* True if a request for the captures has succeeded or failed since the last deletion of a pod. */
bool td_core_has_looked_at_peers(const struct td_core *core);

/* True if all captures, the local one too, have responded to the last request for their status. */
bool td_core_are_captures_alive(const struct td_core *core);

/* True if another capture can take the work, and keep it. */
bool td_core_has_destination(const struct td_core *core);

/* True if the drain waits for a new pod, or has just done so. That pod may be being replaced, or
 * its TiCDC may be restarting after a crash. */
bool td_core_expects_new_pod(const struct td_core *core);

/* True for the causes of a 401 response. */
bool td_is_unauthorized(enum td_error_cause cause);

/* True if the state ends a drain or a dry run. */
bool td_state_is_terminal(enum td_core_state state);

/* True if the capture's metrics showed no work when they were last read. That alone does not prove
 * that the capture is empty. */
bool td_core_looks_empty(const struct td_core *core);

/* True if the process has responded during this drain, and its port now refuses connections. */
bool td_core_has_stopped_listening(const struct td_core *core);

/* True if this terminating pod has no destination, and waits for the pod in peers.new_pod. That
 * costs no replication, because its capture is not draining, and TiCDC has a coordinator. */
bool td_core_awaits_new_pod(const struct td_core *core);

/* True if the last list of the captures showed versions for which their classic owner stops. */
bool td_core_has_version_conflict(const struct td_core *core);

bool td_core_knows_architecture(const struct td_core *core);

/* True if the capture is, or may be, of the new architecture, which can lose rows in a restart. */
bool td_core_can_lose_rows(const struct td_core *core);

/* True if TiCDC drains the capture, or the sidecar has begun to move its work. */
bool td_core_has_begun_drain(const struct td_core *core);

/* True if the local capture is not asked to resign, because it would wait for the sink of
 * blocked_changefeed. */
bool td_core_spares_blocked_owner(const struct td_core *core);

/* True if the pod of such an owner is terminating. TiCDC refuses to drain its owner, so the sidecar
 * moves the tables. SIGTERM then hands the ownership over without waiting for the sink. */
bool td_core_stops_as_owner(const struct td_core *core);

/* True if the drain may have to ask TiCDC's coordinator to resign. */
bool td_core_may_need_election(const struct td_core *core);

#endif
