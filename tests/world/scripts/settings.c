/* Scripts in which maxDrainSeconds is set, or the SidecarTemplate is changed or deleted. */
#include "scripts.h"

const struct life scripts_settings[] = {
	{
		.name = "a rollout remembers its drained pod through two upgrades",
		.shows = "request: was deleted while its pod was drained",
		.traits = {.has_budget = true, .min_ready_s = 45, .has_no_slow_joins = true},
		.replicas = 2,
		.mode = MODE_ALL_PODS,
		.stall_limit_s = 150,
		.faults = {{FAULT_STALE_WATCH, MOMENT_DRAINED, FOR(200), AT_ONCE, .moments_to_skip = 1},
			   {FAULT_NEW_TEXT, MOMENT_DRAINED, FOR(1), .delay_ms = 5, .moments_to_skip = 1},
			   {FAULT_BROKEN_TEXT, MOMENT_DRAINED, FOR(18), .delay_ms = SECONDS(6), .moments_to_skip = 1}},
		.incidents = {{INCIDENT_TICDC_KILLED, THE_COORDINATOR, AT(500)}},
	},
	{
		.name = "maxDrainSeconds limits a slow drain",
		.shows = "gate: opened for maxDrainSeconds",
		.traits = {.has_merged_sidecars = true, .has_drain_limit = true, .drain_limit_s = 20},
		.replicas = 3,
		.faults = {{FAULT_MOVES_STUCK, FOR(100), .delay_ms = SECONDS(30)}},
		.incidents = {{INCIDENT_DELETION, 1, AT(40)}},
	},
	{
		.name = "with maxDrainSeconds at 0 only the rollout drains",
		.shows = "gate: opened for maxDrainSeconds",
		.traits = {.first_version = {FIRST_VERSION + 1, FIRST_VERSION}, .has_drain_limit = true},
		.replicas = 3,
		.mode = MODE_ALL_PODS,
		.incidents = {{INCIDENT_DELETION_OF_COORDINATOR, 0, AT(300)}},
	},
	{
		.name = "a stale SidecarTemplate blames no pod for a lost sidecar",
		.shows = "fault: the SidecarTemplate is deleted",
		.replicas = 3,
		.mode = MODE_NEW_PODS,
		.faults = {{FAULT_CONTROLLER_CUT_OFF, FOR(200), .delay_ms = SECONDS(40)},
			   {FAULT_TEMPLATE_DELETED, FOR(100), .delay_ms = SECONDS(45)}},
		.incidents = {{INCIDENT_DELETION, 1, AT(50)}},
	},
	{0},
};
