/* Turns responses of the API server into the conditions of a SidecarTemplate. A condition's message
 * says what is wrong and how to fix it. This module does no I/O. Every function overwrites *ret. */
#ifndef TD_CONTROLLER_CONDITIONS_H
#define TD_CONTROLLER_CONDITIONS_H

#include "controller/checks/pod_requests.h"

/* Computes the condition PodRecreated: whether the pod's owner would create a new pod after an
 * eviction. `pod` is NULL if no pod was read. If TiDB Operator is paused, ret->cause is
 * TD_CAUSE_PAUSED. */
void td_condition_pod_recreated(struct td_condition *ret, const struct td_workload_cache *cache,
				const struct td_workload_filter *filter, const json_t *pod);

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

/* Computes the condition EvictionAllowed from the result of a real or dry-run eviction. */
void td_condition_eviction_allowed(struct td_condition *ret, const struct td_error *err);

/* Computes the condition PeersFound. service is the Service that gives the pods their DNS names. If
 * it is NULL, err says why it could not be read. */
void td_condition_peers_found(struct td_condition *ret, const json_t *service,
			      const struct td_error *err);

/* Computes the condition SidecarsAuthorized: whether the API server accepts the sidecars' token,
 * which is stored in `secret`. `err` is the result of a test request (TD_OK on success), or NULL if
 * there was no token to test. */
void td_condition_sidecars_authorized(struct td_condition *ret, const char *secret,
				      const struct td_error *err);

struct td_pods_found_input {
	const struct td_workload_cache *cache;
	const struct td_workload_filter *filter;
	/* How many pods there should be, and how many there are. */
	int64_t wanted;
	int64_t present;
	/* The JSON of any one of the TiCDC pods, or NULL if none was read. */
	const json_t *pod;
	const struct td_config *config;
	/* The condition to report if the release works for several TiCDC clusters, or NULL. */
	const struct td_condition *several_clusters;
	/* NULL if TiCDC responds. Otherwise the reason why it does not, or "" if the reason is not
	 * known. */
	const char *no_answer;
	/* True if TiCDC has no second capture, neither in these pods nor elsewhere. */
	bool has_one_capture;
	bool has_other_templates;
};

/* Computes the condition PodsFound. */
void td_condition_pods_found(struct td_condition *ret, const struct td_pods_found_input *input);

#endif
