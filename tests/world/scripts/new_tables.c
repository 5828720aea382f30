/* Scripts in which tables are created while pods are drained, or in which the tables cannot simply leave first. */
#include "scripts.h"

#include "../new_tables.h"

#include <string.h>

#define WARNING_OF_REQUEST "report: a request warned of a follower that met a new table"

static bool has_warning_about(const struct pod *pod, int feed)
{
	const json_t *event;

	for (size_t i = 0; (event = api_at("events", i)); i++) {
		bool is_of_pod = is_equal(text_at(event, "involvedObject.uid"), pod->uid);
		bool names_changefeed = strstr(text_at(event, "message"), changefeed_names[feed]);

		if (is_of_pod && names_changefeed && is_equal(text_at(event, "reason"), "RowsAtRisk"))
			return true;
	}
	return false;
}

/* The drained pod still runs, so only its request can have raised the Warning. */
static void expect_warnings_of_request(void *userdata)
{
	(void)userdata;
	FOR_EACH_REPLICA (pod) {
		for (int feed = 0; feed < FEEDS && is_drained(pod); feed++) {
			if (!new_tables[feed].lost_after_ms[pod->capture])
				continue;
			if (has_warning_about(pod, feed))
				sim_count(WARNING_OF_REQUEST);
			else
				sim_fail("no Warning says that the drain of %s can lose rows of %s", pod->name,
					 changefeed_names[feed]);
		}
	}
}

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
		.name = "a request warns when its tables have followed beside new tables",
		.shows = WARNING_OF_REQUEST,
		.traits = {.has_merged_sidecars = true, ALL_SPLIT},
		.replicas = 3,
		.incidents = {{INCIDENT_NEW_TABLES, 0, AT(55), .span_ms = SECONDS(60)},
			      {INCIDENT_PLAIN_REQUEST, THE_NEXT_POD, AT(60), .span_ms = SECONDS(100)}},
		.check = expect_warnings_of_request,
		.check_ms = SECONDS(150),
	},
	/* After a slow join, the balancer can take a maintainer away just before the helper's first read. No Warning
	 * names that changefeed, because the helper has never seen its maintainer in the pod. */
	{
		.name = "a helper warns when a request's tables have followed beside new tables",
		.shows = WARNING_OF_REQUEST,
		.traits = {.has_merged_sidecars = true, .has_no_slow_joins = true, ALL_SPLIT},
		.replicas = 3,
		.incidents = {{INCIDENT_CRASH_LOOP, THE_NEXT_POD, AT(50), .span_ms = SECONDS(105)},
			      {INCIDENT_NEW_TABLES, 0, AT(55), .span_ms = SECONDS(90)},
			      {INCIDENT_PLAIN_REQUEST, THE_NEXT_POD, AT(60), .span_ms = SECONDS(100)}},
		.check = expect_warnings_of_request,
		.check_ms = SECONDS(150),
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
