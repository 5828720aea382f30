/* Computes the condition NewPodsProtected, which predicts whether a new TiCDC pod would get a
 * sidecar. This module does no I/O.
 *
 * If injection is off (spec.rollout=Look, or no SidecarTemplate), the condition is reported only
 * while running pods still have sidecars to lose. */
#ifndef TD_CONTROLLER_PROTECTION_H
#define TD_CONTROLLER_PROTECTION_H

#include "controller/plan/snapshot.h"

struct td_protection_input {
	/* The current snapshot, or NULL if the release's SidecarTemplate does not exist. */
	const struct td_snapshot *snapshot;
	/* The number of pods that would lose their injected sidecar when they are recreated. */
	size_t exposed_pods;
};

/* Computes the condition NewPodsProtected into *ret, or unsets it if new pods are not meant to get
 * a sidecar. Returns false, and leaves *ret unchanged, if a precheck that it needs has no result
 * yet. */
bool td_protection_assess(const struct td_protection_input *input, struct td_condition *ret);

/* True if new pods should get a sidecar, and the requests that would show it keep failing. */
bool td_protection_checks_fail(const struct td_snapshot *snapshot);

#endif
