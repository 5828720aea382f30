/* Decides whether a pod's sidecar has failed, so that another pod must take over the drain.
 *
 * A sidecar that cannot use TiCDC's API, for example because of a wrong password, says so in the
 * DrainRequest's status. A sidecar that writes no status is assumed to be hung, or cut off from the
 * API server. */
#include "remote/help_policy.h"

static const struct {
	const char *name;
	int64_t patience_ms;
} causes[TD_HELP_CAUSE_COUNT] = {
	[TD_HELP_CAUSE_NONE] = {"none", 0},
	[TD_HELP_CAUSE_RESUME] = {"resume", 0},
	[TD_HELP_CAUSE_HELPER_LOST] = {"helper_lost", 0},
	[TD_HELP_CAUSE_NO_SIDECAR] = {"no_sidecar", 0},
	[TD_HELP_CAUSE_HELP_WANTED] = {"help_wanted", 0},
	/* Kubernetes reports the pod's node as lost, but the node may still be running. A live
	 * sidecar updates the DrainRequest every second, so wait 3 s for an update. */
	[TD_HELP_CAUSE_NODE_LOST] = {"node_lost", 3000},
	/* The sidecar's container is down. Wait 5 s, because the kubelet may restart it. */
	[TD_HELP_CAUSE_SIDECAR_DOWN] = {"sidecar_down", 5000},
	[TD_HELP_CAUSE_NO_STATUS] = {"no_status", 10000},
	/* The port of the pod's sidecar has closed. Wait 5 s before taking over the drain, because
	 * a crashed sidecar restarts itself. */
	[TD_HELP_CAUSE_PORT_CLOSED] = {"port_closed", 5000},
	/* The port of the pod's sidecar has never accepted a connection. That sidecar may still be
	 * able to drain: it may just use another port, or lack a certificate. Wait 20 s before
	 * taking over. */
	[TD_HELP_CAUSE_PORT_NEVER_OPEN] = {"port_never_open", 20000},
};

int64_t td_help_patience_ms(enum td_help_cause cause)
{
	return causes[cause].patience_ms;
}

const char *td_help_cause_name(enum td_help_cause cause)
{
	return causes[cause].name;
}

bool td_help_is_available(const struct td_pod *pod)
{
	return pod->ready && !pod->deletion_deadline_wall_ms && pod->sidecar == TD_SIDECAR_RUNS;
}

/* True if draining this pod from another pod is possible and still useful. */
static bool is_drainable(const struct td_pod *pod)
{
	if (!pod->ip[0] || pod->is_meant_to_end)
		return false;
	/* A terminating pod is worth draining only while its preStop hook keeps TiCDC running. A
	 * pod without a sidecar has no such hook. */
	return !pod->deletion_deadline_wall_ms ||
	       (pod->sidecar != TD_SIDECAR_NONE && !pod->is_down);
}

/* True if the DrainRequest has its final status, and needs no further write. */
static bool is_closed(const struct td_drainrequest *object)
{
	return object->is_finished && !td_drainrequest_is_provisional(object);
}

static enum td_help_cause cause_with_helper(const struct td_help_input *input)
{
	if (td_drainrequest_is_helped_by(input->object, input->self))
		return TD_HELP_CAUSE_RESUME;
	return input->helper && td_help_is_available(input->helper) ? TD_HELP_CAUSE_NONE
								    : TD_HELP_CAUSE_HELPER_LOST;
}

/* Returns why the pod's sidecar cannot drain the pod, or TD_HELP_CAUSE_NONE if it can. `status` is
 * the pod's DrainRequest. It is NULL if there is none, or if it dates from before TiCDC
 * restarted. */
static enum td_help_cause cause_in_sidecar(const struct td_help_input *input,
					   const struct td_drainrequest *status)
{
	if (input->pod->sidecar == TD_SIDECAR_NONE)
		return TD_HELP_CAUSE_NO_SIDECAR;
	if (status && status->help == TD_HELP_WANTED)
		return TD_HELP_CAUSE_HELP_WANTED;
	if (input->pod->is_node_lost && !input->has_taken_back)
		return TD_HELP_CAUSE_NODE_LOST;
	if (input->pod->sidecar == TD_SIDECAR_DOWN)
		return TD_HELP_CAUSE_SIDECAR_DOWN;
	if (!status || !status->has_status)
		return TD_HELP_CAUSE_NO_STATUS;
	if (input->port == TD_PORT_CLOSED)
		return TD_HELP_CAUSE_PORT_CLOSED;
	if (input->port == TD_PORT_NEVER_OPEN && !input->has_taken_back)
		return TD_HELP_CAUSE_PORT_NEVER_OPEN;
	return TD_HELP_CAUSE_NONE;
}

enum td_help_cause td_help_cause(const struct td_help_input *input)
{
	const struct td_drainrequest *object = input->object;
	const struct td_drainrequest *status =
		object && !td_drainrequest_is_outdated(object, input->pod) ? object : NULL;

	if (!is_drainable(input->pod) || (!object && !input->pod->deletion_deadline_wall_ms))
		return TD_HELP_CAUSE_NONE;
	if (status && is_closed(status))
		return TD_HELP_CAUSE_NONE;
	if (object && object->help == TD_HELP_GIVEN && !is_closed(object))
		return cause_with_helper(input);
	return cause_in_sidecar(input, status);
}
