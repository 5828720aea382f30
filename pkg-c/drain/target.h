/* A target is the drain of one pod's capture: its desired state, the coordinator core that drains
 * it, and the DrainRequests that report it. A sidecar has a target for its own pod, and a daemon
 * has a target for each remote drain (daemon/remote_drain.h). */
#ifndef TD_DRAIN_TARGET_H
#define TD_DRAIN_TARGET_H

#include "api/context.h"
#include "api/drain_status.h"
#include "drain/status_writer.h"
#include "drain/termination.h"

struct td_target;

/* Creates a target. memory is the snapshot for td_core_init(), or NULL. changed is called from the
 * loop when the target needs to be reconciled. */
struct td_target *td_target_new(const struct td_context *context,
				const struct td_core_snapshot *memory,
				void (*changed)(void *userdata), void *userdata);

/* Cancels all requests; NULL is fine; returns NULL. */
struct td_target *td_target_free(struct td_target *target);

/* Updates the core's desired state from the pod's termination and its open DrainRequest. hook_waits
 * is true if TiCDC's preStop hook waits at the gate. */
void td_target_reconcile(struct td_target *target, const struct td_termination *termination,
			 bool hook_waits);

/* Writes the outcome of the last reconcile into the pod's report and requests. finality says
 * whether the pod's drain is over. The first final status is kept, although the core goes on to see
 * TiCDC shut down. */
void td_target_sync_status(struct td_target *target, enum td_finality finality);

/* Returns whether any status write is pending or failing, as of the last td_target_sync_status() or
 * td_target_stop(). */
enum td_flush td_target_flush(const struct td_target *target);

/* Starts the scheduling that a TiCDC of the managed family needs also between drains. */
void td_target_enable_managed(struct td_target *target);

const struct td_core *td_target_core(const struct td_target *target);

/* Returns the drain's status as of the last reconcile. */
const struct td_drain_status *td_target_status(const struct td_target *target);

/* ---- only for a remote drain ---- */

/* Allows the target to take over this version of the pod's report or request. */
void td_target_take_over(struct td_target *target, const struct td_kube_object *object);

/* True if another daemon writes the object now, or the object is closed. */
bool td_target_must_step_back(const struct td_target *target);

/* True if the object names the pod's own sidecar as its writer. */
bool td_target_is_written_by_sidecar(const struct td_target *target);

/* Stops asking TiCDC, and only completes a final status that was sent. Call it again after each
 * change while td_target_flush() is pending. The target must not be reconciled any more. */
void td_target_stop(struct td_target *target);

/* Stops the target of a pod whose containers have all ended, and writes the final status. pod is
 * the pod as it was last seen. Call it again after each change until the target is flushed. */
void td_target_close(struct td_target *target, const struct td_pod *pod);

#endif
