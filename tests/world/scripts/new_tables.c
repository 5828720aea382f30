/* Scripts in which tables are created while pods are drained, or in which the tables cannot simply leave first. */
#include "scripts.h"

#include "../new_tables.h"

const struct life scripts_new_tables[] = {
	{
		.name = "tables leave before their maintainers in a deletion",
		.shows = MOVE_BEFORE_MAINTAINER,
		.traits = {.has_merged_sidecars = true, .expected_warnings = "NotReady"},
		.replicas = 3,
		.incidents = {{INCIDENT_DELETION, THE_NEXT_POD, AT(60)}},
	},
	{
		.name = "tables leave before their maintainers in a request",
		.shows = MOVE_BEFORE_MAINTAINER,
		.traits = {.first_version = {FIRST_VERSION, FIRST_VERSION}},
		.replicas = 3,
		.mode = MODE_ALL_PODS,
		.incidents = {{INCIDENT_RESTART_REQUEST, THE_NEXT_POD, AT(60)}},
	},
	{
		.name = "a rolling restart beside new tables loses no row in its drains",
		.shows = MOVE_BEFORE_MAINTAINER,
		.traits = {.has_merged_sidecars = true},
		.replicas = 3,
		.incidents = {{INCIDENT_NEW_TABLES, 0, AT(55), .span_ms = SECONDS(150)},
			      {INCIDENT_ROLLING_RESTART, 0, AT(60)}},
	},
	{
		.name = "a pod whose tables leave slowly beside new tables stops undrained",
		.shows = PLAIN_FOR_NEW_TABLES,
		.forbids = FORESEEABLE_LOSS_IN_DRAIN,
		.traits = {.has_merged_sidecars = true, .closing_ms = SECONDS(4), .scan_ms = SECONDS(8)},
		.replicas = 3,
		.incidents = {{INCIDENT_NEW_TABLES, 0, AT(55), .span_ms = SECONDS(150)},
			      {INCIDENT_DELETION, THE_NEXT_POD, AT(60)}},
	},
	{
		.name = "the tables of a pod that has stopped are no new tables",
		.shows = "gate: opened because its drain stayed withheld",
		.traits = {.has_merged_sidecars = true},
		.replicas = 4,
		.incidents = {{INCIDENT_QUICK_DDLS, 0, AT(55), .span_ms = SECONDS(150)},
			      {INCIDENT_DELETION, THE_NEXT_POD, AT(60)},
			      {INCIDENT_DELETION, THE_THIRD_POD, AT(97)}},
	},
	{
		.name = "a request whose tables leave slowly waits until no more are created",
		.shows = "restart: a pod was evicted on time",
		.forbids = PLAIN_FOR_NEW_TABLES,
		.traits = {.first_version = {FIRST_VERSION, FIRST_VERSION}, .closing_ms = SECONDS(4), .scan_ms = SECONDS(8)},
		.replicas = 3,
		.mode = MODE_ALL_PODS,
		.incidents = {{INCIDENT_NEW_TABLES, 0, AT(55), .span_ms = SECONDS(100)},
			      {INCIDENT_RESTART_REQUEST, THE_NEXT_POD, AT(60)}},
	},
	{
		.name = "a drained pod's replacement fetches its tables",
		.shows = MOVE_TO_NEW_POD,
		.traits = {.has_merged_sidecars = true, .expected_warnings = "NotReady"},
		.replicas = 3,
		.incidents = {{INCIDENT_DELETION, THE_NEXT_POD, AT(60)}},
	},
	{
		.name = "a drained pod's replacement fetches its tables beside a steady lag of TiKV",
		.shows = MOVE_TO_NEW_POD,
		.traits = {.has_merged_sidecars = true, .expected_warnings = "NotReady", .tikv_lag_ms = SECONDS(13)},
		.replicas = 3,
		.incidents = {{INCIDENT_DELETION, THE_NEXT_POD, AT(60)}},
	},
	{
		.name = "a pod of v8.5.7 stops without a drain",
		.shows = "gate: opened because this TiCDC cannot be drained",
		.forbids = MOVE_BEFORE_MAINTAINER,
		.traits = {.has_merged_sidecars = true, .racy_pods = 3},
		.replicas = 3,
		.incidents = {{INCIDENT_DELETION, THE_NEXT_POD, AT(60)}},
	},
	{0},
};
