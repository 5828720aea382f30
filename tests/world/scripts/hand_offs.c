/* Scripts in which pods of a version after v8.5.8 stop. They get a hand-off in place of a drain. */
#include "scripts.h"

#include "../later_versions.h"

#define HANDED_OFF "report: HandedOff"
#define HANDED_TABLE "moves: a table was handed off"
#define LATER .later_pods = LATER_ALL, .has_merged_sidecars = true

const struct life scripts_hand_offs[] = {
	{
		.name = "a later pod hands its tables off, and raises no alarm",
		.shows = HANDED_OFF,
		.forbids = UNDRAINED_STOP,
		.traits = {LATER, .expected_warnings = "NotReady"},
		.replicas = 3,
		.incidents = {{INCIDENT_DELETION, THE_NEXT_POD, AT(60)}},
	},
	{
		.name = "two later pods hand their tables off in a rolling restart",
		.shows = HANDED_OFF,
		.forbids = UNDRAINED_STOP,
		.traits = {LATER, .has_no_slow_joins = true, .expected_warnings = "NotReady"},
		.replicas = 2,
		.incidents = {{INCIDENT_ROLLING_RESTART, 0, AT(60)}},
	},
	{
		.name = "no value drains a later pod",
		.shows = HANDED_OFF,
		.forbids = "report: Drained, by the pod's own sidecar",
		.traits = {LATER, .has_small_batches = true},
		.replicas = 3,
		.incidents = {{INCIDENT_DELETION, THE_NEXT_POD, AT(60)}},
	},
	{
		.name = "an upgrade from v8.5.8 ends with hand-offs",
		.shows = HANDED_OFF,
		.traits = {.later_pods = LATER_REPLACEMENTS, .has_merged_sidecars = true},
		.replicas = 3,
		.incidents = {{INCIDENT_ROLLING_RESTART, 0, AT(60)}},
	},
	{
		.name = "a later pod joins while a drain waits for TiKV",
		.shows = HANDED_OFF,
		.traits = {.later_pods = LATER_REPLACEMENTS, .has_merged_sidecars = true},
		.replicas = 3,
		.incidents = {{INCIDENT_TABLE_HELD, THE_NEXT_POD, AT(60), .span_ms = SECONDS(80)},
			      {INCIDENT_DELETION, THE_NEXT_POD, AT(80)},
			      {INCIDENT_FORCED_DELETION, THE_THIRD_POD, AT(85)}},
	},
	{
		.name = "a hand-off follows the pause of a hung changefeed",
		.shows = HANDED_TABLE,
		.forbids = ROWS_AT_RISK,
		.traits = {LATER},
		.replicas = 3,
		.incidents = {{INCIDENT_SINK_HUNG, THE_NEXT_POD, AT(78), .span_ms = SECONDS(200)},
			      {INCIDENT_DELETION, THE_NEXT_POD, AT(80)}},
	},
	{
		.name = "without the pause, a hand-off leaves the tables of a hung changefeed",
		.shows = HANDED_TABLE,
		.forbids = HANDED_OFF,
		.traits = {LATER, .has_pause_off = true},
		.replicas = 3,
		.incidents = {{INCIDENT_SINK_HUNG, THE_NEXT_POD, AT(60), .span_ms = SECONDS(200)},
			      {INCIDENT_DELETION, THE_NEXT_POD, AT(100)}},
	},
	{
		.name = "a sink hangs between two rounds of a hand-off",
		.shows = "moves: a hand-off met a table that cannot close",
		.forbids = "gate: opened amid a stuck move of a hand-off",
		.traits = {LATER},
		.replicas = 3,
		.incidents = {{INCIDENT_DELETION, THE_NEXT_POD, AT(80)},
			      {INCIDENT_SINK_HUNG, THE_NEXT_POD, AT(85), .span_ms = SECONDS(200)}},
	},
	{
		.name = "a hand-off follows a hold",
		.shows = HANDED_OFF,
		.forbids = UNDRAINED_STOP,
		.traits = {LATER, .expected_warnings = "NotReady"},
		.replicas = 3,
		.incidents = {{INCIDENT_TABLE_HELD, THE_NEXT_POD, AT(60), .span_ms = SECONDS(90)},
			      {INCIDENT_DELETION, THE_NEXT_POD, AT(80)}},
	},
	{
		.name = "the scans of a hand-off raise no alarm",
		.shows = HANDED_OFF,
		/* With such scans, the balancer keeps returning tables in one hand-off in fifty. Only that may warn. */
		.forbids = "gate: a hand-off failed for another cause than the balancer's returns",
		.traits = {LATER, .scan_ms = SECONDS(8), .expected_warnings = "NotReady Undrained"},
		.replicas = 3,
		.incidents = {{INCIDENT_DELETION, THE_NEXT_POD, AT(120)}},
	},
	{
		.name = "split tables stay in a later pod",
		.shows = UNDRAINED_STOP,
		.traits = {LATER, ALL_SPLIT},
		.replicas = 3,
		.incidents = {{INCIDENT_DELETION, THE_NEXT_POD, AT(60)}},
	},
	{
		.name = "a later pod with a password stops at once",
		.shows = TABLES_NEED_PASSWORD,
		.forbids = HANDED_TABLE,
		.traits = {LATER, .has_passwords = true},
		.replicas = 3,
		.stop_limit_s = 10,
		.incidents = {{INCIDENT_DELETION, THE_NEXT_POD, AT(60)}},
	},
	{
		.name = "a hand-off goes on after a restart of the daemon",
		.shows = HANDED_OFF,
		.traits = {LATER},
		.replicas = 3,
		.incidents = {{INCIDENT_DELETION, THE_NEXT_POD, AT(60)}, {INCIDENT_DAEMON_KILLED, THE_NEXT_POD, AT(62)}},
	},
	{
		.name = "a helper makes no hand-off",
		.shows = "report: Undrained, by a helper",
		.forbids = HANDED_TABLE,
		.traits = {LATER},
		.replicas = 3,
		.incidents = {{INCIDENT_CRASH_LOOP, THE_NEXT_POD, AT(50), .span_ms = SECONDS(200)},
			      {INCIDENT_DELETION, THE_NEXT_POD, AT(60)}},
	},
	{
		.name = "a later pod whose kubelet is lost is refilled after its hand-off",
		.shows = "gate: opened after a hand-off",
		.traits = {LATER},
		.replicas = 3,
		.incidents = {{INCIDENT_DELETION, THE_NEXT_POD, AT(60)},
			      {INCIDENT_KUBELET_LOST, THE_NEXT_POD, AT(61), .span_ms = SECONDS(100)}},
	},
	{0},
};
