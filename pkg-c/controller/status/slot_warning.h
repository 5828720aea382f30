/* Records the Event DrainSlotTaken for a pod without a sidecar that stops during a drain of the
 * rollout. TiCDC drains one capture at a time, so a preStop hook of the pod's own, such as that of
 * TiDB Operator v2, has to wait. Without the rollout, that hook might have drained the pod. */
#ifndef TD_CONTROLLER_SLOT_WARNING_H
#define TD_CONTROLLER_SLOT_WARNING_H

#include "api/context.h"

/* To initialize the struct, set context and zero the other member. */
struct td_slot_warning {
	const struct td_context *context;
	/* A hash of the uids of the pods that were last found waiting for the slot. */
	uint64_t pods_key;
};

/* `drained` is the pod that the rollout is draining, or NULL. */
void td_slot_warning_reconcile(struct td_slot_warning *warning,
			       const struct td_kube_object *drained);

#endif
