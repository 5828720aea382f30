/* Implements pod_checks.h. Each message names the cause and the fix. */
#include "sidecar/pod_checks.h"

#include "api/pod.h"
#include "base/json.h"
#include "messages/message.h"

#include <stdio.h>
#include <string.h>

#define NAME_IN_COMMAND_MAX 80

/* Returns the pod's name for use in a suggested kubectl command. Returns "POD" if the name is
 * unsafe or too long, because a truncated name could be the name of another pod. */
static const char *pod_argument(const json_t *pod)
{
	const char *name = td_json_get_string_or(pod, "metadata.name", "");

	return strlen(name) <= NAME_IN_COMMAND_MAX ? td_message_argument(name, "POD") : "POD";
}

/* A failing container alternates between ErrImagePull and ImagePullBackOff, or between terminated
 * and CrashLoopBackOff. This function gives both states of a pair the same message. Otherwise each
 * alternation would record a new Event. */
bool td_check_ticdc_container(const json_t *pod, char into[TD_TEXT_MAX])
{
	const json_t *ticdc = td_pod_find_ticdc(pod);
	const char *name = td_json_get_string(ticdc, "name"),
		   *waiting_reason = td_json_get_string(ticdc, "state.waiting.reason");
	const char *exit_reason = td_json_get_string(ticdc, "state.terminated.reason");
	const char *pod_name = pod_argument(pod);

	if (!exit_reason && waiting_reason && strcmp(waiting_reason, "CrashLoopBackOff") == 0)
		exit_reason = td_json_get_string(ticdc, "lastState.terminated.reason");
	if (!name || (!waiting_reason && !exit_reason))
		return false;
	name = td_message_argument(name, "CONTAINER");
	if (exit_reason)
		(void)snprintf(into, TD_TEXT_MAX,
			       "container %.63s does not run: it has ended (%.40s). To see why: "
			       "kubectl logs %s -c %.63s --previous",
			       name, exit_reason, pod_name, name);
	else if (strcmp(waiting_reason, "ErrImagePull") == 0 ||
		 strcmp(waiting_reason, "ImagePullBackOff") == 0)
		(void)snprintf(into, TD_TEXT_MAX,
			       "container %.63s does not run, its image cannot be pulled: fix the "
			       "image, then kubectl "
			       "delete pod %s",
			       name, pod_name);
	else if (!td_waiting_reason_is_startup(waiting_reason))
		(void)snprintf(into, TD_TEXT_MAX,
			       "container %.63s does not run (%.40s). The pod's Events show why. "
			       "Fix the cause, then run: kubectl delete pod %s",
			       name, waiting_reason, pod_name);
	else
		return false;
	return true;
}

/* Returns true, with a warning in `into`, if the pod's grace period is below 4 * reserve_seconds.
 * The sidecar reserves at most a quarter of the grace period for TiCDC's shutdown, which would then
 * get less than reserve_seconds. */
bool td_check_grace_period(const json_t *pod, int64_t reserve_seconds, char into[TD_TEXT_MAX])
{
	int64_t grace_seconds = 0;

	if (!td_json_get_int(pod, "spec.terminationGracePeriodSeconds", &grace_seconds) ||
	    grace_seconds >= 4 * reserve_seconds)
		return false;
	(void)snprintf(
		into, TD_TEXT_MAX,
		"this pod's terminationGracePeriodSeconds (%lld) is too short: it leaves %lld s "
		"for a drain, and only %lld s for TiCDC's shutdown, which needs %lld s (Helm value "
		"shutdownReserveSeconds). Set terminationGracePeriodSeconds to %lld or "
		"more",
		(long long)grace_seconds, (long long)(grace_seconds - grace_seconds / 4),
		(long long)(grace_seconds / 4), (long long)reserve_seconds,
		(long long)(4 * reserve_seconds));
	return true;
}

static bool names_another_pod(const char *argument, const char *namespace_, const char *name)
{
	size_t len = strlen(namespace_);

	return strncmp(argument, "Pod: ", 5) == 0 &&
	       (strncmp(argument + 5, namespace_, len) != 0 || argument[5 + len] != '/' ||
		(argument[6 + len] && strcmp(argument + 6 + len, name) != 0));
}

/* Pods on the host network share their node's ports, so a preStop hook can reach the wrong pod's
 * sidecar. The hook therefore sends its pod's name in the header "Pod". This function finds a hook
 * that sends the wrong name. */
bool td_check_hook_pod_name(const json_t *pod, char into[TD_TEXT_MAX])
{
	const char *name = td_json_get_string(pod, "metadata.name"),
		   *namespace_ = td_json_get_string(pod, "metadata.namespace");
	const json_t *container, *argument;
	size_t i, k;

	if (!name || !namespace_ || !json_is_true(td_json_get_path(pod, "spec.hostNetwork")))
		return false;
	json_array_foreach (td_json_get_path(pod, "spec.containers"), i, container) {
		json_array_foreach (td_json_get_path(container, "lifecycle.preStop.exec.command"),
				    k, argument) {
			if (!json_is_string(argument) ||
			    !names_another_pod(json_string_value(argument), namespace_, name))
				continue;
			(void)snprintf(into, TD_TEXT_MAX,
				       "deleting this pod would not drain it: its preStop hook "
				       "names another pod (%.50s). Drain this pod with a "
				       "DrainRequest (docs/operations.md), wait for Drained, then "
				       "run: kubectl delete pod %.80s",
				       json_string_value(argument) + 5, pod_argument(pod));
			return true;
		}
	}
	return false;
}
