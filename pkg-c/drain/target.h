/* A "target" is the drain of one pod's capture. It holds the desired state, the core (the state
 * machine of the drain), and the DrainRequests that show the drain's status. A sidecar has a target
 * for its own pod. A daemon also has a target for each other pod that it drains remotely
 * (daemon/remote_drain.h). */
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

/* Cancels all requests in flight and frees the target. Accepts NULL, and returns NULL. */
struct td_target *td_target_free(struct td_target *target);

/* Updates the core's desired state from the pod's termination and its open DrainRequest. hook_waits
 * is true if TiCDC's preStop hook is waiting for the sidecar's response. */
void td_target_reconcile(struct td_target *target, const struct td_termination *termination,
			 bool hook_waits);

/* Writes the outcome of the last reconcile into the pod's report and requests. finality says
 * whether the pod's drain is over. A final status is frozen: the core later sees TiCDC shut down,
 * and that must not change the result. */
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

/* Allows the target to replace the current writer of this DrainRequest's status. The permission
 * holds only while the DrainRequest keeps this resourceVersion. */
void td_target_take_over(struct td_target *target, const struct td_kube_object *object);

/* True if this daemon must end its remote drain: another daemon now writes the DrainRequest's
 * status, or the DrainRequest is finished. */
bool td_target_must_step_back(const struct td_target *target);

/* True if the object names the pod's own sidecar as its writer. */
bool td_target_is_written_by_sidecar(const struct td_target *target);

/* Stops sending requests to TiCDC, and only completes the write of a final status that has begun.
 * Call this function again after each change while td_target_flush() returns TD_FLUSH_PENDING. The
 * target must not be reconciled any more. */
void td_target_stop(struct td_target *target);

/* Stops the target of a pod whose containers have all ended, and writes the final status. pod is
 * the pod as it was last seen. Call this function again after each change until td_target_flush()
 * returns TD_FLUSH_DONE. */
void td_target_close(struct td_target *target, const struct td_pod *pod);

#endif
