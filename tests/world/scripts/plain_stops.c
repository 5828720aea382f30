/* Scripts in which a rollout or a request meets v8.5.8 in a cluster that rules out a drain (core/way.h). Every life must
 * end with a finished rollout. undrainable_uses.c has the same for the versions. */
#include "scripts.h"

#include "../judges/rollout.h"
#include "base/json.h"

#include <string.h>

#define PLAIN_STOP "judge: a pod of an undrainable version got a plain stop"
#define LEFT_TO_HOOK "judge: a pod of an undrainable version was left to its hook"
#define STALLED "judge: the rollout stalled"
#define FAILED_AT_ONCE "script: the request failed at once, and said how to restart"
#define STOPPED_QUIETLY "script: a report named the storage sink"
#define ENDED_FOR_FOLLOWERS "script: the restart ended because tables stayed"
#define ANNOUNCED "script: the status announced the way"
#define CURRENT_SIDECARS .first_version = {FIRST_VERSION, FIRST_VERSION}
#define OLD_SIDECARS .first_version = {FIRST_VERSION + 1, FIRST_VERSION}
#define STORAGE_SINK .flush_ms = SECONDS(5)
/* These Warnings come in any first installation: of a TiCDC that starts slowly, and of a pod that awaits its turn. */
#define NO_WARNING .has_no_slow_joins = true, .expected_warnings = "NotReady NoSidecar"

static void expect_way(const char *reason, const char *words)
{
	const json_t *conditions = node_at(world.release.template, "status.conditions");
	const json_t *drainable = td_json_find(conditions, "type", "Drainable");
	const char *message = text_at(drainable, "message");

	if (!judge.claim.is_ready || !is_equal(text_at(drainable, "status"), "True"))
		sim_fail("the way keeps the release from being Ready: %s", message);
	if (!is_equal(text_at(drainable, "reason"), reason) || !strstr(message, words))
		sim_fail("the condition Drainable lacks \"%s\": %s", words, message);
	if (world.release.mode == MODE_LOOK && !strstr(text_at(world.release.template, "status.message"), words))
		sim_fail("the first look lacks \"%s\"", words);
	sim_count(ANNOUNCED);
}

/* A user reads the first look as soon as Helm has seen it Ready. */
static void expect_first_look_at_storage_sink(void *)
{
	if (judge.claim.is_ready)
		expect_way("PlainStop", "has a storage sink");
	else
		sim_after(TICK_MS, expect_first_look_at_storage_sink, NULL);
}

static bool has_split_table_beside_maintainer(void)
{
	for (int feed = 0; feed < FEEDS; feed++)
		for (int number = 1; number <= TABLES; number++) {
			const struct piece *maintainer = piece_of(feed, 0), *part = piece_of(feed, number);
			bool have_stayed = later(maintainer->move_ms, part->move_ms) < SETUP_MS;

			if (part->at == maintainer->at && have_stayed && is_split_piece(&world.ticdc.feeds[feed], number))
				return true;
		}
	return false;
}

/* Only a part that would follow its maintainer rules out a drain, and the controller's forecast does not follow the
 * balancers' later moves. So a try counts only if such a part has been there since the installation. */
static void expect_split_table(void *)
{
	if (has_split_table_beside_maintainer())
		expect_way("PlainStop", "has a split table");
}

static void expect_drain(void *)
{
	expect_way("DryRun", "would now be a drain");
}

static void expect_failed_request(void *)
{
	const struct record *request;

	for (int i = 0; (request = record_at(i)); i++) {
		const char *message = text_at(request->object, "status.message");

		if (request->is_from_controller || request->is_report)
			continue;
		if (!is_closed(request->object) || !is_equal(plain_stop_cause(request->object), "StorageSink"))
			sim_fail("the request has not failed for the storage sink: %s", message);
		if (!strstr(message, "restartAfterSeconds"))
			sim_fail("the request does not say how to restart the pod: %s", message);
		sim_count(FAILED_AT_ONCE);
	}
}

static void expect_report_of_own_sidecar(void *)
{
	const struct record *report;

	for (int i = 0; (report = record_at(i)); i++) {
		if (!report->is_report)
			continue;
		if (report->writer != report->subject || !is_equal(plain_stop_cause(report->object), "StorageSink"))
			sim_fail("the pod's own plain stop is not reported: %s", text_at(report->object, "status.message"));
		sim_count(STOPPED_QUIETLY);
	}
}

static void expect_end_for_followers(void *)
{
	const json_t *request = api_get("drainrequests", "maintenance");

	if (!is_equal(plain_stop_cause(request), "Followers"))
		return; /* the pod had no maintainer beside its tables */
	if (!is_closed(request))
		sim_fail("the request stays open: %s", text_at(request, "status.message"));
	sim_count(ENDED_FOR_FOLLOWERS);
}

static void request_restart(void *)
{
	json_t *spec = json_pack("{s:s, s:i}", "podName", "ticdc-1", "restartAfterSeconds", 0);

	(void)api_create("drainrequests", json_pack("{s:{s:s}, s:o}", "metadata", "name", "maintenance", "spec", spec));
	sim_after(SECONDS(25), expect_end_for_followers, NULL);
}

static void expect_no_eviction(void *)
{
	if (judge.evicted_ms > 0)
		sim_fail("a pod was evicted although no drain could read its metrics");
}

static void break_metrics(void *)
{
	FOR_EACH_REPLICA (pod)
		add_trouble(pod, TROUBLE_METRICS_FAIL, SECONDS(300));
	note_mishap(MISHAP_POD, SECONDS(300));
	sim_after(SECONDS(299), expect_no_eviction, NULL);
}

const struct life scripts_plain_stops[] = {
	{
		.name = "the first look announces the plain stop of a storage sink",
		.shows = ANNOUNCED,
		.traits = {STORAGE_SINK, NO_WARNING},
		.replicas = 3,
		.mode = MODE_LOOK,
		.check = expect_first_look_at_storage_sink,
		.check_ms = 1,
	},
	{
		.name = "the first look at a later version announces the plain stop of a storage sink",
		.shows = ANNOUNCED,
		.traits = {STORAGE_SINK, .later_pods = LATER_ALL, NO_WARNING},
		.replicas = 3,
		.mode = MODE_LOOK,
		.check = expect_first_look_at_storage_sink,
		.check_ms = 1,
	},
	{
		.name = "the first look announces a drain",
		.shows = ANNOUNCED,
		.traits = {NO_WARNING},
		.replicas = 3,
		.mode = MODE_LOOK,
		.check = expect_drain,
		.check_ms = SECONDS(60),
	},
	{
		.name = "a finished rollout announces the plain stop of a single pod",
		.shows = ANNOUNCED,
		.traits = {.feeds = {[2] = {.split_tables = 3}}, CURRENT_SIDECARS, NO_WARNING},
		.replicas = 3,
		.mode = MODE_ALL_PODS,
		.check = expect_split_table,
		.check_ms = SECONDS(60),
	},
	{
		.name = "the status announces a drain soon after a storage sink was paused",
		.shows = ANNOUNCED,
		.traits = {STORAGE_SINK, CURRENT_SIDECARS, NO_WARNING},
		.replicas = 3,
		.mode = MODE_ALL_PODS,
		.incidents = {{INCIDENT_PAUSE, 0, AT(60), .span_ms = SECONDS(200)}},
		.check = expect_drain,
		.check_ms = SECONDS(135),
	},
	{
		.name = "a first installation protects a cluster with a storage sink",
		.shows = PLAIN_STOP,
		.forbids = STALLED,
		.traits = {STORAGE_SINK, NO_WARNING},
		.replicas = 3,
		.mode = MODE_LOOK,
		.all_pods_ms = SECONDS(60),
	},
	{
		.name = "a first installation protects a cluster with split tables",
		.shows = PLAIN_STOP,
		.forbids = STALLED,
		.traits = {ALL_SPLIT, NO_WARNING},
		.replicas = 3,
		.mode = MODE_ALL_PODS,
	},
	{
		.name = "a rollout leaves the pods of a storage sink to their hooks",
		.shows = LEFT_TO_HOOK,
		.forbids = STALLED,
		.traits = {STORAGE_SINK, OLD_SIDECARS, NO_WARNING},
		.replicas = 3,
		.mode = MODE_ALL_PODS,
	},
	{
		.name = "a removal gets through split tables",
		.shows = LEFT_TO_HOOK,
		.traits = {ALL_SPLIT, CURRENT_SIDECARS, NO_WARNING},
		.replicas = 3,
		.mode = MODE_REMOVE,
	},
	{
		.name = "a removal waits for Ready pods whose TiCDC has yet to join",
		.shows = LEFT_TO_HOOK,
		.forbids = STALLED,
		.traits = {ALL_SPLIT, CURRENT_SIDECARS, NO_WARNING, .silent_start_ms = SECONDS(50)},
		.replicas = 2,
		.mode = MODE_REMOVE,
	},
	{
		.name = "a request restarts a pod beside a storage sink",
		.shows = LEFT_TO_HOOK,
		.traits = {STORAGE_SINK, CURRENT_SIDECARS, NO_WARNING},
		.replicas = 3,
		.mode = MODE_ALL_PODS,
		.incidents = {{INCIDENT_RESTART_REQUEST, THE_NEXT_POD, AT(60)}},
	},
	{
		.name = "a request without a restart fails at once beside a storage sink",
		.shows = FAILED_AT_ONCE,
		.forbids = LEFT_TO_HOOK,
		.traits = {STORAGE_SINK, CURRENT_SIDECARS, NO_WARNING},
		.replicas = 2,
		.mode = MODE_ALL_PODS,
		.incidents = {{INCIDENT_PLAIN_REQUEST, THE_NEXT_POD, AT(60), .span_ms = SECONDS(60)}},
		.check = expect_failed_request,
		.check_ms = SECONDS(65),
	},
	{
		.name = "no helper drains a pod whose sidecar has chosen a plain stop",
		.shows = STOPPED_QUIETLY,
		.traits = {STORAGE_SINK, CURRENT_SIDECARS, NO_WARNING},
		.replicas = 3,
		.mode = MODE_ALL_PODS,
		.incidents = {{INCIDENT_DELETION, THE_NEXT_POD, AT(60)}},
		.check = expect_report_of_own_sidecar,
		.check_ms = SECONDS(100),
	},
	{
		.name = "a first installation gives up moves that keep failing",
		.shows = PLAIN_STOP,
		.forbids = STALLED,
		.traits = {.refuses_moves = true, .has_no_slow_joins = true},
		.replicas = 3,
		.mode = MODE_ALL_PODS,
	},
	{
		.name = "a request leaves a pod whose tables stay to its hook",
		.shows = LEFT_TO_HOOK,
		.traits = {.refuses_moves = true, .has_no_slow_joins = true, CURRENT_SIDECARS},
		.replicas = 3,
		.mode = MODE_ALL_PODS,
		.incidents = {{INCIDENT_RESTART_REQUEST, THE_NEXT_POD, AT(60)}},
	},
	{
		.name = "a request restarts no pod without a hook for tables that stay",
		.shows = ENDED_FOR_FOLLOWERS,
		.forbids = PLAIN_STOP,
		.traits = {.refuses_moves = true, .has_no_slow_joins = true},
		.replicas = 3,
		.mode = MODE_LOOK,
		.check = request_restart,
		.check_ms = SECONDS(60),
	},
	{
		.name = "a rollout with the pause off waits for a lag, and then drains",
		.shows = STALLED,
		.forbids = PLAIN_STOP,
		.traits = {.has_pause_off = true, .has_no_slow_joins = true},
		.replicas = 3,
		.mode = MODE_LOOK,
		.all_pods_ms = SECONDS(90),
		.incidents = {{INCIDENT_BACKLOG, THE_COORDINATOR, AT(30), .span_ms = SECONDS(300)}},
	},
	{
		.name = "a rollout evicts no pod while the reads of its drain fail",
		.shows = STALLED,
		.traits = {.has_no_slow_joins = true, OLD_SIDECARS},
		.replicas = 3,
		.mode = MODE_LOOK,
		.all_pods_ms = SECONDS(60),
		.check = break_metrics,
		.check_ms = SECONDS(50),
	},
	{0},
};
