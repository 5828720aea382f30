/* Scripts in which sidecars cannot use TiCDC or Kubernetes, or are switched off. judges/faulty_sidecars.c has the bounds. */
#include "scripts.h"

#define ALL(kind) .first_pods = {{.flaw = (kind)}, {.flaw = (kind)}, {.flaw = (kind)}}, .flaw_of_new_pods = (kind)
#define ALONE(kind) ALL(kind), .has_merged_sidecars = true
#define INSTALLED .first_version = {FIRST_VERSION, FIRST_VERSION}
#define NO_ACCESS "gate: opened for lack of access to TiCDC"
#define NO_TOKEN "gate: opened for lack of a token"
#define HELPED "report: Drained, by a helper"
#define PLAIN_REMOVAL "judge: a pod of an undrainable version got a plain stop"
#define STOPPED_AT_FIRST "check: the rollout stopped at its first pod"
#define STILL_UNREADY "check: the pod still waited"
#define HAS_ENDED "check: the pod with the fault had ended"
#define DELETION {INCIDENT_DELETION, THE_NEXT_POD, AT(95)}
#define HANG {INCIDENT_SINK_BLOCKED, 0, AT(60), .span_ms = SECONDS(200)}

static void check_rollout_has_stopped(void *)
{
	const json_t *stalled = item_with(node_at(world.release.template, "status.conditions"), "type", "Stalled");
	int new_pods = 0;

	FOR_EACH_POD (pod)
		new_pods += pod->owner && pod->created_ms > 0;
	if (new_pods != 1 || !is_equal(text_at(stalled, "status"), "True"))
		sim_fail("the rollout has replaced %d pods beside a faulty sidecar, or is not Stalled", new_pods);
	sim_count(STOPPED_AT_FIRST);
}

static void check_new_pod_is_unready(void *)
{
	FOR_EACH_REPLICA (pod) {
		if (pod->created_ms > 0 && pod->is_ready)
			sim_fail("%s is Ready before its TiCDC has responded", pod->name);
		else if (pod->created_ms > 0 && pod->ticdc.started_wall_ms < sim_wall_ms() - SECONDS(40))
			sim_count(STILL_UNREADY);
	}
}

static void check_faulty_pod_has_ended(void *)
{
	FOR_EACH_POD (pod) {
		/* The coordinator rightly waits until the pause has closed. */
		bool is_coordinator = is_serving(&pod->ticdc) && pod->capture == world.ticdc.coordinator;

		if (pod->flaw == FLAW_NONE || !pod_is_terminating(pod) || is_coordinator)
			continue;
		if (pod->ended_ms == NEVER)
			sim_fail("%s still waits for a resume that it cannot make", pod->name);
		sim_count(HAS_ENDED);
	}
}

const struct life scripts_faulty_sidecars[] = {
	{
		.name = "fault: a wrong password holds a stop for under a minute",
		.shows = NO_ACCESS,
		.traits = {ALONE(FLAW_PASSWORD)},
		.replicas = 3,
		.stop_limit_s = 60,
		.incidents = {DELETION},
	},
	{
		.name = "fault: a wrong password does not hold the coordinator beside a hang",
		.shows = NO_ACCESS,
		.traits = {ALONE(FLAW_PASSWORD)},
		.replicas = 3,
		.stop_limit_s = 60,
		.incidents = {HANG, {INCIDENT_DELETION, THE_COORDINATOR, AT(95)}},
	},
	{
		.name = "fault: a wrong password does not hold a pod beside a young hang",
		.shows = NO_ACCESS,
		.traits = {ALONE(FLAW_PASSWORD)},
		.replicas = 3,
		.stop_limit_s = 60,
		.incidents = {{INCIDENT_SINK_BLOCKED, 0, AT(93), .span_ms = SECONDS(200)}, DELETION},
	},
	{
		.name = "fault: a wrong password does not hold the coordinator beside a young hang",
		.shows = NO_ACCESS,
		.traits = {ALONE(FLAW_PASSWORD)},
		.replicas = 3,
		.stop_limit_s = 60,
		.incidents = {{INCIDENT_SINK_BLOCKED, 0, AT(93), .span_ms = SECONDS(200)},
			      {INCIDENT_DELETION, THE_COORDINATOR, AT(95)}},
	},
	{
		.name = "fault: a wrong password outlasts a crash of the daemon, and onTimeout=Hold",
		.shows = NO_ACCESS,
		.traits = {ALONE(FLAW_PASSWORD), .holds_on_timeout = true},
		.replicas = 2,
		.stop_limit_s = 60,
		.incidents = {{INCIDENT_DAEMON_KILLED, 0, AT(20)},
			      DELETION,
			      {INCIDENT_DAEMON_KILLED, THE_NEXT_POD, AT(135)}},
	},
	{
		.name = "fault: a wrong password does not hold a classic rolling restart",
		.shows = NO_ACCESS,
		.traits = {ALONE(FLAW_PASSWORD), .arch = CLASSIC},
		.replicas = 3,
		.stop_limit_s = 60,
		.incidents = {{INCIDENT_ROLLING_RESTART, 0, AT(95)}},
	},
	{
		.name = "fault: a wrong password does not hold a later version",
		.shows = UNDRAINED_STOP,
		.traits = {ALONE(FLAW_PASSWORD), .later_pods = LATER_ALL},
		.replicas = 3,
		.stop_limit_s = 60,
		.incidents = {DELETION},
	},
	{
		.name = "fault: all pods with a wrong password stop together",
		.shows = NO_ACCESS,
		.traits = {ALONE(FLAW_PASSWORD)},
		.replicas = 3,
		.stop_limit_s = 60,
		.incidents = {{INCIDENT_DELETION_OF_ALL, 0, AT(95)}},
	},
	{
		.name = "fault: a sidecar with a wrong password does not stay for another pod's pause",
		.shows = HAS_ENDED,
		.traits = {.has_merged_sidecars = true,
			   .first_pods = {[1] = {.flaw = FLAW_PASSWORD}, [2] = {.flaw = FLAW_PASSWORD}},
			   .flaw_of_new_pods = FLAW_PASSWORD},
		.replicas = 3,
		.incidents = {HANG, {INCIDENT_DELETION, 0, AT(95)}, {INCIDENT_DELETION, 1, AT(110)}},
		.check = check_faulty_pod_has_ended,
		.check_ms = SECONDS(170),
	},
	{
		.name = "fault: a wrong port does not hold a rolling restart",
		.shows = NO_ACCESS,
		.traits = {ALONE(FLAW_TICDC_PORT)},
		.replicas = 3,
		.stop_limit_s = 60,
		.incidents = {{INCIDENT_DAEMON_KILLED, 0, AT(20)}, {INCIDENT_ROLLING_RESTART, 0, AT(95)}},
	},
	{
		.name = "fault: a helper's slow drain outlasts the minute of a wrong port",
		.shows = HELPED,
		.forbids = NO_ACCESS,
		.traits = {.has_merged_sidecars = true, .arch = CLASSIC, .first_pods = {[2] = {.flaw = FLAW_TICDC_PORT}}},
		.replicas = 3,
		.faults = {{FAULT_MOVES_STUCK, FOR(70), .delay_ms = SECONDS(94)}},
		.incidents = {{INCIDENT_DELETION, 2, AT(95)}},
	},
	{
		.name = "fault: a slow drain without a token outlasts the minute",
		.shows = "gate: opened over an empty pod without the API server",
		.traits = {ALONE(FLAW_TOKEN), .arch = CLASSIC},
		.replicas = 3,
		.faults = {{FAULT_MOVES_STUCK, FOR(70), .delay_ms = SECONDS(94)}},
		.incidents = {DELETION},
	},
	{
		.name = "fault: without a token, a pod does not wait for a drain that does not begin",
		.shows = NO_TOKEN,
		.traits = {ALONE(FLAW_TOKEN), .arch = CLASSIC, .has_broken_scheduler = true},
		.replicas = 3,
		.stop_limit_s = 60,
		.incidents = {{INCIDENT_DELETION, 0, AT(95)}},
	},
	{
		.name = "fault: a token that was withdrawn unnoticed is found during the stop",
		.shows = NO_TOKEN,
		.traits = {.has_merged_sidecars = true, .arch = CLASSIC, .has_broken_scheduler = true},
		.replicas = 3,
		.stop_limit_s = 60,
		.incidents = {{INCIDENT_NO_TOKEN, 0, AT(90), .span_ms = SECONDS(100)}, {INCIDENT_DELETION, 0, AT(95)}},
	},
	{
		.name = "fault: a pod without a token does not wait beside a young hang",
		.shows = PLAIN_FOR_LAG,
		.forbids = DRAIN_BEGUN,
		.traits = {ALONE(FLAW_TOKEN)},
		.replicas = 3,
		.stop_limit_s = 60,
		.incidents = {{INCIDENT_SINK_BLOCKED, 0, AT(93), .span_ms = SECONDS(200)},
			      {INCIDENT_DELETION, THE_COORDINATOR, AT(95)}},
	},
	{
		.name = "fault: an outage of the API server is none, so the last pod waits for its successor",
		.shows = "gate: opened over an empty pod without the API server",
		.traits = {.has_merged_sidecars = true, .silent_start_ms = SECONDS(100)},
		.replicas = 2,
		.incidents = {{INCIDENT_DELETION, 0, AT(40)},
			      {INCIDENT_DELETION, 1, AT(70)},
			      {INCIDENT_API_REFUSED, 1, AT(71), .span_ms = SECONDS(200)}},
	},
	{
		.name = "fault: a TiCDC that starts slowly is none, so its pod stays unready",
		.shows = STILL_UNREADY,
		.traits = {.has_merged_sidecars = true, .silent_start_ms = SECONDS(100)},
		.replicas = 3,
		.incidents = {{INCIDENT_DELETION, 0, AT(40)}, {INCIDENT_NEW_COORDINATOR, 1, AT(160)}},
		.check = check_new_pod_is_unready,
		.check_ms = SECONDS(130),
	},
	{
		.name = "fault: a rollout stops at its first pod with a wrong port",
		.shows = STOPPED_AT_FIRST,
		.traits = {.flaw_of_new_pods = FLAW_TICDC_PORT},
		.replicas = 3,
		.mode = MODE_ALL_PODS,
		.faults = {{FAULT_TICDC_RESIGNS, FOR(1), .delay_ms = SECONDS(300)}},
		.check = check_rollout_has_stopped,
		.check_ms = SECONDS(290),
	},
	{
		.name = "fault: a rollout stops at its first pod without a token, although its controller restarts",
		.shows = STOPPED_AT_FIRST,
		.traits = {.flaw_of_new_pods = FLAW_TOKEN},
		.replicas = 3,
		.mode = MODE_ALL_PODS,
		.faults = {{FAULT_CONTROLLER_DIES, FOR(5), .delay_ms = SECONDS(200)},
			   {FAULT_TICDC_RESIGNS, FOR(1), .delay_ms = SECONDS(300)}},
		.check = check_rollout_has_stopped,
		.check_ms = SECONDS(290),
	},
	{
		.name = "fault: a rollout with corrected values repairs all pods",
		.shows = "judge: an empty pod was evicted",
		.traits = {.first_version = {FIRST_VERSION + 1, FIRST_VERSION},
			   .first_pods = {{.flaw = FLAW_PASSWORD}, {.flaw = FLAW_PASSWORD}, {.flaw = FLAW_PASSWORD}}},
		.replicas = 3,
		.mode = MODE_ALL_PODS,
	},
	{
		.name = "fault: a removal ends with a wrong password",
		.shows = PLAIN_REMOVAL,
		.traits = {INSTALLED, ALL(FLAW_PASSWORD), .flaw_of_controller = FLAW_PASSWORD},
		.replicas = 3,
		.mode = MODE_REMOVE,
		.stop_limit_s = 60,
	},
	{
		.name = "fault: a removal with a wrong password waits for a hung sink",
		.shows = PLAIN_REMOVAL,
		.traits = {INSTALLED, ALL(FLAW_PASSWORD), .flaw_of_controller = FLAW_PASSWORD},
		.replicas = 3,
		.mode = MODE_REMOVE,
		.incidents = {{INCIDENT_SINK_BLOCKED, 0, AT(50), .span_ms = SECONDS(200)}},
	},
	{
		.name = "fault: a removal ends with a wrong password and a later version",
		.shows = PLAIN_REMOVAL,
		.traits = {INSTALLED, ALL(FLAW_PASSWORD), .flaw_of_controller = FLAW_PASSWORD, .later_pods = LATER_ALL},
		.replicas = 3,
		.mode = MODE_REMOVE,
		.stop_limit_s = 60,
	},
	{
		.name = "fault: a removal ends with a wrong port",
		.shows = PLAIN_REMOVAL,
		.traits = {INSTALLED, ALL(FLAW_TICDC_PORT), .flaw_of_controller = FLAW_TICDC_PORT},
		.replicas = 2,
		.mode = MODE_REMOVE,
		.stop_limit_s = 60,
	},
	{
		.name = "fault: a removal ends although the controller cannot check a helper's drain",
		.shows = "judge: an empty pod was evicted",
		.traits = {INSTALLED, .first_pods = {[1] = {.flaw = FLAW_TICDC_PORT}},
			   .flaw_of_controller = FLAW_TICDC_PORT},
		.replicas = 2,
		.mode = MODE_REMOVE,
	},
	{
		.name = "fault: the controller drains the pods of a removal without a token",
		.shows = "judge: an empty pod was evicted",
		.forbids = PLAIN_REMOVAL,
		.traits = {INSTALLED, ALL(FLAW_TOKEN)},
		.replicas = 3,
		.mode = MODE_REMOVE,
		.stop_limit_s = 60,
	},
	{
		.name = "fault: with the drains off, a pod is Ready at once, whatever else is wrong",
		.shows = UNDRAINED_STOP,
		.traits = {ALONE(FLAW_PASSWORD), .has_drain_limit = true, .silent_start_ms = SECONDS(40)},
		.replicas = 3,
		.stop_limit_s = 15,
		.incidents = {DELETION},
	},
	{0},
};
