/* Drains the sidecar's own pod. It connects three parts: the detection that the pod is terminating
 * (api/termination.h), the drain (drain/target.h), and the server at which the preStop hooks wait
 * (gate.h). */
#ifndef TD_SIDECAR_LOCAL_DRAIN_H
#define TD_SIDECAR_LOCAL_DRAIN_H

#include "autopause/resumer.h"
#include "drain/target.h"
#include "sidecar/gate.h"
#include "sidecar/readiness.h"

struct td_local_drain;

/* All pointers are borrowed. *termination, *process and *network must be in shared memory, so that
 * they survive when the sidecar's watchdog restarts the process. */
struct td_local_drain_options {
	const struct td_context *context;
	struct td_gate *gate;
	struct td_resumer *resumer;
	struct td_readiness *readiness;
	/* The name of the Helm release. It is "" until the pod has been read, or without one. */
	const char *release;
	struct td_termination *termination;
	struct td_core_snapshot *process;
	/* Output: whether the pod uses the host network. It is set once the pod has been read. */
	enum td_network *network;
	/* The way in which this pod's TiCDC can be drained, as detected by the readiness checks. */
	const enum td_family *family;
};

struct td_local_drain *td_local_drain_new(const struct td_local_drain_options *options);

/* Schedules a reconcile. Call this function when a pod or a DrainRequest has changed, or a preStop
 * hook has connected or disconnected. */
void td_local_drain_enqueue(struct td_local_drain *drain);

const struct td_core *td_local_drain_core(const struct td_local_drain *drain);

/* True while a DrainRequest with restartAfterSeconds keeps the pod, and its restart is not due. */
bool td_local_drain_is_kept(const struct td_local_drain *drain);

#endif
