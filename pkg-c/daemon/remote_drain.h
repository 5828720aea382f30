/* Stands in for pods whose sidecar cannot drain them: those that have none yet, and those where it is down, hangs, or wants help. So the first
 * rollout can be protected, and a sidecar that is dead or wrongly configured does not cost its pod the drain.
 *
 * What such a pod gets is what its own sidecar would do, through the same target: its requests are served, and when it ends with a hook that
 * nobody answers, it is drained for as long as that hook goes on asking (a minute). The gate is not ours to open there, nor needed.
 *
 * Such a pod may stop at any moment, so it is kept empty until it has gone, and its report has its last word then.
 *
 * One sidecar does it for all: the first by name that runs in a Ready pod. Where TiCDC refuses that one, too, the next one tries after ten
 * seconds, and so on, and the release's own pod after twenty: one of them may have the password. For a moment it may be two, or none: both ask
 * TiCDC for the same, and a sidecar that takes over asks TiCDC how far it has come. */
#ifndef TD_DAEMON_REMOTE_DRAIN_H
#define TD_DAEMON_REMOTE_DRAIN_H

#include "api/context.h"

struct td_substitute;

struct td_substitute *td_substitute_new(const struct td_context *context);
struct td_substitute *td_substitute_free(struct td_substitute *substitute); /* returns NULL */

void td_substitute_changed(struct td_substitute *substitute); /* a pod or a DrainRequest has */

#endif
