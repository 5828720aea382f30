/* Decides whether new TiCDC pods are protected, which means that they would get a sidecar (rule 4
 * in docs/ARCHITECTURE.md). Protection is expected if running pods have sidecars, or if the mode is
 * NewPods or AllPods. This module does no I/O. */
#ifndef TD_CONTROLLER_PROTECTION_H
#define TD_CONTROLLER_PROTECTION_H

#include "controller/snapshot.h"

struct td_protection_input {
	/* The current snapshot, or NULL if the release's SidecarTemplate does not exist. */
	const struct td_snapshot *snapshot;
	/* How many pods have an injected sidecar that no other SidecarTemplate would add again. */
	size_t exposed_pods;
};

/* Computes the condition NewPodsProtected into *ret, or unsets it if new pods are not meant to get
 * a sidecar. Returns false, and leaves *ret unchanged, if a precheck that it needs has no result
 * yet. */
bool td_protection_assess(const struct td_protection_input *input, struct td_condition *ret);

#endif
