/* Scripts in which a rollout or a request meets a version of TiCDC that is not drained. Every life must end with a
 * finished rollout. mixes/restarts.c has further requests with a restart. */
#include "scripts.h"

#include "../judges/rollout.h"

#include <string.h>

#define PLAIN_STOP "judge: a pod of an undrainable version got a plain stop"
#define LEFT_TO_HOOK "judge: a pod of an undrainable version was left to its hook"
#define FAILED_AT_ONCE "script: the request failed at once"
#define TIMED_OUT "script: the request timed out"
#define WARNED_OF_LAG "script: the first look warned of the lag"
#define CURRENT_SIDECARS .first_version = {FIRST_VERSION, FIRST_VERSION}
#define OLD_SIDECARS .first_version = {FIRST_VERSION + 1, FIRST_VERSION}
/* These Warnings come in any first installation: of a TiCDC that starts slowly, and of a pod that awaits its turn. */
#define NO_WARNING .expected_warnings = "NotReady NoSidecar"

static void expect_failed_request(void *)
{
	const struct record *request;

	for (int i = 0; (request = record_at(i)); i++) {
		const char *message = text_at(request->object, "status.message");

		if (request->is_from_controller || request->is_report)
			continue;
		if (!is_closed(request->object) || !has_phase(request->object, "Undrained") || !strstr(message, "version"))
			sim_fail("the request has not failed for TiCDC's version: %s", message);
		sim_count(FAILED_AT_ONCE);
	}
}

static void expect_warning_of_lag(void *)
{
	const char *message = text_at(world.release.template, "status.message");

	if (!judge.claim.is_ready || !strstr(message, "Do not roll out yet"))
		sim_fail("the first look does not warn of the lag: %s", message);
	sim_count(WARNED_OF_LAG);
}

static void show_changefeeds(void *)
{
	world.traits.hides_checkpoints = false;
}

static void hide_changefeeds(void *)
{
	world.traits.hides_checkpoints = true;
	sim_after(SECONDS(180), show_changefeeds, NULL);
}

static void expect_no_eviction(void *)
{
	if (judge.evicted_ms > 0)
		sim_fail("a pod was evicted although nobody could see its changefeeds");
}

static void hide_changefeeds_from_hooks(void *)
{
	hide_changefeeds(NULL);
	note_mishap(MISHAP_POD, SECONDS(180));
	sim_after(SECONDS(179), expect_no_eviction, NULL);
}

/* Only the metrics name a tenant's keyspace, and the list of "default" is empty. */
static void hide_tenants(void *)
{
	static const char *const names[FEEDS] = {"mall/items", "mall/orders", "mall/stock", "mall/users"};

	memcpy(changefeed_names, names, sizeof(names));
	FOR_EACH_REPLICA (pod)
		add_trouble(pod, TROUBLE_METRICS_FAIL, SECONDS(240));
	note_mishap(MISHAP_POD, SECONDS(240));
	for (int at_s = 5; at_s < 240; at_s += 5)
		sim_after(SECONDS(at_s), expect_no_eviction, NULL);
}

static void expect_timeout(void *)
{
	const json_t *request = api_get("drainrequests", "maintenance");

	if (!is_closed(request) || !is_equal(text_at(request, "status.reason"), "TimedOut"))
		sim_fail("the request has not timed out: %s", text_at(request, "status.message"));
	sim_count(TIMED_OUT);
}

static void expect_true_forecast(void *)
{
	const char *message = text_at(api_get("drainrequests", "maintenance"), "status.message");

	if (!strstr(message, "its tables move") || !strstr(message, "changefeeds"))
		sim_fail("the request omits the hand-off, or the wait for changefeeds: %s", message);
}

static void request_restart_with_timeout(void *)
{
	json_t *spec = json_pack("{s:s, s:i, s:i}", "podName", "ticdc-1", "restartAfterSeconds", 0, "timeoutSeconds", 30);

	(void)api_create("drainrequests", json_pack("{s:{s:s}, s:o}", "metadata", "name", "maintenance", "spec", spec));
	sim_after(SECONDS(20), expect_true_forecast, NULL);
	sim_after(SECONDS(32), expect_timeout, NULL);
}

const struct life scripts_undrainable_uses[] = {
	{
		.name = "a first installation protects a later version",
		.shows = PLAIN_STOP,
		.traits = {.later_pods = LATER_ALL, NO_WARNING},
		.replicas = 3,
		.mode = MODE_LOOK,
		.all_pods_ms = SECONDS(60),
	},
	{
		.name = "a first installation protects two pods of v8.5.7 within their budget",
		.shows = PLAIN_STOP,
		.traits = {.racy_pods = 2, .has_budget = true, .has_no_slow_joins = true, NO_WARNING},
		.replicas = 2,
		.mode = MODE_ALL_PODS,
	},
	{
		.name = "a first installation protects a version without a drain",
		.shows = PLAIN_STOP,
		.traits = {.arch = UNDRAINABLE, .has_no_slow_joins = true, NO_WARNING},
		.replicas = 3,
		.mode = MODE_ALL_PODS,
	},
	{
		.name = "a first installation stops draining once a later version has joined",
		.shows = PLAIN_STOP,
		.traits = {.later_pods = LATER_REPLACEMENTS, .has_no_slow_joins = true, NO_WARNING},
		.replicas = 3,
		.mode = MODE_ALL_PODS,
	},
	{
		.name = "a drained pod is replaced although its only peer becomes a later version",
		.shows = "judge: a drained pod was evicted after a later version had joined",
		.traits = {.later_pods = LATER_REPLACEMENTS, .has_no_slow_joins = true},
		.replicas = 2,
		.mode = MODE_ALL_PODS,
		.faults = {{FAULT_BUDGET_BLOCKS, MOMENT_DRAIN_BEGUN, FOR(60), AT_ONCE},
			   {FAULT_POD_DELETED, MOMENT_DRAINED, AIM_OTHER, FOR(1), AT_ONCE}},
	},
	{
		.name = "a plain stop waits for a changefeed that lags",
		.shows = "judge: the rollout stalled",
		.traits = {.later_pods = LATER_ALL},
		.replicas = 3,
		.mode = MODE_LOOK,
		.all_pods_ms = SECONDS(60),
		.incidents = {{INCIDENT_BACKLOG, THE_COORDINATOR, AT(30), .span_ms = SECONDS(200)}},
	},
	{
		.name = "a restarted controller still waits with its plain stop",
		.shows = PLAIN_STOP,
		.traits = {.racy_pods = 3},
		.replicas = 3,
		.mode = MODE_LOOK,
		.all_pods_ms = SECONDS(60),
		.faults = {{FAULT_CONTROLLER_DIES, FOR(10), .delay_ms = SECONDS(90)}},
		.incidents = {{INCIDENT_SINK_BLOCKED, 0, AT(30), .span_ms = SECONDS(200)}},
	},
	{
		.name = "a plain stop trusts no old list of the changefeeds",
		.shows = PLAIN_STOP,
		.traits = {.later_pods = LATER_ALL, .has_no_slow_joins = true},
		.replicas = 3,
		.mode = MODE_ALL_PODS,
		.faults = {{FAULT_BUDGET_BLOCKS, FOR(100), .delay_ms = SECONDS(10)}},
		.incidents = {{INCIDENT_SINK_BLOCKED, 0, AT(65), .span_ms = SECONDS(150)}},
		.check = hide_changefeeds,
		.check_ms = SECONDS(60),
	},
	{
		.name = "a plain stop waits until the metrics have named the tenants",
		.shows = PLAIN_STOP,
		.traits = {.later_pods = LATER_ALL, .has_no_slow_joins = true},
		.replicas = 3,
		.mode = MODE_LOOK,
		.all_pods_ms = SECONDS(60),
		.check = hide_tenants,
		.check_ms = 1,
	},
	{
		.name = "a rollout trusts no hook while TiCDC does not list its changefeeds",
		.shows = LEFT_TO_HOOK,
		.traits = {.later_pods = LATER_ALL, .has_no_slow_joins = true, OLD_SIDECARS},
		.replicas = 3,
		.mode = MODE_LOOK,
		.all_pods_ms = SECONDS(60),
		.check = hide_changefeeds_from_hooks,
		.check_ms = SECONDS(50),
	},
	{
		.name = "the first look at a version without a drain warns of a lag",
		.shows = WARNED_OF_LAG,
		.traits = {.arch = UNDRAINABLE, .has_no_slow_joins = true},
		.replicas = 3,
		.mode = MODE_LOOK,
		.incidents = {{INCIDENT_SINK_BLOCKED, 0, AT(20), .span_ms = SECONDS(200)}},
		.check = expect_warning_of_lag,
		.check_ms = SECONDS(150),
	},
	{
		.name = "a rollout leaves two pods of a later version to their hooks",
		.shows = LEFT_TO_HOOK,
		.traits = {.later_pods = LATER_ALL, .has_budget = true, OLD_SIDECARS},
		.replicas = 2,
		.mode = MODE_ALL_PODS,
	},
	{
		.name = "a rollout leaves a changefeed that lags to the hooks of a later version",
		.shows = LEFT_TO_HOOK,
		.traits = {.later_pods = LATER_ALL, .has_stuck_changefeed = true, OLD_SIDECARS},
		.replicas = 3,
		.mode = MODE_ALL_PODS,
	},
	{
		.name = "a rollout waits for the resume that a late capture delays",
		.shows = LEFT_TO_HOOK,
		.traits =
			{.later_pods = LATER_ALL, .has_stuck_changefeed = true, .join_delay_ms = SECONDS(100), OLD_SIDECARS},
		.replicas = 3,
		.mode = MODE_ALL_PODS,
	},
	{
		.name = "a removal from v8.5.7 outlasts a budget and a restart of the controller",
		.shows = LEFT_TO_HOOK,
		.traits = {.racy_pods = 3, CURRENT_SIDECARS},
		.replicas = 3,
		.mode = MODE_REMOVE,
		.faults = {{FAULT_BUDGET_BLOCKS, MOMENT_DRAIN_ASKED, FOR(100), AT_ONCE},
			   {FAULT_CONTROLLER_DIES, MOMENT_EVICTED, FOR(10), AT_ONCE}},
	},
	{
		.name = "a request without a restart fails at once on a later version",
		.shows = FAILED_AT_ONCE,
		.forbids = LEFT_TO_HOOK,
		.traits = {.later_pods = LATER_ALL, .has_no_slow_joins = true, CURRENT_SIDECARS, NO_WARNING},
		.replicas = 2,
		.mode = MODE_ALL_PODS,
		.incidents = {{INCIDENT_SINK_BLOCKED, 0, AT(40), .span_ms = SECONDS(60)},
			      {INCIDENT_PLAIN_REQUEST, THE_NEXT_POD, AT(60), .span_ms = SECONDS(60)}},
		.check = expect_failed_request,
		.check_ms = SECONDS(63),
	},
	{
		.name = "a request restarts a pod without a hook once its changefeeds keep up",
		.shows = PLAIN_STOP,
		.traits = {.racy_pods = 3},
		.replicas = 3,
		.mode = MODE_LOOK,
		.incidents = {{INCIDENT_SINK_BLOCKED, 0, AT(40), .span_ms = SECONDS(100)},
			      {INCIDENT_RESTART_REQUEST, THE_NEXT_POD, AT(60)}},
	},
	{
		.name = "a restart without a drain times out while a budget refuses it",
		.shows = TIMED_OUT,
		.forbids = LEFT_TO_HOOK,
		.traits = {.later_pods = LATER_ALL, .has_no_slow_joins = true, CURRENT_SIDECARS},
		.replicas = 3,
		.mode = MODE_ALL_PODS,
		.faults = {{FAULT_BUDGET_BLOCKS, FOR(100), .delay_ms = SECONDS(40)}},
		.check = request_restart_with_timeout,
		.check_ms = SECONDS(60),
	},
	{0},
};
