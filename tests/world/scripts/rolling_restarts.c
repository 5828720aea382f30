/* Scripts in which a rolling restart or a slow drain meets a stall or slow scans. */
#include "scripts.h"

const struct life scripts_rolling_restarts[] = {
	{
		.name = "a rolling restart gets through an outage",
		.shows = "gate: opened because the pod's own tables had stalled",
		.traits = {.has_pause_off = true, .has_merged_sidecars = true},
		.replicas = 3,
		.incidents = {{INCIDENT_SINK_BLOCKED, 0, AT(43), .span_ms = SECONDS(400)},
			      {INCIDENT_ROLLING_RESTART, 0, AT(45)}},
	},
	{
		.name = "a rolling restart reaches the sick pod, which is the last",
		.shows = "gate: opened beside a stall in another pod",
		.traits = {.has_pause_off = true, .has_one_downstream = true, .has_merged_sidecars = true},
		.replicas = 3,
		.incidents = {{INCIDENT_SINK_HUNG, 0, AT(43), .span_ms = SECONDS(400)},
			      {INCIDENT_MOVE_CALLS, 0, AT(44)},
			      {INCIDENT_ROLLING_RESTART, 0, AT(45)}},
	},
	{
		.name = "the balancer leaves stuck moves for the next deletion",
		.shows = "rows: a drain waited beside a stuck move",
		.traits = {.has_one_downstream = true, .has_merged_sidecars = true},
		.replicas = 3,
		.incidents = {{INCIDENT_SINK_HUNG, THE_NEXT_POD, AT(60), .span_ms = SECONDS(300)},
			      {INCIDENT_TICDC_KILLED, THE_THIRD_POD, AT(62)},
			      {INCIDENT_DELETION, THE_NEXT_POD, AT(120)}},
	},
	{
		.name = "a healthy rolling restart with slow scans and a redo log drains each pod",
		.shows = "report: Drained, by the pod's own sidecar",
		.traits = {.scan_ms = SECONDS(15), .feeds[0].has_redo = true, .has_merged_sidecars = true},
		.replicas = 3,
		.incidents = {{INCIDENT_ROLLING_RESTART, 0, AT(60)}},
	},
	{
		.name = "a stall in another pod bounds a slow drain",
		.shows = "gate: opened because a changefeed fell behind",
		.traits = {.has_pause_off = true, .has_merged_sidecars = true},
		.replicas = 3,
		.faults = {{FAULT_MOVES_STUCK, FOR(200), .delay_ms = SECONDS(59)}},
		.incidents = {{INCIDENT_DELETION, THE_THIRD_POD, AT(60)},
			      {INCIDENT_SINK_HUNG, THE_NEXT_POD, AT(70), .span_ms = SECONDS(300)}},
	},
	{
		.name = "a stall in another pod bounds a slow classic drain",
		.shows = "gate: opened because a changefeed fell behind",
		.traits = {.arch = CLASSIC, .has_merged_sidecars = true},
		.replicas = 3,
		.faults = {{FAULT_MOVES_STUCK, FOR(200), .delay_ms = SECONDS(59)}},
		.incidents = {{INCIDENT_DELETION, THE_THIRD_POD, AT(60)},
			      {INCIDENT_SINK_HUNG, THE_NEXT_POD, AT(70), .span_ms = SECONDS(300)}},
	},
	{0},
};
