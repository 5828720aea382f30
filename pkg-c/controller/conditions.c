/* See conditions.h. */
#include "controller/conditions.h"

#include "base/json.h"
#include "controller/quota.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

__attribute__((format(printf, 4, 5))) static void find(struct td_condition *ret, enum td_truth truth, const char *reason,
						       const char *format, ...)
{
	va_list args;

	*ret = (struct td_condition){.truth = truth, .reason = reason};
	va_start(args, format);
	(void)vsnprintf(ret->message, sizeof(ret->message), format, args);
	va_end(args);
}

static bool has_container(const json_t *pod, const char *name)
{
	return td_json_named(td_json_at(pod, "spec.containers"), name) != NULL;
}

/* ---- refusals ---- */

bool td_finding_is_silence(const struct td_error *err)
{
	if (err->code == TD_OK)
		return false;
	if (err->code != TD_ERR_HTTP)
		return true;
	if (strstr(err->text, "more than one PodDisruptionBudget")) /* the API server calls that an error of its own */
		return false;
	if (err->http_status == 429) /* a budget says no in this way, too */
		return !strstr(err->text, "disruption budget") || strstr(err->text, "still being processed");
	return err->http_status >= 500 || err->http_status == 408 || err->http_status == 409;
}

/* The API server's "... cannot create resource ...": that says nothing about the pod. */
static bool lacks_right(const struct td_error *err)
{
	return err->http_status == 403 && strstr(err->text, " cannot ") && strstr(err->text, " resource ");
}

static void refuse(struct td_condition *ret, const struct td_error *err)
{
	if (lacks_right(err))
		find(ret, TD_TRUTH_FALSE, "NoRight",
		     "the preflight pod lacks a right. Apply the cluster-wide part, then the release again: %s", err->text);
	else
		find(ret, TD_TRUTH_FALSE, "Refused", "%s", err->text);
}

/* ---- the owner ---- */

void td_find_maker(struct td_condition *ret, const struct td_makers *makers, const json_t *pod)
{
	if (makers->stopped[0])
		find(ret, TD_TRUTH_FALSE, "Paused", "%s", makers->stopped);
	else if (pod && json_array_size(td_json_at(pod, "metadata.ownerReferences")) == 0)
		find(ret, TD_TRUTH_FALSE, "NoOwner", "it has no owner, such as a StatefulSet, that would create a new pod");
	else if (makers->wanted < 0)
		find(ret, TD_TRUTH_UNKNOWN, "NotKnown",
		     "the expected number of pods is not known: no StatefulSet, Deployment or "
		     "TiCDCGroup was found, or the preflight pod may not list them");
	else
		find(ret, TD_TRUTH_TRUE, "Owned", "the owner creates a new pod for each that is deleted");
}

/* ---- the new pod ---- */

/* "minimum memory usage per Container is 128Mi, but request is 32Mi": of a LimitRange. */
static void suggest_resources(struct td_condition *ret)
{
	const char *at = strstr(ret->message, "minimum "), *middle = " usage per Container is ";
	char resource[32], quantity[32];

	if (!at || sscanf(at, "minimum %31s usage per Container is %31[^ ,.]", resource, quantity) != 2 ||
	    !strstr(at, middle))
		return;
	(void)snprintf(ret->set, sizeof(ret->set), "resources.requests.%s=%s,resources.limits.%s=%s", resource, quantity,
		       resource, quantity);
}

static void find_no_sidecar(struct td_condition *ret, const struct td_template *template, const json_t *pod)
{
	const json_t *container;
	char names[256] = "";
	size_t i, len = 0;

	if (has_container(pod, template->container)) {
		find(ret, TD_TRUTH_FALSE, "NoSidecar",
		     "the API server adds no sidecar to a new pod: the cluster-wide part is missing, or its webhook does "
		     "not answer");
		return;
	}
	json_array_foreach (td_json_at(pod, "spec.containers"), i, container) {
		const char *name = td_json_text(container, "name");

		if (name && strcmp(name, TD_SIDECAR_NAME) != 0 && len + strlen(name) + 2 < sizeof(names))
			len += (size_t)snprintf(names + len, sizeof(names) - len, "%s%s", len ? " " : "", name);
	}
	find(ret, TD_TRUTH_FALSE, "NoContainer", "the pods have no container %s. Their containers are: %s",
	     template->container, names);
	(void)snprintf(ret->set, sizeof(ret->set), "ticdc.containerName=%.*s", (int)strcspn(names, " "), names);
}

void td_find_admission(struct td_condition *ret, const struct td_template *template, const json_t *pod, const json_t *answer,
		       const struct td_error *err)
{
	const char *mark = td_json_text_of(answer, "metadata.annotations", TD_MADE_WITH);
	const char *heard = td_json_text_of(answer, "metadata.annotations", "drain.ticdc.dev/rollout");
	bool has_sidecar = td_pod_find_sidecar(answer);
	bool is_wanted = template->goal != TD_ROLLOUT_REMOVE;

	if (!answer) {
		refuse(ret, err);
		suggest_resources(ret);
		if (td_quota_fits_in_place(err->text, pod))
			find(ret, TD_TRUTH_UNKNOWN, "QuotaFull",
			     "a quota has room for a new pod only when the old one is gone. Until then the API server "
			     "does not show whether a new pod gets the sidecar");
	} else if (has_sidecar && mark && !heard) {
		find(ret, TD_TRUTH_FALSE, "TooOld",
		     "the cluster-wide part is of an older version and does not know spec.rollout. In the chart's folder, "
		     "run kubectl apply -f cluster. Before Kubernetes 1.36, upgrade the webhook's release");
	} else if (!has_sidecar && is_wanted) {
		find_no_sidecar(ret, template, pod);
	} else if (mark && has_sidecar && /* without a mark, the text that the pod is made from has it */
		   (!is_wanted || strcmp(mark, template->made_with) != 0 ||
		    strcmp(heard, td_rollout_goal_name(template->goal)) != 0)) {
		find(ret, TD_TRUTH_FALSE, "OtherSidecar", "the API server %s",
		     is_wanted ? "adds a sidecar to new pods that does not match the SidecarTemplate. Does another one "
				 "select the same pods? kubectl get sidecartemplates"
			       : "still adds a sidecar to new pods");
	} else {
		const json_t *ticdc = td_json_named(td_json_at(pod, "spec.containers"), template->container);
		bool loses_hook = is_wanted && !td_pod_find_sidecar(pod) && td_json_at(ticdc, "lifecycle.preStop");

		find(ret, TD_TRUTH_TRUE, "Admitted", "the API server would accept a new pod%s",
		     loses_hook ? ". In it, the sidecar's preStop hook replaces the hook that TiCDC's container has now"
				: "");
	}
}

void td_find_quotas(struct td_condition *admission, const json_t *quotas, const json_t *old_pod, const json_t *new_pod)
{
	const json_t *quota;
	size_t i;

	json_array_foreach (td_json_at(quotas, "items"), i, quota) {
		const char *resource = td_quota_lacks(quota, old_pod, new_pod);
		const char *name = td_json_text_or(quota, "metadata.name", "");

		if (resource)
			find(admission, TD_TRUTH_FALSE, "Refused",
			     "the new pod would exceed the quota %s, even without the old pod. Raise its %s: kubectl edit "
			     "resourcequota %s",
			     name, resource, name);
	}
}

void td_find_eviction(struct td_condition *ret, const struct td_error *err)
{
	if (err->code == TD_OK)
		find(ret, TD_TRUTH_TRUE, "Allowed", "no PodDisruptionBudget forbids it");
	else if (err->http_status == 429)
		find(ret, TD_TRUTH_FALSE, "Refused",
		     "%.500s To let the budget allow one disruption: kubectl edit poddisruptionbudgets", err->text);
	else
		refuse(ret, err);
}

/* ---- the surroundings ---- */

void td_find_peers(struct td_condition *ret, const json_t *service, const struct td_error *err)
{
	const char *name = td_json_text(service, "metadata.name");

	if (!service)
		find(ret, TD_TRUTH_UNKNOWN, "NotKnown", "%s", err->text);
	else if (json_is_true(td_json_at(service, "spec.publishNotReadyAddresses")))
		find(ret, TD_TRUTH_TRUE, "Published", "the Service publishes pods that are not Ready yet");
	else
		find(ret, TD_TRUTH_FALSE, "Hidden",
		     "the Service %s hides a new TiCDC from the others until it is Ready: kubectl patch service %s -p "
		     "'{\"spec\":{\"publishNotReadyAddresses\":true}}'",
		     name, name);
}

void td_find_token(struct td_condition *ret, const char *secret, const struct td_error *err)
{
	if (!err)
		find(ret, TD_TRUTH_FALSE, "NoToken",
		     "the sidecars have no token. Apply the release again: it creates the Secret %s", secret);
	else if (err->code == TD_OK)
		find(ret, TD_TRUTH_TRUE, "Authorized", "the sidecars' token works");
	else if (err->http_status == 403)
		find(ret, TD_TRUTH_FALSE, "NoRight", "the sidecars' account lacks a right. Apply the release again: %s",
		     err->text);
	else if (err->http_status == 401)
		find(ret, TD_TRUTH_FALSE, "NotValid",
		     "the sidecars' token is no longer valid. To renew it: kubectl delete secret %s, then apply the "
		     "release again",
		     secret);
	else
		find(ret, TD_TRUTH_UNKNOWN, "NotKnown", "%s", err->text);
}

/* "podSelector=a=b\\,c=d": in --set a bare comma would begin the next value. */
static void write_selector(struct td_condition *ret, json_t *labels)
{
	const char *label, *separator = "podSelector=";
	json_t *value;
	size_t len = 0;

	json_object_foreach (labels, label, value) {
		if (len < sizeof(ret->set) && json_is_string(value))
			len += (size_t)snprintf(ret->set + len, sizeof(ret->set) - len, "%s%s=%s", separator, label,
						json_string_value(value));
		separator = "\\,";
	}
	if (len >= sizeof(ret->set))
		ret->set[0] = '\0';
}

/* The labels by which an owner of pods with TiCDC's container knows them. */
static void suggest_selector(struct td_condition *ret, const struct td_pods_seen *seen)
{
	const json_t *maker;
	size_t i;

	for (int kind = TD_MAKER_STATEFULSETS; kind <= TD_MAKER_DEPLOYMENTS; kind++) {
		json_array_foreach (td_json_at(seen->makers[kind], "items"), i, maker) {
			int64_t replicas = 1;

			(void)td_json_int(maker, "spec.replicas", &replicas);
			if (!replicas || !has_container(td_json_at(maker, "spec.template"), seen->template->container))
				continue;
			write_selector(ret, td_json_at(maker, "spec.selector.matchLabels"));
			return;
		}
	}
}

/* The first port that TiCDC's container names. 0: it names none, or the setting is one of them. */
static int64_t find_other_port(const struct td_pods_seen *seen, const char *setting)
{
	const json_t *container = td_json_named(td_json_at(seen->pod, "spec.containers"), seen->template->container), *port;
	int64_t first = 0, number = 0;
	size_t i;

	json_array_foreach (td_json_at(container, "ports"), i, port) {
		if (td_json_int(port, "containerPort", &number) && number == strtoll(setting, NULL, 10))
			return 0;
		first = first ? first : number;
	}
	return first;
}

static void suggest_port(struct td_condition *ret, int64_t port)
{
	if (port)
		(void)snprintf(ret->set, sizeof(ret->set), "ticdc.port=%lld", (long long)port);
}

void td_find_pods(struct td_condition *ret, const struct td_pods_seen *seen)
{
	const char *colon = strrchr(seen->ticdc_address, ':'), *port = colon ? colon + 1 : "";
	int64_t other_port = find_other_port(seen, port);

	if (seen->count == 0) {
		find(ret, TD_TRUTH_FALSE, "NoPods", "no pod has the labels %s (podSelector)", seen->selector);
		if (!seen->has_neighbours) /* the only pods with TiCDC may be theirs */
			suggest_selector(ret, seen);
	} else if (seen->pod && !has_container(seen->pod, seen->template->container)) {
		find_no_sidecar(ret, seen->template, seen->pod);
	} else if (seen->is_silent && seen->pod) {
		find(ret, TD_TRUTH_FALSE, "NoAnswer",
		     "no TiCDC answers at port %s of the pods. Does it use another port (ticdc.port), or require TLS "
		     "(ticdc.tls.secretName)?",
		     port);
		suggest_port(ret, other_port);
	} else if (seen->count == 1) {
		find(ret, TD_TRUTH_FALSE, "OnlyOnePod", "there is only one TiCDC pod, and its work has nowhere to go: %s",
		     seen->scale[0] ? seen->scale : "run two");
	} else if (other_port && td_pod_find_sidecar(seen->pod)) {
		/* A running sidecar keeps a port that answers, so only the next pod would show a wrong one. */
		find(ret, TD_TRUTH_UNKNOWN, "OtherPort",
		     "TiCDC's container does not name port %s. If TiCDC does not listen there, new pods do not become Ready",
		     port);
		suggest_port(ret, other_port);
	} else {
		find(ret, TD_TRUTH_TRUE, "Found", "there are %lld of %lld TiCDC pods", (long long)seen->there,
		     (long long)seen->count);
	}
}
