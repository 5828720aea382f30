/* A "target" is the drain of one pod. It owns the drain's state machine (the "core"), and the
 * DrainRequests that show the drain's status. A sidecar has a target for its own pod. A sidecar or
 * the controller creates a further target when it takes over the drain of another pod
 * (remote/remote_drain.h). */
#ifndef TD_DRAIN_TARGET_H
#define TD_DRAIN_TARGET_H

#include "api/context.h"
#include "reports/status_writer.h"
#include "api/termination.h"
#include "messages/drain_status.h"

struct td_core_snapshot;

struct td_target;

/* Creates the drain of one pod. `memory` is the saved state of an earlier drain to resume, or NULL.
 * The callback `changed` runs from the event loop when td_target_reconcile() should be called
 * again. */
struct td_target *td_target_new(const struct td_context *context,
				const struct td_core_snapshot *memory,
				void (*changed)(void *userdata), void *userdata);

/* Cancels all requests in flight and frees the target. Accepts NULL, and returns NULL. */
struct td_target *td_target_free(struct td_target *target);

/* Starts, continues or stops the drain, depending on whether the pod is terminating or has an
 * unfinished DrainRequest. hook_waits is true if TiCDC's preStop hook is waiting for the sidecar's
 * response. */
void td_target_reconcile(struct td_target *target, const struct td_termination *termination,
			 bool hook_waits);

/* Writes the status from the last reconcile to the pod's DrainRequests. `finality` says whether the
 * drain is over. After TD_FINAL the status is frozen, so that TiCDC's shutdown after the drain does
 * not change the result. Only work in a capture that was empty does: see td_outcome_input's
 * is_refilled. */
void td_target_sync_status(struct td_target *target, enum td_finality finality);

/* Returns the state of the status writes (pending, failing or done), as of the last
 * td_target_sync_status() or td_target_stop(). The first reads of the checkpoints, and the Warning
 * about them, count as pending, too. It writes nothing. */
enum td_flush td_target_flush_state(const struct td_target *target);

/* Enables managed mode: the sidecar moves TiCDC's work itself, because TiCDC has no working drain
 * API. See td_driver_enable_managed(). */
void td_target_enable_managed(struct td_target *target);

/* Tells the next reconciles why the pod's own sidecar cannot drain it (daemon/fault.h), or with
 * NULL that it can. The text is copied. */
void td_target_set_fault(struct td_target *target, const char *fault);

const struct td_core *td_target_core(const struct td_target *target);

/* Returns the drain's status as of the last reconcile. */
const struct td_drain_status *td_target_status(const struct td_target *target);

/* ---- only for a drain that is taken over from another pod's sidecar ---- */

/* Takes over writing the status of the DrainRequest `object`, because its writer seems dead. If the
 * DrainRequest changes before our first write, another writer is alive, and the takeover is
 * abandoned. */
void td_target_take_over(struct td_target *target, const struct td_kube_object *object);

/* True if the caller must give up a drain that it has taken over. Either another pod now writes the
 * DrainRequest's status, or the DrainRequest is finished. */
bool td_target_must_step_back(const struct td_target *target);

/* True if the DrainRequest's current status was written by the drained pod's own sidecar. */
bool td_target_is_written_by_sidecar(const struct td_target *target);

/* Stops the drain, so that no more requests are sent to TiCDC. Do not call td_target_reconcile()
 * afterwards.
 *
 * A status write may still be pending. To finish it, call this function again after each `changed`
 * callback, while td_target_flush_state() returns TD_FLUSH_PENDING. */
void td_target_stop(struct td_target *target);

/* Ends the drain of a pod whose containers have all stopped, and writes the final status. `pod` is
 * the pod as it was last seen. Call this function again after each `changed` callback until
 * td_target_flush_state() returns TD_FLUSH_DONE. Do not call td_target_reconcile() afterwards. */
void td_target_close(struct td_target *target, const struct td_pod *pod);

#endif
