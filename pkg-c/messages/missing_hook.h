/* The report of a pod whose TiCDC was stopped without its preStop hook, as in an image without
 * curl. The fault is in the pod's spec, so it repeats at each stop until the image or the hook
 * changes. The condition HookMissing therefore carries a checksum of both. */
#ifndef TD_MESSAGES_MISSING_HOOK_H
#define TD_MESSAGES_MISSING_HOOK_H

#include "messages/drain_status.h"

#define TD_MISSING_HOOK_FACT "TiCDC's preStop hook never reached the sidecar"
#define TD_MISSING_HOOK_CURE                                                                       \
	"Put curl 7.71 or later into TiCDC's image, or set the Helm value ticdc.hook to a "        \
	"command that works there (docs/install.md)"
#define TD_MISSING_HOOK TD_MISSING_HOOK_FACT ". " TD_MISSING_HOOK_CURE

/* Names the missing hook in the final status of a pod, which becomes a warning. The phase and the
 * reason stay. */
void td_missing_hook_describe(const struct td_core *core, const char *pod, uint32_t checksum,
			      struct td_drain_status *status);

#endif
