/* Scripts in which TiKV holds tables. stories/holds.c follows single pods of the new architecture through their wait. */
#include "scripts.h"

#include "../holds.h"

const struct life scripts_holds[] = {
	{
		.name = "only the held table stays in a classic pod",
		.shows = ONLY_HELD_TABLES_STAYED,
		.forbids = HEALTHY_TABLES_STAYED,
		.traits = {.arch = CLASSIC, .has_merged_sidecars = true, .has_no_slow_joins = true},
		.replicas = 3,
		.incidents = {{INCIDENT_TABLE_HELD, THE_NEXT_POD, AT(80), .span_ms = SECONDS(200)},
			      {INCIDENT_DELETION, THE_NEXT_POD, AT(100)}},
	},
	{
		/* After the first pod's stop, the held table is under way, and blocks TiCDC's drain of each later pod. */
		.name = "a held table leaves no healthy table in the pods of a classic restart",
		.shows = ONLY_HELD_TABLES_STAYED,
		.forbids = HEALTHY_TABLES_STAYED,
		.traits = {.arch = CLASSIC, .has_merged_sidecars = true, .has_no_slow_joins = true},
		.replicas = 3,
		.incidents = {{INCIDENT_TABLE_HELD, 2, AT(80), .span_ms = SECONDS(200)},
			      {INCIDENT_ROLLING_RESTART, 0, AT(100)}},
	},
	{
		.name = "a rolling restart outlasts a held table",
		.shows = "report: Drained, by the pod's own sidecar",
		.forbids = JUMP_PAST_HOLD,
		.traits = {.has_merged_sidecars = true, .has_no_slow_joins = true, .expected_warnings = "NotReady"},
		.replicas = 3,
		.incidents = {{INCIDENT_TABLE_HELD, 2, AT(80), .span_ms = SECONDS(90)},
			      {INCIDENT_ROLLING_RESTART, 0, AT(100)}},
	},
	{
		.name = "a rollout outlasts a held table, also when that is old",
		.shows = "report: Drained, by the pod's own sidecar",
		.forbids = JUMP_PAST_HOLD,
		.traits = {.first_version = {FIRST_VERSION + 1, FIRST_VERSION}, .has_no_slow_joins = true},
		.replicas = 3,
		.mode = MODE_NEW_PODS,
		.all_pods_ms = SECONDS(100),
		.incidents = {{INCIDENT_TABLE_HELD, 2, AT(80), .span_ms = SECONDS(200)}},
	},
	{0},
};
