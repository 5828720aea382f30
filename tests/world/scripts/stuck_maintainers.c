/* Scripts in which a maintainer cannot close, or only seems to be stuck. */
#include "scripts.h"

/* A stuck maintainer loses no rows, so RowsAtRisk is not among its Warnings. */
#define WITHOUT_RISK                                                                                                        \
	.has_no_slow_joins = true,                                                                                          \
	.expected_warnings = "Undrained RestartedForStall DrainedPodStillRuns NotCaughtUp NotDrained NotReady"

const struct life scripts_stuck_maintainers[] = {
	{
		.name = "a terminating pod with a stuck maintainer is let go",
		.shows = "gate: opened for a stuck maintainer",
		.traits = {.has_merged_sidecars = true, .ddls = 1, .stuck_maintainers = 1, .ddl_ms = SECONDS(12)},
		.replicas = 3,
		.incidents = {{INCIDENT_DELETION, 1, AT(40)}},
	},
	{
		.name = "other tables' DDLs hide no stuck maintainer",
		.shows = "gate: opened for a stuck maintainer",
		.traits = {.has_merged_sidecars = true, .ddls = 1, .stuck_maintainers = 1, .alter_ms = SECONDS(2)},
		.replicas = 3,
		.incidents = {{INCIDENT_DELETION, 1, AT(40)}},
	},
	{
		.name = "endless DDLs hide no stuck maintainer whose table 0 has stopped",
		.shows = "gate: opened for a stuck maintainer",
		.traits = {.has_merged_sidecars = true,
			   .ddls = 1,
			   .stuck_maintainers = 1,
			   .hangs_stop_table_0 = true,
			   .alter_ms = ALTER_PERIOD_MS},
		.replicas = 3,
		.incidents = {{INCIDENT_DELETION, 1, AT(40)}},
	},
	{
		.name = "an advancing checkpoint hides no stuck maintainer",
		.shows = "gate: opened for a stuck maintainer",
		.traits = {.has_merged_sidecars = true, .ddls = 1, .stuck_maintainers = 1, .has_creeping_checkpoints = true},
		.replicas = 3,
		.incidents = {{INCIDENT_DELETION, 1, AT(40)}},
	},
	{
		.name = "a long DDL is no stuck maintainer",
		.shows = "report: Drained, by the pod's own sidecar",
		.traits = {.has_merged_sidecars = true, .ddls = 1, .ddl_ms = SECONDS(55)},
		.replicas = 3,
		.incidents = {{INCIDENT_DELETION, 1, AT(40)}},
	},
	{
		.name = "a blocked sink is no stuck maintainer",
		.shows = "gate: opened because the pod's own tables had stalled",
		.traits = {.has_pause_off = true, .has_merged_sidecars = true},
		.replicas = 3,
		.incidents = {{INCIDENT_DELETION, 1, AT(40)},
			      {INCIDENT_SINK_BLOCKED, 0, IN_DRAIN(0), .span_ms = SECONDS(150)}},
	},
	{
		.name = "a rollout restarts a pod with a stuck maintainer",
		.shows = "judge: a pod was evicted for its stuck maintainer",
		.traits = {.first_version = {FIRST_VERSION + 1, FIRST_VERSION}, .ddls = 2, .stuck_maintainers = 2},
		.replicas = 3,
		.mode = MODE_ALL_PODS,
	},
	{
		.name = "a sidecar that sees the stuck maintainer first leaves the pod to the rollout",
		.shows = "judge: a pod was evicted for its stuck maintainer",
		.traits = {.first_version = {FIRST_VERSION + 1, FIRST_VERSION}, .ddls = 1, .stuck_maintainers = 1},
		.replicas = 3,
		.mode = MODE_ALL_PODS,
		.faults = {{FAULT_CONTROLLER_DIES, MOMENT_DRAIN_BEGUN, FOR(10), AT_ONCE}},
	},
	{
		.name = "a stuck maintainer holds a terminating pod only for seconds",
		.shows = "gate: opened for a stuck maintainer",
		.traits = {.has_merged_sidecars = true, .ddls = 1, .stuck_maintainers = 1, WITHOUT_RISK},
		.replicas = 3,
		.stall_limit_s = 15, /* about 5 s for the verdict, and the rest for the restart */
		.incidents = {{INCIDENT_DELETION, THE_NEXT_POD, AT(40)}},
	},
	{
		.name = "a maintainer that a request has left stuck is restarted without a risk",
		.shows = "judge: a pod was evicted for its stuck maintainer",
		.traits = {.first_version = {FIRST_VERSION, FIRST_VERSION},
			   .ddls = 1,
			   .stuck_maintainers = 1,
			   .hangs_stop_table_0 = true,
			   .alter_ms = ALTER_PERIOD_MS,
			   WITHOUT_RISK},
		.replicas = 3,
		.mode = MODE_NEW_PODS,
		.stall_limit_s = 45,
		.incidents = {{INCIDENT_PLAIN_REQUEST, THE_NEXT_POD, AT(60), .span_ms = SECONDS(200)}},
	},
	{
		.name = "a maintainer that a rollout has left stuck is restarted without a risk",
		.shows = "judge: a pod was evicted for its stuck maintainer",
		.traits = {.first_version = {FIRST_VERSION + 1, FIRST_VERSION},
			   .ddls = 1,
			   .stuck_maintainers = 1,
			   WITHOUT_RISK},
		.replicas = 3,
		.mode = MODE_ALL_PODS,
		.stall_limit_s = 45,
	},
	{0},
};
