/* Finds the pods that have lost their sidecar: they have none, although they were created while the
 * SidecarTemplate asked for one. That happens if a cluster starts its TiCDC pods before the
 * webhook, which fails open. Each such pod gets the Event NoSidecar, and a series of the metric
 * ticdc_drain_sidecar_lost.
 *
 * The evidence is the pod's creationTimestamp and the template's status.injectingSince. So it needs
 * no other pod, and no controller that has seen the pod come. */
#ifndef TD_CONTROLLER_LOST_SIDECARS_H
#define TD_CONTROLLER_LOST_SIDECARS_H

#include "controller/objects/sidecartemplate.h"
#include "api/context.h"
#include "base/clock.h"

/* Further pods are reported once these are replaced. */
#define TD_LOST_SIDECARS_MAX 64

/* The time in which the SidecarTemplate has asked for sidecars without a break. */
struct td_injection_period {
	/* When the period began, or 0 if the template asks for no sidecars. */
	int64_t since_wall_ms;
	/* The spec that was seen last, and a hash of which pods it selects. */
	char uid[TD_UID_MAX];
	int64_t generation;
	uint64_t selection_key;
};

struct td_lost_sidecar {
	char pod[TD_NAME_MAX];
	char uid[TD_UID_MAX];
	/* When the pod's Event is recorded next. */
	int64_t warn_ms;
};

/* To initialize the struct, set context and zero the other members. */
struct td_lost_sidecars {
	const struct td_context *context;
	struct td_injection_period period;
	struct td_lost_sidecar pods[TD_LOST_SIDECARS_MAX];
	size_t count;
};

/* Updates the period and the pods, and records at most one Event. template is NULL if the
 * SidecarTemplate does not exist. confirmed_wall_ms is when its watch last showed that it is
 * up to date. A later pod is not blamed yet: the template may have stopped asking for sidecars. */
void td_lost_sidecars_reconcile(struct td_lost_sidecars *lost,
				const struct td_kube_object *template, int64_t confirmed_wall_ms,
				struct td_clock *clock);

#endif
