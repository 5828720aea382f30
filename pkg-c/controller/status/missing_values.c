/* Groups the pods by TiDB cluster, and works out which Helm values each cluster still needs.
 *
 * A missing value blocks the rollout, so false alarms must be avoided. The TLS Secret is not
 * reported as missing if TiCDC responds to the controller, or if a sidecar already works. */
#include "controller/status/missing_values.h"

#include "base/buf.h"
#include "base/text.h"
#include "controller/objects/cure.h"
#include "controller/status/helm_command.h"

#include <string.h>

/* The status message about missing Helm values lists at most this many TiDB clusters. */
#define CLUSTERS_MAX 16
/* Bytes reserved in the status message for a note that the suggested helm command does not cover
 * every cluster. */
#define NOTE_MAX 64

/* The pods of one TiDB cluster, or all selected pods. */
struct group {
	/* The TiDB cluster that the pods belong to. NULL if this struct covers all selected
	 * pods. */
	const struct td_pod_origin *origin;
	/* The TLS Secrets of a pod that seems to require TLS, or NULL if there is no such pod. */
	const struct td_pod_origin *tls;
	/* True if TiCDC in at least one of the pods has responded to the controller. */
	bool responds;
	/* True if a pod is Ready with an up-to-date sidecar. That proves that the Helm release's
	 * TLS settings work. */
	bool has_working_sidecar;
	bool has_sidecar;
	bool was_asked;
	bool is_unreachable;
	bool rejects_request;
	bool is_listed;
	bool is_included;
};

static void add_pod(struct group *group, const struct td_pod_snapshot *pod)
{
	/* Does the pod's TLS Secret mean that TiCDC requires TLS? For TiDB Operator's pods it does.
	 * Other pods may mount a Secret without using it, so assume TLS only if TiCDC rejects
	 * the controller's request. */
	bool uses_secret = pod->origin->is_from_operator || pod->rejects_request;

	if (!group->tls && pod->origin->tls_secret[0] && uses_secret)
		group->tls = pod->origin;
	group->responds |= pod->process == TD_PROCESS_ALIVE || pod->process == TD_PROCESS_DRAINED;
	group->has_working_sidecar |=
		pod->sidecar == TD_SIDECAR_RUNS && pod->ready && !(pod->drift & TD_DRIFT_SPEC);
	group->has_sidecar |= pod->sidecar != TD_SIDECAR_NONE;
	group->was_asked |= pod->process != TD_PROCESS_NOT_ASKED;
	group->is_unreachable |= pod->process == TD_PROCESS_UNREACHABLE;
	group->rejects_request |= pod->rejects_request;
	group->is_listed |= pod->is_listed;
	group->is_included |= !pod->excluded;
}

/* Groups the pods by the label that names their TiDB cluster, and returns the number of groups. */
static size_t group_by_cluster(const struct td_snapshot *snapshot,
			       struct group groups[CLUSTERS_MAX])
{
	size_t count = 0;

	for (size_t i = 0; i < snapshot->count; i++) {
		const struct td_pod_snapshot *pod = &snapshot->pods[i];
		size_t at = 0;

		if (!pod->origin->cluster[0] || pod->opted_out)
			continue;
		while (at < count && strcmp(groups[at].origin->cluster, pod->origin->cluster) != 0)
			at++;
		if (at == CLUSTERS_MAX)
			continue;
		if (at == count)
			groups[count++] = (struct group){.origin = pod->origin};
		add_pod(&groups[at], pod);
	}
	return count;
}

static struct group group_all_pods(const struct td_snapshot *snapshot)
{
	struct group all = {0};

	for (size_t i = 0; i < snapshot->count; i++)
		add_pod(&all, &snapshot->pods[i]);
	return all;
}

static bool has_tls(const struct td_missing_values_input *input)
{
	return input->config->ticdc_ca[0] != '\0';
}

static bool lacks_tls_secret(const struct td_missing_values_input *input, const struct group *group)
{
	return group->tls && !has_tls(input) && !group->responds && !group->has_working_sidecar;
}

/* True if the selected pods belong to more than one TiCDC cluster. Different labels do not prove
 * that, because TidbClusters that share a PD form one TiCDC cluster.
 *
 * The clusters are separate if one of them runs TiCDC, but is not in the capture list that another
 * returns. If TiCDC cannot be queried for lack of the TLS Secret, go by the labels. */
static bool are_separate(const struct td_missing_values_input *input, const struct group *groups,
			 size_t count)
{
	bool has_list = group_all_pods(input->snapshot).is_listed;

	for (size_t i = 0; count > 1 && i < count; i++) {
		bool runs = groups[i].responds || groups[i].rejects_request;

		if ((has_list && runs && !groups[i].is_listed) ||
		    lacks_tls_secret(input, &groups[i]))
			return true;
	}
	return false;
}

size_t td_count_ticdc_clusters(const struct td_snapshot *snapshot, const struct td_config *config)
{
	const struct td_missing_values_input input = {.snapshot = snapshot, .config = config};
	struct group groups[CLUSTERS_MAX];
	size_t count = group_by_cluster(snapshot, groups);

	return are_separate(&input, groups, count) ? count : 1;
}

/* A Helm release serves only one TiCDC cluster. This function chooses that cluster, and moves it to
 * groups[0]. It prefers the cluster named by the Helm value rolloutOnly, and then a cluster that
 * accepts the release's TLS certificate. */
static void choose_own_cluster(const struct td_missing_values_input *input, struct group *groups,
			       size_t count)
{
	for (size_t i = 1; i < count; i++) {
		const struct group first = groups[0];
		bool fits_better = has_tls(input) && groups[i].responds && !first.responds;

		if (groups[i].is_included && (!first.is_included || fits_better)) {
			groups[0] = groups[i];
			groups[i] = first;
		}
	}
}

/* ---- the values ---- */

static void add_selector(const struct td_missing_values_input *input, const struct group *group,
			 struct td_helm_values *values)
{
	char selector[TD_SET_MAX];

	td_snprintf_utf8(selector, sizeof(selector), "%s,%s=%s", input->snapshot->selector,
			 group->origin->cluster_label, group->origin->cluster);
	td_helm_values_add(values, "podSelector", selector);
}

static void add_own_values(const struct td_missing_values_input *input, const struct group *own,
			   struct td_helm_values *values)
{
	if (own->origin)
		add_selector(input, own, values);
	if (!lacks_tls_secret(input, own))
		return;
	td_helm_values_add(values, "ticdc.tls.secretName", own->tls->tls_secret);
	if (own->tls->ca_secret[0])
		td_helm_values_add(values, "ticdc.tls.caSecretName", own->tls->ca_secret);
}

/* Adds the Helm values to suggest for a second release, which would serve the cluster `other`. That
 * release starts from a copy of this release's values, whose TLS Secrets may be wrong for
 * `other`. */
static void add_other_values(const struct td_missing_values_input *input, const struct group *own,
			     const struct group *other, struct td_helm_values *values)
{
	bool gets_secret = lacks_tls_secret(input, own);
	bool may_copy_ca = has_tls(input) || (gets_secret && own->tls->ca_secret[0]);
	bool needs_secret = other->tls && (has_tls(input) || !other->responds);
	bool needs_none = gets_secret || (has_tls(input) && other->origin->is_from_operator);
	char name[TD_LABEL_MAX];

	add_selector(input, other, values);
	td_helm_derive_name(name, "", other->origin->cluster, input->config->cluster);
	td_helm_values_add(values, "cluster", name);
	if (input->snapshot->only[0])
		td_helm_values_add(values, "sidecarTemplate.rolloutOnly", "");
	if (!needs_secret && !needs_none)
		return;
	td_helm_values_add(values, "ticdc.tls.secretName",
			   needs_secret ? other->tls->tls_secret : "");
	if (may_copy_ca || (needs_secret && other->tls->ca_secret[0]))
		td_helm_values_add(values, "ticdc.tls.caSecretName",
				   needs_secret ? other->tls->ca_secret : "");
	if (input->config->ticdc_server_name[0])
		td_helm_values_add(values, "ticdc.tls.serverName", "");
}

/* ---- the message ---- */

static void explain(const struct td_missing_values_input *input, const struct group *groups,
		    size_t count, struct td_buf *text)
{
	const struct group *own = &groups[0];

	if (count > 1) {
		(void)td_buf_append_str(text, "podSelector selects several TiCDC clusters (");
		for (size_t i = 0; i < count; i++)
			(void)td_buf_append_format(text, "%s%s", i ? ", " : "",
						   groups[i].origin->cluster);
		(void)td_buf_append_format(text,
					   "). Keep this release for %s. Each other cluster needs "
					   "a release of its own, with another value of cluster.",
					   own->origin->cluster);
	}
	if (!lacks_tls_secret(input, own))
		return;
	(void)td_buf_append_format(text, "%sTiCDC requires TLS: set ticdc.tls.secretName to %s",
				   count > 1 ? " " : "", own->tls->tls_secret);
	if (own->tls->ca_secret[0])
		(void)td_buf_append_format(text, ", and ticdc.tls.caSecretName to %s",
					   own->tls->ca_secret);
	(void)td_buf_append_str(text, ".");
}

/* Appends the suggested helm commands: an upgrade of this release, and a new release for every
 * further TiCDC cluster. If the commands cover only some of the clusters, a note says so. */
static void append_commands(const struct td_missing_values_input *input, const struct group *groups,
			    size_t count, const struct td_helm_values *own_values,
			    struct td_buf *text)
{
	size_t room = text->max - text->len;
	struct td_buf commands;
	size_t covered;

	td_buf_init(&commands, room > NOTE_MAX ? room - NOTE_MAX : 1);
	covered = td_helm_append_upgrade(&commands, input->release, input->namespace_, own_values);
	while (covered > 0 && covered < count) {
		struct td_helm_values values = {.prefix = ""};

		add_other_values(input, &groups[0], &groups[covered], &values);
		if (!td_helm_append_copy(&commands, input->release, input->namespace_,
					 groups[covered].origin->cluster, &values))
			break;
		covered++;
	}
	if (covered > 0 && covered < count)
		(void)td_buf_append_format(
			text, " The command covers only the first %zu of these clusters.", covered);
	(void)td_buf_append_str(text, td_buf_str(&commands));
	td_buf_done(&commands);
}

static void describe(const struct td_missing_values_input *input, const struct group *groups,
		     size_t count, struct td_condition *ret)
{
	struct td_helm_values command_values = {.prefix = input->release->values_prefix};
	struct td_helm_values plain_values = {.prefix = ""};
	struct td_buf text;

	add_own_values(input, &groups[0], &command_values);
	add_own_values(input, &groups[0], &plain_values);
	td_buf_init(&text, sizeof(ret->message) - 1);
	explain(input, groups, count, &text);
	append_commands(input, groups, count, &command_values, &text);
	td_condition_set(ret, TD_STATUS_FALSE, "ValuesMissing", "%s", td_buf_str(&text));
	ret->cause = TD_CAUSE_VALUES_MISSING;
	td_buf_done(&text);
	if (!plain_values.is_unusable)
		td_cure_values(ret, "%s", plain_values.text);
}

/* True if podSelector must match only one TiCDC cluster.
 *
 * Older charts allowed several, so a release that is already in use is exempt. It is in use if a
 * pod has a sidecar, or if spec.rollout is NewPods and no TLS Secret is missing. */
static bool needs_one_cluster(const struct td_missing_values_input *input, const struct group *all)
{
	if (all->has_sidecar)
		return false;
	return input->snapshot->mode != TD_ROLLOUT_NEW_PODS || lacks_tls_secret(input, all);
}

/* True if TiCDC's list of captures is not known, but is likely to arrive with the next request. */
static bool awaits_capture_list(const struct group *all)
{
	return !all->was_asked || (all->responds && !all->is_listed && !all->is_unreachable);
}

enum td_values td_find_missing_values(const struct td_missing_values_input *input,
				      struct td_condition *ret)
{
	const struct group all = group_all_pods(input->snapshot);
	struct group groups[CLUSTERS_MAX] = {0};
	size_t count =
		needs_one_cluster(input, &all) ? group_by_cluster(input->snapshot, groups) : 0;

	if (input->snapshot->mode == TD_ROLLOUT_REMOVE)
		return TD_VALUES_COMPLETE;
	if (are_separate(input, groups, count)) {
		choose_own_cluster(input, groups, count);
		describe(input, groups, count, ret);
	} else if (lacks_tls_secret(input, &all)) {
		describe(input, &all, 1, ret);
	} else {
		return count > 1 && awaits_capture_list(&all) ? TD_VALUES_IN_DOUBT
							      : TD_VALUES_COMPLETE;
	}
	return all.was_asked ? TD_VALUES_MISSING : TD_VALUES_IN_DOUBT;
}
