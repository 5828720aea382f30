/* The report of a pod whose TiCDC was stopped without the sidecar's release: its preStop hook never
 * came, as in an image without curl, or it left early. The fault is in the pod's spec, so it
 * repeats at each stop until the image or the hook changes. The condition HookMissing therefore
 * carries a checksum of both. */
#ifndef TD_MESSAGES_MISSING_HOOK_H
#define TD_MESSAGES_MISSING_HOOK_H

#include "messages/advice.h"
#include "messages/drain_status.h"

/* Returns the words for a fault other than TD_HOOK_FAULT_NONE. */
const struct td_advice *td_missing_hook_advice(enum td_hook_fault fault);

/* Names the hook's fault in the final status of a pod, which becomes a warning. The phase and the
 * reason stay. */
void td_missing_hook_describe(const struct td_core *core, const char *pod, enum td_hook_fault fault,
			      struct td_drain_status *status);

#endif
