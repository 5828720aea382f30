/* Decides whether the controller keeps the SidecarTemplate's status true. A controller that cannot
 * read the cluster or write the status leaves an old status behind, and cannot say so in it. So it
 * says so where it needs no API server: in its readiness, and in the metric
 * ticdc_drain_protection_lost. This module does no I/O. */
#ifndef TD_CONTROLLER_WITNESS_H
#define TD_CONTROLLER_WITNESS_H

#include "kube/failures.h"

#include <stddef.h>

/* An outage raises the alert only after this long. */
#define TD_OUTAGE_MS 120000

/* What the controller knows about its own access to the API server. */
struct td_witness {
	struct td_failures pods, drains, templates, writes;
	/* True if each informer has listed its objects at least once. */
	bool has_listed;
	/* True if the SidecarTemplate exists, and still waits for this controller's first status.
	 */
	bool owes_status;
	int64_t uptime_ms;
};

/* Returns the error if the API server has refused to list SidecarTemplates or to store the status
 * for some time. Otherwise returns NULL. */
const struct td_error *td_witness_template_denial(const struct td_witness *witness);

/* True if the cluster has no resource SidecarTemplate any more. */
bool td_witness_crd_is_gone(const struct td_witness *witness);

/* True if the controller does not keep the status true now. `into` then says why. */
bool td_witness_is_absent(const struct td_witness *witness, char *into, size_t size);

/* True if the controller has lost its rights, or has been out of touch with the API server for
 * longer than that server takes to restart. It then cannot tell whether new pods get a sidecar. */
bool td_witness_is_blind(const struct td_witness *witness);

#endif
