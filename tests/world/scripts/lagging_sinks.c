/* Scripts in which a restart, a rollout or a removal meets a sink that works, and never keeps up. A pod whose hook can
 * pause is left to it. Any other waits, and says the command that lets it go on. */
#include "scripts.h"

#include "../changefeeds.h"
#include "../commands.h"
#include "../judges/rollout.h"

#include <string.h>

#define ENDED "script: the pods were replaced in time"
#define WENT_ON "script: the advice let the wait end"
#define WAITED "script: no pod was left to its hook"
#define DRAINED_SOON "script: the drain followed the resume"
#define CURRENT_SIDECARS .first_version = {FIRST_VERSION, FIRST_VERSION}
#define OLD_SIDECARS .first_version = {FIRST_VERSION + 1, FIRST_VERSION}
#define RARE_FLUSH .flush_ms = SECONDS(60)
#define STEADY_LAG .sink_lag_ms = SECONDS(15)
/* A TiCDC that starts slowly is not Ready, a new pod sees the lag, and a hook pauses. If a replacement joins late, the
 * pause lasts so long that its changefeed counts as stalled, which has a Warning, too. */
#define NO_WARNING .has_no_slow_joins = true, .expected_warnings = "NotReady NotCaughtUp ChangefeedsPaused"

#define BEGIN_MS SECONDS(120)
#define POD_LIMIT_MS SECONDS(300) /* for each pod that is replaced */
#define LONG_WAIT_MS SECONDS(200)

static int64_t began_ms;
static int pods_to_replace;
static int earlier_risks; /* TiCDC's own balancers can put rows at risk when the life's first pods join */

static void last_for(int64_t span_ms)
{
	world.busy_until_ms = later(world.busy_until_ms, sim_now_ms() + span_ms);
}

/* ---- what ends by itself ---- */

static bool has_request_ended(void)
{
	return is_equal(text_at(api_get("drainrequests", "maintenance"), "status.reason"), "PodGone");
}

static bool has_rollout_ended(void)
{
	return judge.claim.is_ready && sim_now_ms() > began_ms + SECOND && judge.evicted_ms > began_ms;
}

static void await_end(void *)
{
	bool has_ended = api_get("drainrequests", "maintenance") ? has_request_ended() : has_rollout_ended();

	if (has_ended) {
		sim_trace("script", "ended after %.0f s", (double)(sim_now_ms() - began_ms) / SECOND);
		sim_add("script: seconds until the pods were replaced", (uint64_t)(sim_now_ms() - began_ms) / SECOND);
		sim_count(ENDED);
	} else if (sim_now_ms() > began_ms + pods_to_replace * POD_LIMIT_MS) {
		sim_abort("it takes over five minutes for each pod: %s", text_at(world.release.template, "status.message"));
	} else {
		last_for(SECONDS(2));
		sim_after(SECOND, await_end, NULL);
	}
}

/* A storage sink that has just flushed does not lag, so the last sidecar can stop without a pause. No sidecar is then left
 * when the balancers meet the next flush (exceptions.md, "A quick restart without drains"). */
static bool is_left_to_balancers(void)
{
	bool has_removal_ended = began_ms && world.release.mode == MODE_REMOVE && has_rollout_ended();

	return has_removal_ended && world.traits.flush_ms;
}

/* Runs until the life ends, and so also covers the resume and the balancers' moves after it. */
static void forbid_risks(void *)
{
	if (is_left_to_balancers())
		return;
	if (world.risky_restarts > earlier_risks)
		sim_fail("this must not happen: " ROWS_AT_RISK);
	else
		sim_after(SLOW_TICK_MS, forbid_risks, NULL);
}

static void expect_end(int pods)
{
	earlier_risks = world.risky_restarts;
	forbid_risks(NULL);
	began_ms = sim_now_ms();
	pods_to_replace = pods;
	await_end(NULL);
}

static void create_request(json_t *spec)
{
	(void)json_object_set_new(spec, "podName", json_sprintf("ticdc-%d", (int)sim_range(0, wanted_pod_count() - 1)));
	(void)api_create("drainrequests", json_pack("{s:{s:s}, s:o}", "metadata", "name", "maintenance", "spec", spec));
}

static void request_restart(void *)
{
	create_request(json_pack("{s:i}", "restartAfterSeconds", 0));
	expect_end(1);
}

static void request_long_hold(void *)
{
	create_request(json_pack("{s:i}", "restartAfterSeconds", 3600));
	expect_end(1);
}

static void roll_out(void *)
{
	release_apply(MODE_ALL_PODS, world.release.version);
	expect_end(wanted_pod_count());
}

static void remove_sidecars(void *)
{
	release_apply(MODE_REMOVE, world.release.version);
	expect_end(wanted_pod_count());
}

/* Gives each pod a backlog, also each replacement, until the pods are replaced. */
static void keep_backlog(void *)
{
	FOR_EACH_REPLICA (pod)
		add_trouble(pod, TROUBLE_BACKLOG, SECONDS(2));
	note_mishap(MISHAP_CHANGEFEED, SECONDS(2));
	if (!began_ms || sim_now_ms() <= world.busy_until_ms)
		sim_after(SECOND, keep_backlog, NULL);
}

static void begin_backlog(td_timer_fn then)
{
	last_for(SECONDS(61));
	keep_backlog(NULL);
	sim_after(SECONDS(60), then, NULL);
}

static void request_restart_beside_backlog(void *)
{
	begin_backlog(request_restart);
}

static void roll_out_beside_backlog(void *)
{
	begin_backlog(roll_out);
}

static void remove_beside_backlog(void *)
{
	begin_backlog(remove_sidecars);
}

/* ---- what waits ---- */

static void expect_no_eviction(void)
{
	FOR_EACH_POD (pod)
		if (pod->owner && pod_is_terminating(pod))
			sim_fail("%s was stopped beside the lag", pod->name);
}

/* Runs the message's only command, as the plugin would. */
static void follow_advice(const char *message)
{
	static const char plugin[] = "kubectl ticdc-drain -n ";
	const char *command = strstr(message, "kubectl ");

	expect_no_eviction();
	if (!command || strncmp(command, plugin, strlen(plugin)) != 0 || strstr(command + 1, "kubectl ")) {
		sim_abort("the message does not name one command of the plugin: %s", message);
		return;
	}
	(void)command_start(controller_newest(), strchr(command + strlen(plugin), ' ') + 1);
}

static void resume_by_hand(void)
{
	char line[NAME_SIZE];

	td_snprintf_utf8(line, sizeof(line), "resume %s", changefeed_names[SICK_FEED]);
	(void)command_start(controller_newest(), line);
	sim_count(WENT_ON);
}

static void expect_drained_pod(void *)
{
	const json_t *request = api_get("drainrequests", "maintenance");
	struct pod *pod = pod_named(text_at(request, "spec.podName"));

	if (!has_phase(request, "Drained"))
		sim_abort("the advice has not helped: %s", text_at(request, "status.message"));
	(void)api_delete("drainrequests", "maintenance");
	note_mishap(MISHAP_POD, 0);
	pod_delete(pod);
	resume_by_hand();
}

static void follow_advice_of_request(void *)
{
	follow_advice(text_at(api_get("drainrequests", "maintenance"), "status.message"));
	last_for(SECONDS(61));
	sim_after(SECONDS(60), expect_drained_pod, NULL);
}

static void expect_wait_for_resumer(void *)
{
	const char *message = text_at(world.release.template, "status.message");

	FOR_EACH_POD (pod)
		if (pod->owner && pod->created_ms > 0)
			sim_fail("%s was replaced beside the lag", pod->name);
	if (!strstr(message, "the controller could not resume it"))
		sim_fail("the status does not say why the removal waits: %s", message);
	sim_count(WAITED);
}

static void remove_without_resumer(void *)
{
	release_apply(MODE_REMOVE, world.release.version);
	sim_after(LONG_WAIT_MS, expect_wait_for_resumer, NULL);
}

static void request_drain(void *)
{
	create_request(json_object());
	last_for(LONG_WAIT_MS + SECOND);
	sim_after(LONG_WAIT_MS, follow_advice_of_request, NULL);
}

static void await_rollout(void *)
{
	if (has_rollout_ended())
		resume_by_hand();
	else if (sim_now_ms() > began_ms + wanted_pod_count() * POD_LIMIT_MS)
		sim_abort("the advice has not helped: %s", text_at(world.release.template, "status.message"));
	else
		sim_after(SECOND, await_rollout, NULL);
	last_for(SECONDS(2));
}

static void follow_advice_of_rollout(void *)
{
	const char *message = text_at(world.release.template, "status.message");

	if (!judge.claim.is_stalled)
		sim_abort("the rollout waits for a person, and is not Stalled: %s", message);
	follow_advice(message);
	began_ms = sim_now_ms();
	await_rollout(NULL);
}

static void roll_out_and_wait(int64_t span_ms)
{
	release_apply(MODE_ALL_PODS, world.release.version);
	note_mishap(MISHAP_CHANGEFEED, span_ms);
	last_for(span_ms + SECOND);
	sim_after(span_ms, follow_advice_of_rollout, NULL);
}

static void roll_out_for_minutes(void *)
{
	roll_out_and_wait(LONG_WAIT_MS);
}

/* The rollout's request times out twice meanwhile. */
static void roll_out_for_long(void *)
{
	roll_out_and_wait(SECONDS(2 * world.traits.grace_s + 50));
}

static void expect_waiting_request(void *)
{
	expect_no_eviction();
	sim_count(WAITED);
}

static void expect_drained_coordinator(void *)
{
	const struct record *request;

	for (int i = 0; (request = record_at(i)); i++) {
		if (request->is_report)
			continue;
		if (!has_phase(request->object, "Drained"))
			sim_fail("the request has missed the resume: %s", text_at(request->object, "status.message"));
		sim_count(DRAINED_SOON);
	}
}

/* The resume follows within seconds after the replacement has joined. */
static void request_drain_just_before_resume(void *)
{
	const struct capture *newest = &world.ticdc.captures[world.ticdc.capture_count - 1];
	const struct pod *coordinator;

	last_for(SECONDS(61));
	if (world.ticdc.capture_count == wanted_pod_count() || !newest->listed) {
		sim_after(TICK_MS, request_drain_just_before_resume, NULL);
		return;
	}
	coordinator = world.capture_pods[world.ticdc.coordinator];
	incidents_add((struct incident){.kind = INCIDENT_PLAIN_REQUEST,
					.ordinal = coordinator->ordinal,
					.at_ms = sim_now_ms(),
					.span_ms = SECONDS(70)});
	sim_after(SECONDS(60), expect_drained_coordinator, NULL);
}

#define BEGINS_WITH(step) .mode = MODE_NEW_PODS, .check = (step), .check_ms = BEGIN_MS
#define ENDS(step) .shows = ENDED, BEGINS_WITH(step)
#define GOES_ON(step) .shows = WENT_ON, BEGINS_WITH(step)
#define KEEPS_WAITING .shows = WAITED, .mode = MODE_ALL_PODS, .check = expect_waiting_request, .check_ms = SECONDS(340)

/* `make simulate-lags` plays each script whose name says "ends beside" 40 times. */
const struct life scripts_lagging_sinks[] = {
	{
		.name = "a restart ends beside a rare flush",
		ENDS(request_restart),
		.traits = {RARE_FLUSH, CURRENT_SIDECARS},
		.replicas = 3,
	},
	{
		.name = "a restart ends beside a steady lag",
		ENDS(request_restart),
		.traits = {STEADY_LAG, CURRENT_SIDECARS},
		.replicas = 3,
	},
	{
		.name = "a restart ends beside a backlog",
		ENDS(request_restart_beside_backlog),
		.traits = {CURRENT_SIDECARS},
		.replicas = 3,
	},
	{
		.name = "a rollout ends beside a rare flush",
		ENDS(roll_out),
		.traits = {RARE_FLUSH, OLD_SIDECARS},
		.replicas = 3,
	},
	{
		.name = "a rollout ends beside a steady lag",
		ENDS(roll_out),
		.traits = {STEADY_LAG, OLD_SIDECARS},
		.replicas = 3,
	},
	{
		.name = "a rollout ends beside a backlog",
		ENDS(roll_out_beside_backlog),
		.traits = {OLD_SIDECARS},
		.replicas = 3,
	},
	{
		.name = "a removal ends beside a rare flush",
		ENDS(remove_sidecars),
		.traits = {RARE_FLUSH, CURRENT_SIDECARS},
		.replicas = 3,
	},
	{
		.name = "a removal ends beside a steady lag",
		ENDS(remove_sidecars),
		.traits = {STEADY_LAG, CURRENT_SIDECARS},
		.replicas = 3,
	},
	{
		.name = "a removal provokes no pause if only the controller has a wrong password",
		.shows = WAITED,
		BEGINS_WITH(remove_without_resumer),
		.traits = {CURRENT_SIDECARS, .flaw_of_controller = FLAW_PASSWORD},
		.replicas = 3,
		.incidents = {{INCIDENT_BACKLOG, 0, AT(60), .span_ms = SECONDS(280)}},
	},
	{
		.name = "a removal provokes no pause if only the controller has a wrong port",
		.shows = WAITED,
		BEGINS_WITH(remove_without_resumer),
		.traits = {CURRENT_SIDECARS, .flaw_of_controller = FLAW_TICDC_PORT},
		.replicas = 3,
		.incidents = {{INCIDENT_BACKLOG, 0, AT(60), .span_ms = SECONDS(280)}},
	},
	{
		.name = "a removal ends beside a backlog",
		ENDS(remove_beside_backlog),
		.traits = {CURRENT_SIDECARS},
		.replicas = 3,
	},
	{
		.name = "no Warning calls for a person while a removal waits for a lag",
		ENDS(remove_sidecars),
		.traits = {STEADY_LAG, CURRENT_SIDECARS, NO_WARNING},
		.replicas = 3,
	},
	{
		.name = "a long hold does not put off a restart beside a lag",
		ENDS(request_long_hold),
		.traits = {STEADY_LAG, CURRENT_SIDECARS},
		.replicas = 3,
	},
	{
		.name = "two pods are rolled out beside a lag",
		ENDS(roll_out),
		.traits = {STEADY_LAG, OLD_SIDECARS},
		.replicas = 2,
	},
	{
		.name = "pods with TLS are rolled out while all sinks lag",
		ENDS(roll_out),
		.traits = {STEADY_LAG, OLD_SIDECARS, .has_tls = true, .has_one_downstream = true},
		.replicas = 3,
	},
	{
		.name = "pods of a later version are rolled out beside a lag",
		ENDS(roll_out),
		.traits = {STEADY_LAG, OLD_SIDECARS, .later_pods = LATER_ALL},
		.replicas = 3,
	},
	{
		.name = "pods with a grace period of 30 s are rolled out beside a lag",
		ENDS(roll_out),
		.traits = {STEADY_LAG, OLD_SIDECARS, .grace_s = 30},
		.replicas = 3,
	},
	{
		.name = "a request without a restart says how to go on beside a lag",
		GOES_ON(request_drain),
		.traits = {STEADY_LAG, CURRENT_SIDECARS},
		.replicas = 3,
	},
	{
		.name = "a first installation says how to go on beside a steady lag",
		GOES_ON(roll_out_for_minutes),
		.traits = {STEADY_LAG},
		.replicas = 3,
	},
	{
		.name = "a first installation says how to go on beside a rare flush",
		GOES_ON(roll_out_for_minutes),
		.traits = {RARE_FLUSH},
		.replicas = 3,
	},
	{
		.name = "a first installation still says so after its requests have timed out",
		GOES_ON(roll_out_for_long),
		.traits = {STEADY_LAG},
		.replicas = 3,
	},
	{
		.name = "a hook without the time to pause gets no pod beside a lag",
		GOES_ON(roll_out_for_minutes),
		.traits = {STEADY_LAG, OLD_SIDECARS, .has_drain_limit = true, .drain_limit_s = 5},
		.replicas = 3,
	},
	{
		.name = "no pod is left to its hook beside a sink that hangs",
		KEEPS_WAITING,
		.traits = {CURRENT_SIDECARS},
		.replicas = 3,
		.incidents = {{INCIDENT_SINK_HUNG, THE_THIRD_POD, AT(135), .span_ms = SECONDS(210)},
			      {INCIDENT_RESTART_REQUEST, THE_NEXT_POD, AT(140)}},
	},
	{
		.name = "no pod is left to its hook beside a lag and DDLs",
		KEEPS_WAITING,
		.traits = {STEADY_LAG, CURRENT_SIDECARS},
		.replicas = 3,
		.incidents = {{INCIDENT_QUICK_DDLS, 0, AT(130), .span_ms = SECONDS(215)},
			      {INCIDENT_RESTART_REQUEST, THE_NEXT_POD, AT(140)}},
	},
	{
		.name = "the request of a coordinator that has seen a pause also sees its resume",
		.shows = DRAINED_SOON,
		.traits = {.has_merged_sidecars = true, .has_no_slow_joins = true, .has_one_downstream = true},
		.replicas = 3,
		.incidents = {{INCIDENT_BACKLOG, THE_NEXT_POD, AT(60), .span_ms = SECONDS(60)},
			      {INCIDENT_DELETION, THE_NEXT_POD, AT(110)}},
		.check = request_drain_just_before_resume,
		.check_ms = SECONDS(110),
	},
	{0},
};
