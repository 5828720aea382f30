/* Scripts in which an event falls into the middle of a wait, or between a read and its consequence. */
#include "scripts.h"

const struct life scripts_overlaps[] = {
	{
		.name = "a request's time counts when its pod is deleted beside new tables",
		.shows = PLAIN_FOR_NEW_TABLES,
		.traits = {.has_one_downstream = true, .has_merged_sidecars = true},
		.replicas = 3,
		.incidents = {{INCIDENT_NEW_TABLES, 0, AT(55), .span_ms = SECONDS(100)},
			      {INCIDENT_PLAIN_REQUEST, THE_NEXT_POD, AT(60), .span_ms = SECONDS(100)},
			      {INCIDENT_BACKLOG, THE_NEXT_POD, AT(62), .span_ms = SECONDS(25)},
			      {INCIDENT_DELETION, THE_NEXT_POD, AT(110)}},
	},
	{
		.name = "a move gets stuck while the tables leave before their maintainers",
		.shows = "rows: a drain waited beside a stuck move",
		.traits = {.has_one_downstream = true, .has_merged_sidecars = true},
		.replicas = 3,
		.incidents = {{INCIDENT_DELETION, THE_NEXT_POD, AT(60)},
			      {INCIDENT_SINK_HUNG, THE_THIRD_POD, .at_ms = 62700, .span_ms = SECONDS(30)},
			      {INCIDENT_MOVE_CALLS, THE_THIRD_POD, .at_ms = 62900}},
	},
	{
		.name = "a pod with a stuck maintainer first pauses what a hung sink keeps behind",
		.shows = "gate: a pod with a stuck maintainer waited for another changefeed",
		.traits = {.has_one_downstream = true, .has_merged_sidecars = true, .ddls = 1, .stuck_maintainers = 1},
		.replicas = 3,
		.incidents = {{INCIDENT_PLAIN_REQUEST, THE_NEXT_POD, AT(60), .span_ms = SECONDS(100)},
			      {INCIDENT_SINK_HUNG, THE_THIRD_POD, AT(65), .span_ms = SECONDS(60)},
			      {INCIDENT_DELETION, THE_NEXT_POD, AT(66)}},
	},
	{
		.name = "a drain that was long withheld, and then stands still, has a second Warning",
		.shows = "stall: a standstill showed its way out",
		.traits = {.has_merged_sidecars = true},
		.replicas = 3,
		.incidents = {{INCIDENT_QUICK_DDLS, 0, AT(55), .span_ms = SECONDS(85)},
			      {INCIDENT_PLAIN_REQUEST, THE_NEXT_POD, AT(60), .span_ms = SECONDS(300)},
			      {INCIDENT_SINK_HUNG, THE_NEXT_POD, IN_DRAIN(0), .span_ms = SECONDS(200)}},
	},
	{
		.name = "a life ends amid a dry run that the controller repeats",
		.shows = "request: a dry run was under way at the end",
		.traits = {.arch = CLASSIC, .has_stuck_changefeed = true},
		.replicas = 3,
		.mode = MODE_LOOK,
		/* The dry runs take 10 s of each 40. The election only sets the life's length. */
		.incidents = {{INCIDENT_NEW_COORDINATOR, THE_NEXT_POD, AT(72)}},
	},
	{0},
};
