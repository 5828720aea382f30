/* Scripts in which a rollout meets elections, quotas, stale watches, users' requests, or a
 * failing controller. */
#include "scripts.h"

#define JUDGED_LAG "script: the status judged the lag as a drain would"

/* The plugin's check fails for the reason AwaitsChangefeed. */
static void expect_drainable(const char *reason)
{
	const json_t *condition = item_with(node_at(world.release.template, "status.conditions"), "type", "Drainable");

	if (!is_equal(text_at(condition, "reason"), reason))
		sim_fail("the reason of Drainable is not %s: %s", reason, text_at(condition, "message"));
	sim_count(JUDGED_LAG);
}

static void expect_awaited_sink(void *)
{
	expect_drainable("AwaitsChangefeed");
}

static void expect_no_warning_of_lag(void *)
{
	expect_drainable("DryRun");
}

/* The explanation of the lag is renewed several times meanwhile. */
static void keep_expecting_no_warning_of_lag(void *)
{
	for (int at_ms = 0; at_ms < SECONDS(130); at_ms += 500)
		sim_after(at_ms, expect_no_warning_of_lag, NULL);
	note_mishap(MISHAP_POD, SECONDS(130));
}

static int64_t early_until_ms;

/* The first reads have yet to show the cause of the lag. */
static void expect_no_early_warning_of_lag(void *)
{
	if (strstr(text_at(world.release.template, "status.message"), "lags by"))
		sim_fail("the status warns: %s", text_at(world.release.template, "status.message"));
	if (sim_now_ms() < early_until_ms)
		sim_after(250, expect_no_early_warning_of_lag, NULL);
}

static void keep_expecting_no_early_warning_of_lag(void *)
{
	early_until_ms = sim_now_ms() + SECONDS(100);
	expect_no_early_warning_of_lag(NULL);
	sim_after(SECONDS(100), keep_expecting_no_warning_of_lag, NULL);
	note_mishap(MISHAP_POD, SECONDS(100));
}

const struct life scripts_rollouts[] = {
	{
		.name = "an idle controller says that a request would wait for a slow sink",
		.shows = JUDGED_LAG,
		.traits = {.first_version = {FIRST_VERSION, FIRST_VERSION}, .has_no_slow_joins = true},
		.replicas = 3,
		.mode = MODE_ALL_PODS,
		.incidents = {{INCIDENT_BACKLOG, THE_NEXT_POD, AT(60), .span_ms = SECONDS(200)}},
		.check = expect_awaited_sink,
		.check_ms = SECONDS(145),
	},
	{
		.name = "a look does not warn of a steady lag of TiKV",
		.shows = JUDGED_LAG,
		.traits = {.tikv_lag_ms = SECONDS(45), .has_no_slow_joins = true},
		.replicas = 3,
		.mode = MODE_LOOK,
		.check = keep_expecting_no_early_warning_of_lag,
		.check_ms = 1,
	},
	{
		.name = "a person's request with the controller's name evicts no pod in Look",
		.shows = "person: gave a request the controller's name",
		.replicas = 3,
		.mode = MODE_LOOK,
		.faults = {{FAULT_MANUAL_DRAIN, FOR(60), .delay_ms = SECONDS(30)}},
	},
	{
		.name = "a person's request with the controller's name evicts no pod in NewPods",
		.shows = "person: gave a request the controller's name",
		.replicas = 3,
		.mode = MODE_NEW_PODS,
		.faults = {{FAULT_MANUAL_DRAIN, FOR(60), .delay_ms = SECONDS(30)}},
	},
	{
		.name = "a full quota and a stale watch do not turn injection off",
		.shows = "fault: the watch of pods is stale",
		.traits = {.has_exact_quota = true},
		.replicas = 3,
		.owner = OWNER_DEPLOYMENT,
		.mode = MODE_ALL_PODS,
		.faults = {{FAULT_STALE_WATCH, MOMENT_EVICTED, FOR(100), AT_ONCE},
			   {FAULT_POD_DELETED, MOMENT_EVICTED, AIM_OTHER, FOR(1), .delay_ms = SECONDS(15)}},
	},
	{
		.name = "a refused sidecar is left out also if only a pod that opts out is left",
		.shows = "judge: the refusal mark was set",
		.replicas = 2,
		.has_opted_out_owner = true,
		.mode = MODE_NEW_PODS,
		.faults = {{FAULT_PODS_REFUSED, FOR(20), .delay_ms = SECONDS(40)},
			   {FAULT_SIDECAR_REFUSED, FOR(240), .delay_ms = SECONDS(55)}},
		.incidents = {{INCIDENT_DELETION, 0, AT(41)}, {INCIDENT_DELETION, 1, AT(41)}},
	},
	{
		.name = "a rollout stops when its new pods cannot replicate",
		.shows = "judge: the rollout stalled",
		.replicas = 3,
		.mode = MODE_ALL_PODS,
		.faults = {{FAULT_NEW_PODS_STALL, MOMENT_DRAIN_BEGUN, FOR(300), AT_ONCE}},
	},
	{
		.name = "a restart of the controller forgives no stall",
		.shows = "judge: the rollout stalled",
		.replicas = 3,
		.mode = MODE_ALL_PODS,
		.faults = {{FAULT_NEW_PODS_STALL, MOMENT_DRAIN_BEGUN, FOR(300), AT_ONCE},
			   {FAULT_CONTROLLER_DIES, MOMENT_EVICTED, FOR(20), .delay_ms = SECONDS(60)}},
	},
	{
		.name = "a pod that a new coordinator refills is drained again before its eviction",
		.shows = "ticdc: a new coordinator refilled a drained capture",
		.replicas = 3,
		.mode = MODE_ALL_PODS,
		.faults = {{FAULT_BUDGET_BLOCKS, MOMENT_DRAIN_BEGUN, FOR(25), AT_ONCE},
			   {FAULT_TICDC_RESIGNS, MOMENT_DRAINED, FOR(1), .delay_ms = SECONDS(10)}},
	},
	{
		.name = "a rollout that repeats a drain after an election raises no Warning",
		.shows = "request: was deleted while its pod was drained",
		.replicas = 3,
		.mode = MODE_ALL_PODS,
		.faults = {{FAULT_NEW_TEXT, MOMENT_ALL_PODS_NEW, FOR(1), AT_ONCE},
			   {FAULT_TICDC_RESIGNS, MOMENT_DRAIN_BEGUN, FOR(1), AT_ONCE, .moments_to_skip = 3}},
	},
	{
		.name = "an election voids a proof that its sidecar reports late",
		.shows = "ticdc: an election came between a drain and its eviction",
		.traits = {.arch = CLASSIC, .first_version = {FIRST_VERSION + 1, FIRST_VERSION}},
		.replicas = 3,
		.mode = MODE_ALL_PODS,
		.faults = {{FAULT_MOVES_STUCK, MOMENT_DRAIN_ASKED, FOR(20), AT_ONCE}},
		.incidents = {{INCIDENT_API_SILENT, 2, AT(40), .span_ms = SECONDS(30)},
			      {INCIDENT_NEW_COORDINATOR, 0, AT(70)}},
	},
	{
		.name = "a silent TiCDC does not hide an election",
		.shows = "ticdc: an election came between a drain and its eviction",
		.replicas = 4,
		.mode = MODE_ALL_PODS,
		.faults = {{FAULT_MOVES_STUCK, MOMENT_DRAIN_ASKED, FOR(20), AT_ONCE},
			   {FAULT_TICDC_RESIGNS, MOMENT_DRAINED, FOR(1), .delay_ms = SECONDS(1)}},
		.incidents = {{INCIDENT_TICDC_HUNG, 0, AT(40), .span_ms = SECONDS(40)}},
	},
	{
		.name = "a half-drained pod is evicted if only that gives TiCDC a coordinator",
		.shows = "judge: a pod was evicted because TiCDC had no coordinator",
		.replicas = 2,
		.mode = MODE_ALL_PODS,
		.faults = {{FAULT_MOVES_STUCK, MOMENT_DRAIN_ASKED, FOR(100), AT_ONCE},
			   {FAULT_NODE_DIES, MOMENT_DRAIN_BEGUN, AIM_OTHER, FOR(200), .delay_ms = SECONDS(3)}},
	},
	{
		.name = "TiCDC gets a coordinator although the quota has room for only one of its two pods",
		.shows = "judge: a pod was evicted because TiCDC had no coordinator",
		.replicas = 2,
		.mode = MODE_ALL_PODS,
		.faults = {{FAULT_MOVES_STUCK, MOMENT_DRAIN_ASKED, FOR(100), AT_ONCE},
			   {FAULT_QUOTA_CUT, MOMENT_DRAIN_BEGUN, FOR(240), AT_ONCE},
			   {FAULT_NODE_DIES, MOMENT_DRAIN_BEGUN, AIM_OTHER, FOR(60), .delay_ms = SECONDS(3)}},
	},
	{
		.name = "a user who gives up on a request that no daemon took up deletes it",
		.shows = "person: deleted a request that no daemon took up",
		.replicas = 2,
		.mode = MODE_NEW_PODS,
		.faults = {{FAULT_CONTROLLER_CUT_OFF, FOR(260), .delay_ms = SECONDS(40)}},
		.incidents = {{INCIDENT_REQUEST, 0, AT(45), .span_ms = SECONDS(90)}},
	},
	{
		.name = "a restarted controller finishes a user's drain that the rollout had waited for",
		.shows = "judge: the rollout took over a drain that had begun",
		.replicas = 2,
		.owner = OWNER_GROUP,
		.mode = MODE_ALL_PODS,
		.faults = {{FAULT_MOVES_STUCK, FOR(90), .delay_ms = SECONDS(17)},
			   {FAULT_CONTROLLER_DIES, FOR(5), .delay_ms = SECONDS(40)},
			   {FAULT_PAUSED, FOR(60), .delay_ms = SECONDS(42)}},
		.incidents = {{INCIDENT_REQUEST, 1, AT(20), .span_ms = SECONDS(50), .has_timeout = true}},
	},
	{
		.name = "a user's drain is not the rollout's, whose own drain of that pod had no effect",
		.shows = "judge: a drain of the rollout ended without effect",
		.traits = {.first_version = {FIRST_VERSION, FIRST_VERSION}},
		.replicas = 2,
		.mode = MODE_ALL_PODS,
		.faults = {{FAULT_BROKEN_TEXT, FOR(60), .delay_ms = SECONDS(50)},
			   {FAULT_NODE_DIES, MOMENT_DRAIN_ASKED, AIM_OTHER, FOR(90), AT_ONCE},
			   {FAULT_MANUAL_DRAIN, FOR(60), .delay_ms = SECONDS(300)}},
	},
	{
		.name = "TiCDC gets a coordinator as soon as a refused sidecar is left out",
		.shows = "judge: the refusal mark was set",
		.replicas = 2,
		.is_ordered = true,
		.mode = MODE_ALL_PODS,
		.faults = {{FAULT_PODS_REFUSED, MOMENT_DRAIN_BEGUN, FOR(60), AT_ONCE},
			   {FAULT_SIDECAR_REFUSED, MOMENT_DRAIN_BEGUN, FOR(300), AT_ONCE},
			   {FAULT_POD_DELETED, MOMENT_DRAINED, AIM_OTHER, FOR(1), AT_ONCE}},
	},
	{
		.name = "a helper is replaced in the tick in which its pod stops being Ready",
		.shows = "takeover: a helper, from another helper",
		.traits = {.latency_ms = 2, .min_ready_s = 30},
		.replicas = 3,
		.mode = MODE_ALL_PODS,
		.faults = {{FAULT_TICDC_RESTARTS, MOMENT_DRAIN_BEGUN, AIM_OTHER, FOR(20), .delay_ms = 12,
			    .moments_to_skip = 1}},
	},
	{
		.name = "a pod that keeps losing its sidecar is not replaced for ever",
		.shows = "judge: the rollout stalled",
		.replicas = 2,
		.mode = MODE_ALL_PODS,
		.faults = {{FAULT_SIDECAR_STRIPPED, FOR(900), .delay_ms = SETUP_MS}},
	},
	{
		.name = "an old controller begins nothing while the new controller has no node",
		.shows = "judge: an empty pod was evicted",
		.replicas = 2,
		.mode = MODE_ALL_PODS,
		.faults = {{FAULT_NO_ROOM, FOR(60), .delay_ms = SECONDS(150)},
			   {FAULT_NEW_TEXT, FOR(1), .delay_ms = SECONDS(151)}},
	},
	{
		.name = "a controller that thaws writes no status of the former spec",
		.shows = "fault: the watch of SidecarTemplates is stale",
		.replicas = 2,
		.mode = MODE_ALL_PODS,
		.faults = {{FAULT_CONTROLLER_FREEZES, MOMENT_EVICTED, FOR(50), AT_ONCE},
			   {FAULT_STALE_WATCH, MOMENT_EVICTED, FOR(60), AT_ONCE},
			   {FAULT_NEW_TEXT, MOMENT_EVICTED, FOR(1), .delay_ms = SECONDS(2)}},
	},
	{
		.name = "no drain begins on a stale watch that hides a missing pod",
		.shows = "fault: the watch of pods is stale",
		.replicas = 3,
		.mode = MODE_ALL_PODS,
		.faults = {{FAULT_STALE_WATCH, FOR(60), .delay_ms = SECONDS(19)},
			   {FAULT_NO_ROOM, FOR(40), .delay_ms = SECONDS(19)}},
		.incidents = {{INCIDENT_DELETION, 0, .at_ms = 19100}},
	},
	{
		.name = "a budget that refuses every eviction gets a Warning during a rollout",
		.shows = "judge: a Warning said that a budget blocks node drains",
		.replicas = 3,
		.mode = MODE_ALL_PODS,
		.faults = {{FAULT_BUDGET_BLOCKS, MOMENT_DRAIN_BEGUN, FOR(100), AT_ONCE}},
	},
	{
		.name = "a budget is not blamed on a stale watch that hides a missing pod",
		.shows = "fault: the watch of pods is stale",
		.traits = {.has_budget = true},
		.replicas = 3,
		.mode = MODE_ALL_PODS,
		.faults = {{FAULT_STALE_WATCH, FOR(110), .delay_ms = SECONDS(19)},
			   {FAULT_NO_ROOM, FOR(110), .delay_ms = SECONDS(19)}},
		.incidents = {{INCIDENT_DELETION, 0, .at_ms = 19100}},
	},
	{
		.name = "a rollout is not Complete on a stale watch that hides a missing pod",
		.shows = "fault: the watch of pods is stale",
		.replicas = 3,
		.mode = MODE_REMOVE,
		.faults = {{FAULT_STALE_WATCH, FOR(60), .delay_ms = SECONDS(19)},
			   {FAULT_NO_ROOM, FOR(40), .delay_ms = SECONDS(19)}},
		.incidents = {{INCIDENT_DELETION, 0, .at_ms = 19100}},
	},
	{
		.name = "a starting API server is no lost right, also if a check was already failing",
		.shows = "fault: another webhook fails closed",
		.replicas = 2,
		.mode = MODE_ALL_PODS,
		.faults = {{FAULT_OTHER_WEBHOOK_FAILS, FOR(240), .delay_ms = SETUP_MS}},
		.incidents = {{INCIDENT_API_RESTART, 0, AT(70), .span_ms = SECONDS(40)},
			      {INCIDENT_API_RESTART, 0, AT(113), .span_ms = SECONDS(40)},
			      {INCIDENT_API_RESTART, 0, AT(156), .span_ms = SECONDS(40)},
			      {INCIDENT_API_RESTART, 0, AT(199), .span_ms = SECONDS(40)}},
	},
	{
		.name = "the controller is quiet after Remove, however many pods there are",
		.shows = "judge: ten quiet minutes were counted",
		.traits = {.has_exact_quota = true, .ends_quietly = true},
		.replicas = 5,
		.mode = MODE_REMOVE,
		/* This delays the quiet minutes until the rarest checks are due, too. */
		.faults = {{FAULT_TICDC_RESIGNS, FOR(1), .delay_ms = SECONDS(270)}},
	},
	{
		.name = "a removal goes on after a restart of the API server",
		.shows = "fault: the API server restarts",
		.traits = {.first_version = {FIRST_VERSION, FIRST_VERSION}},
		.replicas = 2,
		.mode = MODE_REMOVE,
		.faults = {{FAULT_API_RESTARTS, MOMENT_DRAIN_ASKED, FOR(6), AT_ONCE}},
	},
	{
		.name = "a rollout begins when its quota is raised",
		.shows = "judge: the rollout stalled",
		.replicas = 2,
		.mode = MODE_ALL_PODS,
		.faults = {{FAULT_QUOTA_CUT, FOR(100), .delay_ms = SETUP_MS}},
	},
	{
		.name = "a rollout begins when its budget allows an eviction",
		.shows = "judge: the rollout stalled",
		.replicas = 2,
		.mode = MODE_ALL_PODS,
		.faults = {{FAULT_BUDGET_BLOCKS, FOR(100), .delay_ms = SETUP_MS}},
	},
	{
		.name = "NewPods gives outdated pods the new image, also across a restart of the controller",
		.shows = "judge: a sidecar got a new image",
		.traits = {.first_version = {FIRST_VERSION + 1, FIRST_VERSION + 1}},
		.replicas = 2,
		.mode = MODE_NEW_PODS,
		.forbids = "judge: an empty pod was evicted",
		.faults = {{FAULT_CONTROLLER_DIES, FOR(1), .delay_ms = SECONDS(30)}},
	},
	{0},
};
