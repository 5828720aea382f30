/* Brings the TiCDC pods to what spec.rollout of the release's SidecarTemplate says, and tells in its status how far that is and what is in the way. The
 * release's own pod (--preflight) does it.
 *
 * plan.c decides. A pod is drained by a DrainRequest and then evicted, so that budgets are respected; its owner makes a new one, and the API server adds the
 * sidecar, or does not. Where only the image is new, the running sidecar gets it.
 *
 * All that matters stands in the objects: this process may end at any moment, and the next one goes on. */
#ifndef TD_CONTROLLER_CONTROLLER_H
#define TD_CONTROLLER_CONTROLLER_H

#include "api/context.h"

struct td_rollout;

/* context: its informer of pods keeps a struct td_rollout_pod of each. made_with: NAME/TEXT.IMAGE of the template that is of this process' own version: with an
 * image or options that are wrong such a process does not run, and no pod is touched. token_file: the sidecars' own token; "": not mounted. */
struct td_rollout *td_rollout_new(const struct td_context *context, const char *made_with, const char *token_file);
struct td_rollout *td_rollout_free(struct td_rollout *rollout); /* returns NULL */

void td_rollout_changed(struct td_rollout *rollout); /* a pod or a DrainRequest has */

/* New pods shall have a sidecar: one without is news. True also where there is no template yet. */
bool td_rollout_wants_sidecars(const struct td_rollout *rollout);

#endif
