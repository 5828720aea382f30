/* Turns the dry run of a new pod into the conditions PodAdmitted, TiCDCUnchanged and
 * GracePeriodKept. This module does no I/O. Every td_condition function overwrites *ret. */
#ifndef TD_CONTROLLER_POD_TRIAL_H
#define TD_CONTROLLER_POD_TRIAL_H

#include "controller/checks/pod_requests.h"

/* The "trial" of a replacement pod: its dry-run create, and what was found out about it. All
 * members are borrowed. */
struct td_pod_trial {
	const struct td_sidecartemplate *template;
	/* The pod that would be replaced. NULL if the dry run simulates the creation of a missing
	 * replica. */
	const json_t *old_pod;
	/* True if the quotas may count other pods than the controller assumes. Subtracting the old
	 * pod's usage then cannot show that the sidecar is what exceeds a quota. */
	bool usage_is_uncertain;
	/* The pod that was sent in the dry-run create. */
	const json_t *request;
	/* The pod after admission. NULL: the request failed with err. */
	const json_t *response;
	const struct td_error *err;
	/* The result of a second dry run that looks for the cause of a problem, for example by
	 * leaving out the sidecar. Both members are NULL if there was no second dry run. */
	const json_t *control_response;
	const struct td_error *control_err;
	/* The LIST response of ResourceQuotas, or NULL if they were not listed, for example for
	 * lack of RBAC permission. */
	const json_t *quotas;
	/* spec.sidecar of the SidecarTemplate. */
	const json_t *sidecar;
	/* The Helm value podSelector. */
	const char *selector;
	/* True if a pod of ticdc-drain's webhook is in the release's namespace. */
	bool namespace_has_webhook;
	/* True if any new pod would lose the user's own preStop hook, and the Helm value ticdc.hook
	 * is not set. */
	bool drops_own_hook;
	/* True if there are TiCDC pods, and none of them has a sidecar. */
	bool is_first_rollout;
};

/* Decides whether a problem calls for a control experiment: a second dry run that differs in one
 * respect, such as leaving out the sidecar. Does not read the control_* members of `trial`. */
enum td_control td_pod_trial_control(const struct td_pod_trial *trial);

/* Computes the condition PodAdmitted: whether a dry-run create of the replacement pod succeeds,
 * with the right sidecar. It is Unknown if a ResourceQuota has no room until the old pod is
 * gone. */
void td_condition_pod_admitted(struct td_condition *ret, const struct td_pod_trial *trial);

/* These functions compute two warnings, which never block a rollout. TiCDCUnchanged is False if
 * replacing the pod would also change TiCDC, such as its image or its user. GracePeriodKept is
 * False if admission would shorten the new pod's grace period.
 *
 * A condition stays UNSET if the dry run gives no answer. `owner` is the pod's workload. */
void td_condition_ticdc_unchanged(struct td_condition *ret, const struct td_pod_trial *trial,
				  const json_t *owner);
void td_condition_grace_period_kept(struct td_condition *ret, const struct td_pod_trial *trial);

#endif
