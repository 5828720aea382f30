/* Scripts in which a pause is open when the last sidecar stops, or when a rollout has replaced its last pod. A life does
 * not come to rest while a pause is open. */
#include "scripts.h"

#include "../changefeeds.h"
#include "../judges/pauses.h"
#include "../judges/truth.h"

#include <string.h>

#define LAST_RESUMED "script: a sidecar resumed after its TiCDC had stopped"
#define OVERDUE_NAMED "script: the status named an overdue resume"

#define NO_NEW_SIDECARS .arch = NATIVE, .has_merged_sidecars = true, .new_pods_lack_sidecars = true
#define ONE_SIDECAR .first_pods = {{}, {.lacks_sidecar = true}, {.lacks_sidecar = true}}
#define TWO_SIDECARS .first_pods = {{}, {}, {.lacks_sidecar = true}}
#define BLOCKED_SINK {INCIDENT_SINK_BLOCKED, 0, AT(80), .span_ms = SECONDS(70)}

static void judge_resume(enum pause_step step, struct pod *actor)
{
	if (step != STEP_RESUMING || !pod_is_terminating(actor))
		return;
	FOR_EACH_REPLICA (pod)
		if (pod_is_terminating(pod) && is_serving(&pod->ticdc))
			sim_fail("%s resumes before the TiCDC of %s has stopped", actor->name, pod->name);
	sim_count(LAST_RESUMED);
}

static void watch_resumes(void *)
{
	pause_history.on_step = judge_resume;
}

static void kill_resumer(void *userdata)
{
	sidecar_kill_daemon(userdata);
	watch_resumes(NULL);
}

static void kill_after_release(enum pause_step step, struct pod *actor)
{
	if (step == STEP_RELEASED)
		sim_after(sim_range(0, SECONDS(3)), kill_resumer, actor);
}

/* The next daemon checks its password without its own TiCDC, and must not take that for a fault. */
static void plan_crash(void *)
{
	pause_faults.sink_unreachable_until_ms = SECONDS(260);
	pause_history.on_step = kill_after_release;
}

static void cut_sink_off_for_a_while(void *)
{
	pause_faults.sink_unreachable_until_ms = SECONDS(260);
	watch_resumes(NULL);
}

static bool has_warning_of_open_pause(void)
{
	const json_t *event;

	for (size_t i = 0; (event = api_at("events", i)); i++)
		if (is_equal(text_at(event, "reason"), "PauseLeftOpen"))
			return true;
	return false;
}

static void resume_as_user(void *)
{
	if (!has_warning_of_open_pause())
		sim_fail("no Warning says that the last sidecar has left a pause open");
	changefeed_resume(SICK_FEED);
	FOR_EACH_POD (pod) {
		const json_t *report = report_of(pod) ? report_of(pod)->object : NULL;

		if (open_pause_in(report, SICK_FEED) && pod->ended_ms != NEVER) {
			sim_count("script: the report showed a pause that no sidecar could end");
			(void)api_patch("drainrequests", text_at(report, "metadata.name"),
					json_pack("{s:{s:n}}", "status", "pause"));
		}
	}
}

static void cut_sink_off_for_long(void *)
{
	pause_faults.sink_unreachable_until_ms = SECONDS(700);
	sim_after(SECONDS(700), resume_as_user, NULL);
}

static void expect_overdue_resume(void *)
{
	const char *message = text_at(world.release.template, "status.message");

	if (!strstr(message, "is overdue"))
		sim_fail("the status does not name the overdue resume: %s", message);
	sim_count(OVERDUE_NAMED);
}

static void keep_resume_failing(void *)
{
	pause_faults.sink_unreachable_until_ms = SECONDS(640);
	note_mishap(MISHAP_CHANGEFEED, SECONDS(640));
	sim_after(SECONDS(600), expect_overdue_resume, NULL);
}

const struct life scripts_open_pauses[] = {
	{
		.name = "the last sidecar of a removal resumes beside a flush of 60 s",
		.shows = LAST_RESUMED,
		.traits = {NO_NEW_SIDECARS, .flush_ms = SECONDS(60)},
		.replicas = 3,
		.incidents = {{INCIDENT_ROLLING_RESTART, AT(120)}},
		.check = watch_resumes,
	},
	{
		.name = "the last sidecar of two pods resumes all changefeeds, with TLS and a password",
		.shows = LAST_RESUMED,
		.traits = {NO_NEW_SIDECARS, .sink_lag_ms = SECONDS(15), .has_one_downstream = true, .has_tls = true,
			   .has_passwords = true},
		.replicas = 2,
		.incidents = {{INCIDENT_ROLLING_RESTART, AT(120)}},
		.check = watch_resumes,
	},
	{
		.name = "the last sidecar resumes after a hand-off",
		.shows = LAST_RESUMED,
		.traits = {NO_NEW_SIDECARS, .flush_ms = SECONDS(60), .later_pods = LATER_ALL},
		.replicas = 3,
		.incidents = {{INCIDENT_ROLLING_RESTART, AT(120)}},
		.check = watch_resumes,
	},
	{
		.name = "the last two sidecars stop together",
		.shows = LAST_RESUMED,
		.traits = {NO_NEW_SIDECARS, TWO_SIDECARS},
		.replicas = 3,
		.stop_limit_s = 240,
		.incidents = {BLOCKED_SINK, {INCIDENT_DELETION, 0, AT(120)}, {INCIDENT_DELETION, 1, AT(120)}},
		.check = watch_resumes,
	},
	{
		.name = "two last sidecars end their plain stops together",
		.shows = LAST_RESUMED,
		.traits = {.arch = UNDRAINABLE,
			   .has_merged_sidecars = true,
			   .new_pods_lack_sidecars = true,
			   TWO_SIDECARS,
			   .sink_lag_ms = SECONDS(15),
			   .kubelet_delay_ms = 1},
		.replicas = 3,
		.stop_limit_s = 120,
		.incidents = {{INCIDENT_DELETION, 0, AT(120)}, {INCIDENT_DELETION, 1, AT(120)}},
		.check = watch_resumes,
	},
	{
		.name = "all pods stop together, and their successors have no sidecars",
		.shows = LAST_RESUMED,
		.traits = {NO_NEW_SIDECARS},
		.replicas = 3,
		.incidents = {BLOCKED_SINK, {INCIDENT_DELETION_OF_ALL, AT(120)}},
		.check = watch_resumes,
	},
	{
		.name = "the last sidecar that works resumes beside sidecars with a wrong port",
		.shows = LAST_RESUMED,
		.traits = {NO_NEW_SIDECARS, .first_pods = {{}, {.flaw = FLAW_TICDC_PORT}, {.flaw = FLAW_TICDC_PORT}}},
		.replicas = 3,
		.incidents = {BLOCKED_SINK, {INCIDENT_DELETION, 0, AT(120)}},
		.check = watch_resumes,
	},
	{
		.name = "the last sidecar resumes beside sidecars with a wrong password",
		.shows = LAST_RESUMED,
		.traits = {NO_NEW_SIDECARS, .first_pods = {{}, {.flaw = FLAW_PASSWORD}, {.flaw = FLAW_PASSWORD}}},
		.replicas = 3,
		.incidents = {BLOCKED_SINK, {INCIDENT_DELETION, 0, AT(120)}},
		.check = watch_resumes,
	},
	{
		.name = "the last sidecar resumes within a grace period of 30 s",
		.shows = LAST_RESUMED,
		.traits = {NO_NEW_SIDECARS, ONE_SIDECAR, .flush_ms = SECONDS(60), .grace_s = 30},
		.replicas = 3,
		.incidents = {{INCIDENT_DELETION, 0, AT(120)}},
		.check = watch_resumes,
	},
	{
		.name = "a sidecar leaves the resume to a peer that works",
		.shows = RESUME_SERVED,
		.forbids = LAST_RESUMED,
		.traits = {NO_NEW_SIDECARS, TWO_SIDECARS},
		.replicas = 3,
		.incidents = {BLOCKED_SINK, {INCIDENT_DELETION, 0, AT(120)}},
		.check = watch_resumes,
	},
	{
		.name = "the daemon of the last sidecar dies before its resume",
		.shows = LAST_RESUMED,
		.traits = {NO_NEW_SIDECARS, ONE_SIDECAR, .has_passwords = true},
		.replicas = 3,
		.incidents = {BLOCKED_SINK, {INCIDENT_DELETION, 0, AT(120)}},
		.check = plan_crash,
	},
	{
		.name = "the last sidecar outwaits an unreachable sink",
		.shows = LAST_RESUMED,
		.traits = {NO_NEW_SIDECARS, ONE_SIDECAR},
		.replicas = 3,
		.incidents = {BLOCKED_SINK, {INCIDENT_DELETION, 0, AT(120)}},
		.check = cut_sink_off_for_a_while,
	},
	{
		.name = "the last sidecar gives up a resume that is overdue",
		.shows = "script: the report showed a pause that no sidecar could end",
		.traits = {NO_NEW_SIDECARS, ONE_SIDECAR},
		.replicas = 3,
		.stop_limit_s = 420,
		.incidents = {BLOCKED_SINK, {INCIDENT_DELETION, 0, AT(120)}},
		.check = cut_sink_off_for_long,
	},
	{
		.name = "a rollout is not Complete beside an open pause",
		.shows = RESUME_SERVED,
		.traits = {.arch = NATIVE, .first_version = {FIRST_VERSION, FIRST_VERSION}},
		.replicas = 3,
		.owner = OWNER_DEPLOYMENT,
		.mode = MODE_ALL_PODS,
		.incidents = {BLOCKED_SINK, {INCIDENT_DELETION, 0, AT(120)}},
	},
	{
		.name = "a rollout names the overdue resume that keeps it from being Complete",
		.shows = OVERDUE_NAMED,
		.traits = {.arch = NATIVE, .first_version = {FIRST_VERSION, FIRST_VERSION}},
		.replicas = 3,
		.mode = MODE_ALL_PODS,
		.incidents = {BLOCKED_SINK, {INCIDENT_DELETION, 0, AT(120)}},
		.check = keep_resume_failing,
	},
	{0},
};
