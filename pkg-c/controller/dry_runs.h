/* Before any TiCDC pod is touched: what can this TiCDC do, and what would a drain of each pod move? A pod of the release's own, with nothing but
 * this program in it (--preflight), asks for a dry run of each pod that has no sidecar, and answers as its substitute. The answers are made
 * anew every ten minutes, after half a minute where TiCDC gave none, and at once when somebody deletes one or changes a setting. Later it
 * tells of a pod that came without a sidecar beside others that have one. */
#ifndef TD_CONTROLLER_DRY_RUNS_H
#define TD_CONTROLLER_DRY_RUNS_H

#include "api/context.h"
#include "controller/controller.h"

struct td_preflight;

/* rollout: knows whether new pods shall have a sidecar; NULL: they shall. */
struct td_preflight *td_preflight_new(const struct td_context *context, const struct td_rollout *rollout);
struct td_preflight *td_preflight_free(struct td_preflight *preflight); /* returns NULL */

void td_preflight_changed(struct td_preflight *preflight); /* a pod or a DrainRequest has */

#endif
