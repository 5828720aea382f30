/* The controller (--preflight) brings the TiCDC pods to what the release's SidecarTemplate says,
 * and reports in its status how far that is and what is in the way.
 *
 * A pod is drained by a DrainRequest and then evicted, so that budgets are respected. Its owner
 * creates a new pod, and the API server adds the sidecar. If only the image differs, the running
 * sidecar gets it.
 *
 * The process may end at any moment, and two may run side by side: all that must last is in the
 * objects. */
#ifndef TD_CONTROLLER_CONTROLLER_H
#define TD_CONTROLLER_CONTROLLER_H

#include "api/context.h"

struct td_controller;

/* All arguments are borrowed.
 * context: its informer of pods keeps a struct td_pod_info of each.
 * made_with: the madeWith of the SidecarTemplate of this process' own version. The controller is
 * the canary: with a wrong image or option it does not run, and no pod is touched. "": the release
 * cannot have a SidecarTemplate, and the controller only keeps the dry runs. token_file: the
 * sidecars' own token. "": it is not mounted. */
struct td_controller *td_controller_new(const struct td_context *context, const char *made_with,
					const char *token_file);
struct td_controller *td_controller_free(struct td_controller *controller);

/* A pod or a DrainRequest has changed. */
void td_controller_enqueue(struct td_controller *controller);

/* True if a new TiCDC pod should get a sidecar, and would get none. */
bool td_controller_protection_lost(const struct td_controller *controller);

#endif
