/* Computes the SidecarTemplate's conditions. The message of a False condition ends with a suggested
 * fix, often a shell command. The functions of cure.h leave out values that are unsafe in a
 * shell. */
#include "controller/checks/conditions.h"

#include "api/pod_endpoint.h"
#include "api/pod_tls.h"
#include "base/buf.h"
#include "base/json.h"
#include "base/text.h"
#include "controller/queue/api_error.h"
#include "controller/objects/cure.h"
#include "controller/checks/quota.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- errors ---- */

static bool is_rejection(const struct td_error *err)
{
	return !td_error_is_transient(err) && !td_error_lacks_permission(err);
}

static void describe_error(struct td_condition *ret, const struct td_error *err)
{
	if (is_rejection(err)) {
		td_condition_set(ret, TD_STATUS_FALSE, "Refused", "%s", err->text);
	} else if (td_error_lacks_permission(err)) {
		td_condition_set(ret, TD_STATUS_FALSE, TD_REASON_NO_RIGHT,
				 "the controller lacks a permission (%s).", err->text);
		td_cure(ret, "Upgrade the system chart (ticdc-drain-system), or install it if it "
			     "is gone. Then apply the release again");
	} else if (td_error_is_webhook_failure(err)) {
		/* ticdc-drain's own webhook fails open, so this is another webhook. */
		td_condition_set(ret, TD_STATUS_FALSE, TD_REASON_WEBHOOK_FAILS,
				 "another webhook fails, and blocks the request (%s).", err->text);
		td_cure(ret, "Repair it. To find it: kubectl get "
			     "mutatingwebhookconfigurations,validatingwebhookconfigurations");
	} else {
		td_condition_set(ret, TD_STATUS_FALSE, TD_REASON_REQUEST_FAILS,
				 "the request to the API server keeps failing: %s", err->text);
	}
}

/* ---- PodRecreated ---- */

static void describe_paused(struct td_condition *ret, const json_t *cluster, const char *state,
			    const char *patch)
{
	td_condition_set(ret, TD_STATUS_FALSE, "Paused",
			 "TiDB Operator creates no new pods while their Cluster is %s.", state);
	td_cure_command(ret, "To resume it: kubectl patch clusters.core.pingcap.com",
			td_json_get_string(cluster, "metadata.name"), patch);
	ret->cause = TD_CAUSE_PAUSED;
}

void td_condition_pod_recreated(struct td_condition *ret, const struct td_workload_cache *cache,
				const struct td_workload_filter *filter, const json_t *pod)
{
	struct td_workloads workloads;

	td_workloads_summarize(&workloads, cache, filter);
	if (json_is_true(td_json_get_path(cache->cluster, "spec.paused")))
		describe_paused(ret, cache->cluster, "paused",
				"--type=merge -p '{\"spec\":{\"paused\":false}}'");
	else if (json_is_true(
			 td_json_get_path(cache->cluster, "spec.suspendAction.suspendCompute")))
		describe_paused(ret, cache->cluster, "suspended",
				"--type=merge -p '{\"spec\":{\"suspendAction\":null}}'");
	else if (pod && !td_pod_owner_reference(pod))
		td_condition_set(
			ret, TD_STATUS_FALSE, "NoOwner",
			"it has no owner, such as a StatefulSet, that would create a new pod");
	else if (workloads.replicas < 0)
		td_condition_set(
			ret, TD_STATUS_UNKNOWN, "NotKnown",
			"the expected number of pods is not known: no StatefulSet, Deployment or "
			"TiCDCGroup was found, or the controller may not list them");
	else
		td_condition_set(ret, TD_STATUS_TRUE, "Owned",
				 "the owner creates a new pod for each that is deleted%s",
				 workloads.needs_operator ? ", as long as TiDB Operator runs" : "");
}

/* ---- TiCDC's container ---- */

static const json_t *find_container(const json_t *pod, const char *name)
{
	return td_json_find_by_name(td_json_get_path(pod, "spec.containers"), name);
}

static void describe_no_container(struct td_condition *ret, const json_t *pod, const char *wanted)
{
	const char *first = NULL;
	const json_t *container;
	struct td_buf names;
	size_t i;

	td_buf_init(&names, sizeof(ret->message));
	json_array_foreach (td_json_get_path(pod, "spec.containers"), i, container) {
		const char *name = td_json_get_string(container, "name");

		if (!name || strcmp(name, TD_SIDECAR_NAME) == 0)
			continue;
		(void)td_buf_append_format(&names, " %s", name);
		if (!first)
			first = name;
	}
	td_condition_set(ret, TD_STATUS_FALSE, "NoContainer",
			 "the pods have no container %s. Their containers are:%s", wanted,
			 td_buf_str(&names));
	ret->cause = TD_CAUSE_NO_CONTAINER;
	if (first)
		td_cure_values(ret, "ticdc.containerName=%s", td_name_for_command(first));
	td_buf_done(&names);
}

/* ---- PodAdmitted: the dry run has failed ---- */

static bool wants_sidecar(const struct td_pod_trial *trial)
{
	return trial->template->mode != TD_ROLLOUT_REMOVE;
}

static bool declines_sidecar(const json_t *pod)
{
	return td_pod_opts_out(pod) || td_pod_is_meant_to_end(pod);
}

/* The first quota that has no room for new_pod once the old pod is gone. NULL: all have room. */
static const json_t *find_exceeded_quota(const struct td_pod_trial *trial, const json_t *new_pod)
{
	const json_t *quota;
	size_t i;

	json_array_foreach (td_json_get_path(trial->quotas, "items"), i, quota)
		if (td_quota_exceeded_resource(quota, trial->old_pod, new_pod))
			return quota;
	return NULL;
}

/* Returns a copy of the dry run's pod, with the sidecar that admission would add. */
static json_t *injected_pod_new(const struct td_pod_trial *trial)
{
	json_t *pod = json_deep_copy(trial->request);

	if (wants_sidecar(trial) && !declines_sidecar(pod) && !td_pod_find_sidecar(pod))
		(void)json_array_append_new(td_json_get_path(pod, "spec.containers"),
					    json_deep_copy(trial->sidecar));
	return pod;
}

/* Computes PodAdmitted after a ResourceQuota has rejected the dry-run pod only because the old pod
 * still counts against it. The API server names just the first exceeded quota, so the others are
 * checked here. */
static void judge_full_quota(struct td_condition *ret, const struct td_pod_trial *trial)
{
	json_t *pod = injected_pod_new(trial);
	const json_t *quota = find_exceeded_quota(trial, pod);
	const char *name = td_json_get_string_or(quota, "metadata.name", "");

	if (quota) {
		td_condition_set(ret, TD_STATUS_FALSE, "Refused",
				 "the new pod would exceed the quota %s, even without the old pod. "
				 "Raise its %s:",
				 name, td_quota_exceeded_resource(quota, trial->old_pod, pod));
		td_cure_command(ret, "kubectl edit resourcequota", name, "");
		if (!trial->usage_is_uncertain && !find_exceeded_quota(trial, trial->request))
			ret->cause = TD_CAUSE_SIDECAR_REFUSED;
	} else {
		td_condition_set(
			ret, TD_STATUS_UNKNOWN, "QuotaFull",
			"a quota has room for a new pod only when the old one is gone. Until then "
			"the API server does not show whether a new pod gets the sidecar");
	}
	json_decref(pod);
}

/* Suggests resources for the sidecar if a LimitRange has rejected the pod. That error reads
 * "minimum memory usage per Container is 128Mi, but request is 32Mi". */
static void suggest_resources(struct td_condition *condition, const struct td_error *err)
{
	const char *text = strstr(err->text, "minimum ");
	char resource[32];
	char quantity[32];

	if (text && sscanf(text, "minimum %31[a-z-] usage per Container is %31[0-9A-Za-z]",
			   resource, quantity) == 2)
		td_cure_values(condition, "resources.requests.%s=%s,resources.limits.%s=%s",
			       resource, quantity, resource, quantity);
}

static bool is_control_admitted(const struct td_pod_trial *trial)
{
	if (trial->control_response)
		return true;
	/* Quotas are checked last, so a control that only a quota refuses has passed any other rule
	 * that refused the sidecar. If a quota has refused both pods, only arithmetic tells them
	 * apart. */
	if (trial->usage_is_uncertain && td_quota_is_exceeded(trial->err->text))
		return false;
	return trial->control_err &&
	       td_quota_fits_after_delete(trial->control_err->text, trial->old_pod);
}

static void judge_failure(struct td_condition *ret, const struct td_pod_trial *trial)
{
	if (td_quota_fits_after_delete(trial->err->text, trial->old_pod)) {
		judge_full_quota(ret, trial);
		return;
	}
	if (td_pod_trial_control(trial) == TD_CONTROL_OPTED_OUT && is_control_admitted(trial)) {
		td_condition_set(ret, TD_STATUS_FALSE, "Refused",
				 "the API server accepts a new pod only without the sidecar (%s).",
				 trial->err->text);
		td_cure(ret, "Change that rule, or the sidecar's values");
		ret->cause = TD_CAUSE_SIDECAR_REFUSED;
	} else {
		describe_error(ret, trial->err);
	}
	suggest_resources(ret, trial->err);
}

/* ---- PodAdmitted: the dry run has succeeded ---- */

static bool has_default_label(const json_t *pod)
{
	const char *value = td_json_get_map_value(pod, "metadata.labels", TD_DEFAULT_LABEL_KEY);

	return value && strcmp(value, TD_DEFAULT_LABEL_VALUE) == 0;
}

/* True if the dry run can be repeated with app.kubernetes.io/component=ticdc added. By default the
 * webhook sees only pods with that label, so its absence may explain a missing sidecar. */
static bool can_try_default_label(const struct td_pod_trial *trial)
{
	/* If podSelector uses the same label key, changing its value would make the SidecarTemplate
	 * stop selecting the pod. */
	return !has_default_label(trial->request) &&
	       !strstr(trial->selector, TD_DEFAULT_LABEL_KEY "=");
}

static bool is_in_kube_system(const json_t *pod)
{
	return td_json_string_equals(pod, "metadata.namespace", "kube-system");
}

/* The API server never asks the webhook about the pods of kube-system and of the webhook's own
 * namespace, because those pods must not depend on it. */
static void describe_left_out_namespace(struct td_condition *ret, const struct td_pod_trial *trial)
{
	if (is_in_kube_system(trial->response)) {
		td_condition_set(ret, TD_STATUS_FALSE, "NoSidecar",
				 "the webhook leaves out the namespace kube-system, so a new pod "
				 "gets no sidecar.");
		td_cure(ret, "Run TiCDC in another namespace. From Kubernetes 1.36 on, the system "
			     "chart's admission=policies serves every namespace");
	} else {
		td_condition_set(ret, TD_STATUS_FALSE, "NoSidecar",
				 "the webhook runs in this namespace, %s, and leaves out its own "
				 "namespace, so a new pod gets no sidecar.",
				 td_json_get_string_or(trial->response, "metadata.namespace", ""));
		td_cure(ret, "Move the system chart ticdc-drain-system to a namespace of its own "
			     "(docs/system-chart.md)");
	}
}

static void describe_no_sidecar(struct td_condition *ret, const struct td_pod_trial *trial)
{
	static const char add_to_pods[] =
		"Add a label of theirs to the value pods of the system chart ticdc-drain-system: "
		"for the label app=cdc, --set 'pods[0].app=cdc' (docs/system-chart.md)";
	bool default_label_works = td_pod_find_sidecar(trial->control_response) != NULL;
	bool default_label_was_tried = has_default_label(trial->request) || trial->control_response;

	if (!find_container(trial->request, trial->template->container)) {
		describe_no_container(ret, trial->request, trial->template->container);
		return;
	}
	if (default_label_works) {
		td_condition_set(ret, TD_STATUS_FALSE, "NoSidecar",
				 "the webhook works, but does not cover pods with the labels %s, "
				 "so a new pod gets no sidecar.",
				 trial->selector);
		td_cure(ret, add_to_pods);
	} else if (trial->namespace_has_webhook || is_in_kube_system(trial->response)) {
		describe_left_out_namespace(ret, trial);
	} else if (default_label_was_tried) {
		td_condition_set(ret, TD_STATUS_FALSE, "NoSidecar",
				 "the API server adds no sidecar to a new pod: the webhook is not "
				 "installed or does not answer.");
		td_cure(ret,
			"Install the system chart ticdc-drain-system. If its webhook's pods are "
			"Ready, check the webhook's certificate. To see its pods: kubectl get pods "
			"-A -l app.kubernetes.io/name=" TD_WEBHOOK_NAME);
	} else {
		td_condition_set(
			ret, TD_STATUS_FALSE, "NoSidecar",
			"the API server adds no sidecar to a new pod. If the webhook is installed "
			"and its pods are Ready, it does not cover pods with the labels %s.",
			trial->selector);
		td_cure(ret, add_to_pods);
	}
	ret->cause = TD_CAUSE_NO_SIDECAR;
}

/* Computes the condition PodAdmitted when the dry-run pod opts out of injection, by its annotation
 * or its restartPolicy. */
static void describe_opted_out(struct td_condition *ret, const struct td_pod_trial *trial)
{
	/* Block the rollout only if the existing pod does not opt out. That pod should have a
	 * sidecar, but its replacement would get none. */
	bool is_change = trial->old_pod && !declines_sidecar(trial->old_pod);

	td_condition_set(ret, is_change ? TD_STATUS_FALSE : TD_STATUS_TRUE, "OptedOut",
			 "a new pod gets no sidecar, because its owner gives it %s",
			 td_pod_opts_out(trial->request) ? "the annotation " TD_INJECT ": \"false\""
							 : "a restartPolicy other than Always");
	ret->cause = TD_CAUSE_OPTED_OUT;
}

static bool has_other_tls(const struct td_pod_trial *trial)
{
	const json_t *ticdc = find_container(trial->request, trial->template->container);

	return ticdc && td_pod_tls_differs(trial->request, ticdc, trial->sidecar);
}

static void describe_other_tls(struct td_condition *ret)
{
	td_condition_set(ret, TD_STATUS_FALSE, "NoSidecar",
			 "a new pod gets no sidecar, because its TLS does not fit the release.");
	td_cure(ret, "Set ticdc.tls.secretName if TiCDC mounts a certificate at " TD_TLS_MOUNT_PATH
		     ", and clear it otherwise");
	ret->cause = TD_CAUSE_NO_SIDECAR;
}

/* True if injection would overwrite the user's own preStop hook on TiCDC's container. */
static bool replaces_hook(const struct td_pod_trial *trial)
{
	const json_t *ticdc = find_container(trial->old_pod, trial->template->container);

	return wants_sidecar(trial) && !td_pod_find_sidecar(trial->old_pod) &&
	       td_json_get_path(ticdc, "lifecycle.preStop");
}

static void describe_admitted(struct td_condition *ret, const struct td_pod_trial *trial)
{
	td_condition_set(ret, TD_STATUS_TRUE, "Admitted", "the API server would accept a new pod%s",
			 replaces_hook(trial) ? ". In it, the sidecar's preStop hook replaces "
						"the hook that TiCDC's container has now"
					      : "");
}

/* Computes PodAdmitted after the dry run has returned a pod with an injected sidecar. */
static void judge_injected_sidecar(struct td_condition *ret, const struct td_pod_trial *trial,
				   const char *made_with)
{
	const struct td_sidecartemplate *template = trial->template;
	const char *mode = td_json_get_map_value(trial->response, "metadata.annotations",
						 "drain.ticdc.dev/rollout");

	/* The webhook or admission policy copies spec.rollout into the annotation
	 * drain.ticdc.dev/rollout of a dry-run pod. Old versions do not. */
	if (!mode) {
		td_condition_set(
			ret, TD_STATUS_FALSE, "TooOld",
			"the admission policies or the webhook are of an older version, and "
			"do not know spec.rollout. Install or upgrade the system chart "
			"ticdc-drain-system (docs/system-chart.md)");
		ret->cause = TD_CAUSE_TOO_OLD;
	} else if (!wants_sidecar(trial)) {
		td_condition_set(ret, TD_STATUS_FALSE, "OtherSidecar",
				 "the API server still adds a sidecar to new pods");
	} else if (strcmp(made_with, template->made_with) != 0 ||
		   strcmp(mode, td_rollout_mode_name(template->mode)) != 0) {
		td_condition_set(ret, TD_STATUS_FALSE, "OtherSidecar",
				 "the API server adds a sidecar to new pods that does not match "
				 "the SidecarTemplate. Does another one select the same pods? "
				 "kubectl get sidecartemplates");
	} else {
		describe_admitted(ret, trial);
	}
}

static bool lacks_wanted_sidecar(const struct td_pod_trial *trial)
{
	return wants_sidecar(trial) && !td_pod_find_sidecar(trial->response);
}

void td_condition_pod_admitted(struct td_condition *ret, const struct td_pod_trial *trial)
{
	/* Injection sets the annotation drain.ticdc.dev/made-with. A sidecar without that
	 * annotation was written into the pod template by the user. */
	const char *made_with =
		td_json_get_map_value(trial->response, "metadata.annotations", TD_MADE_WITH);

	if (!trial->response)
		judge_failure(ret, trial);
	else if (made_with && td_pod_find_sidecar(trial->response))
		judge_injected_sidecar(ret, trial, made_with);
	else if (!lacks_wanted_sidecar(trial))
		describe_admitted(ret, trial);
	else if (declines_sidecar(trial->request))
		describe_opted_out(ret, trial);
	else if (has_other_tls(trial))
		describe_other_tls(ret);
	else
		describe_no_sidecar(ret, trial);
}

enum td_control td_pod_trial_control(const struct td_pod_trial *trial)
{
	const json_t *request = trial->request;

	if (!wants_sidecar(trial) || declines_sidecar(request) || td_pod_find_sidecar(request))
		return TD_CONTROL_NONE;
	if (trial->response) {
		bool suspects_labels = lacks_wanted_sidecar(trial) && can_try_default_label(trial);

		return suspects_labels ? TD_CONTROL_DEFAULT_LABEL : TD_CONTROL_NONE;
	}
	if (td_quota_fits_after_delete(trial->err->text, trial->old_pod))
		return TD_CONTROL_NONE;
	return is_rejection(trial->err) ? TD_CONTROL_OPTED_OUT : TD_CONTROL_NONE;
}

/* ---- side effects of a replacement ---- */

#define USER_TEXT_MAX 32
#define NO_SECCOMP "securityContext.seccompProfile=null"

/* True if the pod is of an earlier revision of its StatefulSet, as with updateStrategy OnDelete. */
static bool is_outdated(const json_t *pod, const json_t *owner)
{
	const char *revision =
		td_json_get_map_value(pod, "metadata.labels", "controller-revision-hash");
	const char *update_revision = td_json_get_string(owner, "status.updateRevision");

	return revision && update_revision && strcmp(revision, update_revision) != 0;
}

static const char *ticdc_image(const struct td_pod_trial *trial, const json_t *pod)
{
	return td_json_get_string_or(find_container(pod, trial->template->container), "image", "");
}

/* Describes the user of TiCDC's container. The container's runAsUser wins over the pod's. */
static void format_user(const struct td_pod_trial *trial, const json_t *pod,
			char into[USER_TEXT_MAX])
{
	const json_t *ticdc = find_container(pod, trial->template->container);
	int64_t id;

	if (td_json_get_int(ticdc, "securityContext.runAsUser", &id) ||
	    td_json_get_int(pod, "spec.securityContext.runAsUser", &id))
		td_snprintf_utf8(into, USER_TEXT_MAX, "user %lld", (long long)id);
	else
		td_snprintf_utf8(into, USER_TEXT_MAX, "the image's user");
}

/* True if OpenShift has admitted the pod under its SecurityContextConstraints "anyuid". */
static bool is_anyuid(const json_t *pod)
{
	const char *scc = td_json_get_map_value(pod, "metadata.annotations", "openshift.io/scc");

	return scc && strcmp(scc, "anyuid") == 0;
}

/* Adds to TiCDCUnchanged that the new pod runs TiCDC as another user, if it does. Admission can
 * cause that although the owner's pod template has not changed. */
static void add_new_user(struct td_condition *condition, const struct td_pod_trial *trial)
{
	const struct td_condition before = *condition;
	bool has_other_change = before.status == TD_STATUS_FALSE;
	bool leaves_anyuid = is_anyuid(trial->old_pod) && !is_anyuid(trial->response);
	char old_user[USER_TEXT_MAX];
	char new_user[USER_TEXT_MAX];
	char change[TD_TEXT_MAX];

	format_user(trial, trial->old_pod, old_user);
	format_user(trial, trial->response, new_user);
	if (!trial->old_pod || !trial->response || strcmp(old_user, new_user) == 0)
		return;
	td_snprintf_utf8(change, sizeof(change),
			 "also changes the user of TiCDC's container from %s to %s%s", old_user,
			 new_user, leaves_anyuid ? "." : "");
	if (has_other_change)
		td_condition_set(condition, TD_STATUS_FALSE, before.reason, "%s. It %s",
				 before.message, change);
	else
		td_condition_set(condition, TD_STATUS_FALSE, "NewUser", "replacing %s %s",
				 td_json_get_string_or(trial->old_pod, "metadata.name", ""),
				 change);
	if (leaves_anyuid) {
		td_cure(condition, "OpenShift takes the new pod out of anyuid, which allows no "
				   "seccomp profile. Set the value " NO_SECCOMP);
		td_cure_values(condition, NO_SECCOMP);
	}
}

void td_condition_ticdc_unchanged(struct td_condition *ret, const struct td_pod_trial *trial,
				  const json_t *owner)
{
	const char *name = td_json_get_string_or(trial->old_pod, "metadata.name", "");
	const char *old_image = ticdc_image(trial, trial->old_pod);
	const char *new_image = ticdc_image(trial, trial->response);
	/* Compare the old pod with the pod that the dry run returned, not with the pod that was
	 * sent. Admission webhooks may rewrite image names. */
	bool is_comparable = owner && trial->old_pod && trial->response;

	if (is_comparable && strcmp(old_image, new_image) != 0)
		td_condition_set(ret, TD_STATUS_FALSE, "NewImage",
				 "replacing %s also changes TiCDC's image from %s to %s", name,
				 old_image, new_image);
	else if (is_outdated(trial->old_pod, owner))
		td_condition_set(ret, TD_STATUS_FALSE, "NewRevision",
				 "replacing %s also applies a pending change of its owner's pod "
				 "template. TiCDC's image in it is %s",
				 name, ticdc_image(trial, trial->request));
	else if (is_comparable)
		td_condition_set(ret, TD_STATUS_TRUE, "Unchanged",
				 "a new pod runs the same TiCDC as the old pod");
	else
		*ret = (struct td_condition){0};
	add_new_user(ret, trial);
}

void td_condition_grace_period_kept(struct td_condition *ret, const struct td_pod_trial *trial)
{
	long long wanted_s = trial->template->grace_s;
	bool is_injected = td_json_get_map_value(trial->response, "metadata.annotations",
						 TD_MADE_WITH) != NULL;
	int64_t granted_s;

	if (!is_injected ||
	    !td_json_get_int(trial->response, "spec.terminationGracePeriodSeconds", &granted_s))
		*ret = (struct td_condition){0};
	else if (granted_s >= wanted_s)
		td_condition_set(ret, TD_STATUS_TRUE, "Kept",
				 "a new pod has a grace period of %lld s", (long long)granted_s);
	else
		td_condition_set(
			ret, TD_STATUS_FALSE, "Shortened",
			"a policy or a webhook cuts the grace period of a new pod from %lld s to "
			"%lld s, and a drain that takes longer is cut short. Exempt TiCDC's pods "
			"from it, or lower the value terminationGracePeriodSeconds",
			wanted_s, (long long)granted_s);
}

/* ---- EvictionAllowed, PeersFound, SidecarsAuthorized ---- */

/* Reports that a PodDisruptionBudget has refused the eviction. The message quotes the API server's
 * error, starting at "Cannot evict". */
static void describe_budget_refusal(struct td_condition *ret, const struct td_error *err)
{
	const char *sentences = strstr(err->text, "Cannot evict");
	const char *text = sentences ? sentences : err->text;
	bool has_full_stop = text[strlen(text) - 1] == '.';

	td_condition_set(ret, TD_STATUS_FALSE, "Refused", "%s%s", text, has_full_stop ? "" : ".");
	td_cure(ret, "To let the budget allow one disruption: kubectl edit poddisruptionbudgets");
}

void td_condition_eviction_allowed(struct td_condition *ret, const struct td_error *err)
{
	if (err->code == TD_OK) {
		td_condition_set(ret, TD_STATUS_TRUE, "Allowed",
				 "no PodDisruptionBudget forbids the eviction of a TiCDC pod");
	} else if (td_error_is_budget_refusal(err)) {
		describe_budget_refusal(ret, err);
	} else {
		describe_error(ret, err);
		if (td_error_has_several_budgets(err))
			td_cure(ret, "Let only one of them select the pod: kubectl get "
				     "poddisruptionbudgets");
	}
}

void td_condition_peers_found(struct td_condition *ret, const json_t *service,
			      const struct td_error *err)
{
	const char *name = td_json_get_string_or(service, "metadata.name", "");

	if (!service && err->http_status == 404) {
		td_condition_set(ret, TD_STATUS_UNKNOWN, "NotKnown",
				 "the Service for the pods' DNS names does not exist (%s).",
				 err->text);
		td_cure(ret, "Create it if TiCDC advertises those names. If TiCDC advertises IP "
			     "addresses, it is not needed");
	} else if (!service) {
		td_condition_set(ret, TD_STATUS_UNKNOWN, "NotKnown",
				 "the Service for the pods' DNS names could not be checked (%s)",
				 err->text);
	} else if (json_is_true(td_json_get_path(service, "spec.publishNotReadyAddresses"))) {
		td_condition_set(ret, TD_STATUS_TRUE, "Published",
				 "the Service publishes pods that are not Ready yet");
	} else {
		td_condition_set(
			ret, TD_STATUS_FALSE, "Hidden",
			"the Service %s hides a new TiCDC from the others until it is Ready:",
			name);
		td_cure_command(ret, "kubectl patch service", name,
				"-p '{\"spec\":{\"publishNotReadyAddresses\":true}}'");
	}
}

void td_condition_sidecars_authorized(struct td_condition *ret, const char *secret,
				      const struct td_error *err)
{
	if (!err) {
		td_condition_set(ret, TD_STATUS_FALSE, "NoToken",
				 "the sidecars have no token. Apply the release again: it creates "
				 "the Secret %s",
				 secret);
	} else if (err->code == TD_OK) {
		td_condition_set(ret, TD_STATUS_TRUE, "Authorized", "the sidecars' token works");
	} else if (err->http_status == 403) {
		td_condition_set(ret, TD_STATUS_FALSE, "NoRight",
				 "the sidecars' account lacks a right. Apply the release again: %s",
				 err->text);
	} else if (err->http_status == 401) {
		td_condition_set(ret, TD_STATUS_FALSE, "NotValid",
				 "the sidecars' token is no longer valid.");
		td_cure_command(ret,
				"To renew it, delete its Secret, then apply the release again: "
				"kubectl delete secret",
				secret, "");
	} else {
		td_condition_set(ret, TD_STATUS_UNKNOWN, "NotKnown", "%s", err->text);
	}
}

/* ---- PodsFound ---- */

static void suggest_selector(struct td_condition *condition, json_t *labels)
{
	struct td_buf selector;
	const char *key;
	json_t *value;
	bool is_complete = true;

	td_buf_init(&selector, sizeof(condition->set));
	json_object_foreach (labels, key, value) {
		/* In helm's --set, an unescaped comma would begin the next value. */
		const char *separator = selector.len ? "\\," : "";

		if (!json_is_string(value) || !td_buf_append_format(&selector, "%s%s=%s", separator,
								    key, json_string_value(value)))
			is_complete = false;
	}
	if (is_complete && selector.len)
		td_cure_values(condition, "podSelector=%s", td_buf_str(&selector));
	td_buf_done(&selector);
}

static void describe_no_pods(struct td_condition *ret, const struct td_pods_found_input *input)
{
	td_condition_set(ret, TD_STATUS_FALSE, "NoPods", "no pod has the labels %s (podSelector)",
			 input->filter->selector);
	ret->cause = TD_CAUSE_NO_PODS;
	/* No selector is suggested if the namespace has other SidecarTemplates, because the TiCDC
	 * pods that were found may belong to another release. */
	if (!input->has_other_templates)
		suggest_selector(
			ret, td_workloads_suggest_labels(input->cache, input->filter->container));
}

static struct td_ticdc_hints read_hints(const struct td_pods_found_input *input)
{
	struct td_pod pod = {0};

	td_pod_from_json(input->pod, &pod);
	return pod.ticdc;
}

/* Returns a value to suggest for the Helm value ticdc.port: the first containerPort of TiCDC's
 * container. Returns 0 if there is none, or if a sidecar would try one of the declared ports
 * anyway. */
static int64_t find_other_port(const struct td_pods_found_input *input)
{
	const json_t *ports =
		td_json_get_path(find_container(input->pod, input->filter->container), "ports");
	const struct td_ticdc_hints hints = read_hints(input);
	int64_t number = 0;

	if (td_pod_fallback_port(input->config, &hints))
		return 0;
	/* Loop backwards, so that `number` holds the first port when the loop ends. */
	for (size_t i = json_array_size(ports); i-- > 0;)
		if (td_json_get_int(json_array_get(ports, i), "containerPort", &number) &&
		    number == td_pod_ticdc_port(input->config, &hints))
			return 0;
	return number;
}

/* Returns the TiCDC port to name in a message. A sidecar tries one port and then, if there is one,
 * a fallback port. This is the last port tried. */
static unsigned tried_port(const struct td_pods_found_input *input)
{
	const struct td_ticdc_hints hints = read_hints(input);
	uint16_t fallback = td_pod_fallback_port(input->config, &hints);

	return fallback ? fallback : td_pod_ticdc_port(input->config, &hints);
}

static void suggest_port(struct td_condition *condition, const struct td_pods_found_input *input)
{
	int64_t port = find_other_port(input);

	if (port)
		td_cure_values(condition, "ticdc.port=%lld", (long long)port);
}

/* Reports that TiCDC does not respond, and suggests a fix. The fix is chosen by the text of
 * libcurl's error, because only the text tells a wrong server name from a wrong CA. */
static void describe_no_answer(struct td_condition *ret, const struct td_pods_found_input *input)
{
	const char *error = input->no_answer;

	td_condition_set(ret, TD_STATUS_FALSE, "NoAnswer",
			 "no TiCDC answers at port %u of the pods (%s).", tried_port(input),
			 error[0] ? error : "no error is known");
	ret->cause = TD_CAUSE_NO_ANSWER;
	if (td_ticdc_is_wrong_name(error)) {
		td_cure(ret, "Set ticdc.tls.serverName to a name in TiCDC's certificate");
	} else if (strstr(error, "certificate") || strstr(error, ".crt")) {
		td_cure(ret, "The Secret ticdc.tls.secretName needs the ca.crt that signed TiCDC's "
			     "certificate, and a tls.crt and tls.key that TiCDC accepts");
	} else {
		td_cure(ret, "Does it use another port (ticdc.port), or require TLS "
			     "(ticdc.tls.secretName)?");
		suggest_port(ret, input);
	}
}

static void suggest_second_replica(struct td_condition *condition,
				   const struct td_workloads *workloads)
{
	const json_t *references = td_json_get_path(workloads->first, "metadata.ownerReferences");
	const json_t *tidb_cluster = td_json_find(references, "kind", "TidbCluster");
	char command[64];

	td_snprintf_utf8(command, sizeof(command), "kubectl patch %s",
			 td_workload_resources[workloads->first_kind].plural);
	/* With TiDB Operator v1, suggest patching the TidbCluster. The operator would undo a patch
	 * of the StatefulSet. */
	if (tidb_cluster)
		td_cure_command(condition, "kubectl patch tidbcluster",
				td_json_get_string(tidb_cluster, "name"),
				"--type=merge -p '{\"spec\":{\"ticdc\":{\"replicas\":2}}}'");
	else if (workloads->first)
		td_cure_command(condition, command,
				td_json_get_string(workloads->first, "metadata.name"),
				"--type=merge -p '{\"spec\":{\"replicas\":2}}'");
	else
		td_cure(condition, "run two");
}

static void describe_only_one_pod(struct td_condition *ret, const struct td_pods_found_input *input)
{
	struct td_workloads workloads;

	td_workloads_summarize(&workloads, input->cache, input->filter);
	td_condition_set(ret, TD_STATUS_FALSE, "OnlyOnePod",
			 "there is only one TiCDC pod, and its work has nowhere to go:");
	ret->cause = TD_CAUSE_ONLY_ONE_POD;
	suggest_second_replica(ret, &workloads);
}

void td_condition_pods_found(struct td_condition *ret, const struct td_pods_found_input *input)
{
	if (input->wanted == 0) {
		describe_no_pods(ret, input);
	} else if (input->pod && !find_container(input->pod, input->filter->container)) {
		describe_no_container(ret, input->pod, input->filter->container);
	} else if (input->pod && input->no_answer) {
		describe_no_answer(ret, input);
	} else if (input->wanted == 1 && input->has_one_capture) {
		describe_only_one_pod(ret, input);
	} else if (input->has_one_capture) {
		td_condition_set(ret, TD_STATUS_FALSE, "NoOtherCapture",
				 "TiCDC has no other capture that takes work. A drained pod takes "
				 "none until it restarts: kubectl get drains");
		ret->cause = TD_CAUSE_NO_OTHER_CAPTURE;
	} else if (find_other_port(input) && td_pod_find_sidecar(input->pod)) {
		/* Warn although the pods look healthy. If ticdc.port has just been set to a wrong
		 * port, running sidecars still use the old one, and only new pods fail. */
		td_condition_set(ret, TD_STATUS_UNKNOWN, "OtherPort",
				 "TiCDC's container does not name port %u. If TiCDC does not "
				 "listen there, new pods do not become Ready",
				 tried_port(input));
		suggest_port(ret, input);
	} else if (input->several_clusters) {
		*ret = *input->several_clusters;
	} else {
		td_condition_set(ret, TD_STATUS_TRUE, "Found", "there are %lld of %lld TiCDC pods",
				 (long long)input->present, (long long)input->wanted);
	}
}
