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
		.shows = "gate: opened because tables are being created",
		.forbids = NEW_TABLE_LOSS_IN_DRAIN,
		.traits = {.has_merged_sidecars = true, .closing_ms = SECONDS(4), .scan_ms = SECONDS(8)},
		.replicas = 3,
		.incidents = {{INCIDENT_NEW_TABLES, 0, AT(55), .span_ms = SECONDS(150)},
			      {INCIDENT_DELETION, THE_NEXT_POD, AT(60)}},
	},
	{
		.name = "a request whose tables leave slowly waits until no more are created",
		.shows = "restart: a pod was evicted on time",
		.forbids = "gate: opened because tables are being created",
		.traits = {.first_version = {FIRST_VERSION, FIRST_VERSION}, .closing_ms = SECONDS(4), .scan_ms = SECONDS(8)},
		.replicas = 3,
		.mode = MODE_ALL_PODS,
		.incidents = {{INCIDENT_NEW_TABLES, 0, AT(55), .span_ms = SECONDS(100)},
			      {INCIDENT_RESTART_REQUEST, THE_NEXT_POD, AT(60)}},
	},
	{
		.name = "split tables follow their maintainers beside new tables, and are marked",
		.shows = "report: it marked a changefeed whose follower met a new table",
		.traits = {.has_merged_sidecars = true, ALL_SPLIT},
		.replicas = 3,
		.incidents = {{INCIDENT_NEW_TABLES, 0, AT(55), .span_ms = SECONDS(60)},
			      {INCIDENT_DELETION, THE_NEXT_POD, AT(60)}},
	},
	{
		.name = "split tables follow their maintainers without a DDL, and are not marked",
		.shows = "report: Drained, by the pod's own sidecar",
		.traits = {.has_merged_sidecars = true, .expected_warnings = "NotReady", ALL_SPLIT},
		.replicas = 3,
		.incidents = {{INCIDENT_DELETION, THE_NEXT_POD, AT(60)}},
	},
	{
		.name = "a drained pod's replacement fetches its tables",
		.shows = MOVE_TO_NEW_POD,
		.traits = {.has_merged_sidecars = true, .expected_warnings = "NotReady"},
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
