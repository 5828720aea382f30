/* Scripts in which pods stop, and their work or their requests may pass to the pods that replace
 * them. */
#include "scripts.h"

const struct life scripts_successors[] = {
	{
		.name = "a report takes Drained back when a released pod gets work again",
		.shows = "status: no longer Drained, for new work",
		.traits = {.has_merged_sidecars = true},
		.replicas = 3,
		.incidents = {{INCIDENT_DELETION, 0, AT(40)},
			      {INCIDENT_KUBELET_LOST, 0, AT(46), .span_ms = SECONDS(80)},
			      {INCIDENT_SIDECAR_HUNG, 0, AT(64), .span_ms = SECONDS(25)},
			      {INCIDENT_NEW_COORDINATOR, 1, AT(65)}},
	},
	{
		.name = "the last pod waits for a successor that is silent in its start",
		.shows = "report: Drained, by the pod's own sidecar",
		.traits = {.has_merged_sidecars = true, .silent_start_ms = SECONDS(30)},
		.replicas = 2,
		.incidents = {{INCIDENT_DELETION_OF_ALL, 0, AT(40)}},
	},
	{
		.name = "pods that all stop for good do not drain into each other",
		.shows = "gate: opened because all pods stop for good",
		.traits = {.has_merged_sidecars = true},
		.replicas = 5,
		.is_ordered = true,
		.incidents = {{INCIDENT_SUSPENSION, 0, AT(40)}},
	},
	{
		.name = "the last pod does not resign for a peer that has gone",
		.shows = "report: Undrained, by the pod's own sidecar",
		.traits = {.has_merged_sidecars = true},
		.replicas = 2,
		.incidents = {{INCIDENT_SUSPENSION, 0, AT(40)}},
	},
	{
		.name = "a request of the rollout that no sidecar took up does not drain the next pod",
		.shows = "judge: a request of the rollout was deleted unserved",
		.replicas = 3,
		.mode = MODE_ALL_PODS,
		.faults = {{FAULT_POD_DELETED, MOMENT_DRAIN_ASKED, AIM_FOCUS, FOR(1), AT_ONCE},
			   {FAULT_POD_DELETED, MOMENT_DRAIN_ASKED, AIM_OTHER, FOR(1), .delay_ms = SECONDS(3)}},
	},
	{0},
};
