/* Reconstructs what the owner of a running pod has sent to the API server. The controller needs
 * this if it cannot read the owner's pod template, as with TiDB Operator v2. It does no I/O. */
#ifndef TD_CONTROLLER_POD_COPY_H
#define TD_CONTROLLER_POD_COPY_H

#include <jansson.h>

/* Returns a copy of the pod without what sidecar injection, the API server and the scheduler have
 * added. `container` is the name of TiCDC's container. */
json_t *td_pod_copy_as_sent(const json_t *pod, const char *container);

#endif
