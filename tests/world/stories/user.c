/* Implements the steps of stories.h. */
#include "stories.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define POLL_MS 250
#define OLDER_REPORT "older-0-report"
#define PATIENCE_MS SECONDS(400)

/* ---- waiting ---- */

void wait_for_span(int64_t span_ms)
{
	world.busy_until_ms = later(world.busy_until_ms, sim_now_ms() + span_ms + SECOND);
	sim_sleep(span_ms);
}

void wait_until(bool (*has_happened)(void), const char *what)
{
	for (int64_t end_ms = sim_now_ms() + PATIENCE_MS; !has_happened(); wait_for_span(POLL_MS))
		expect(sim_now_ms() < end_ms, what);
}

void wait_for_output(const struct command *command, const char *text)
{
	while (!command->process.is_dead && !command_has_said(command, text))
		wait_for_span(POLL_MS);
	expect_output(command, text);
}

void wait_for_exit(const struct command *command)
{
	for (int64_t end_ms = sim_now_ms() + PATIENCE_MS; !command->process.is_dead; wait_for_span(POLL_MS))
		expect(sim_now_ms() < end_ms, "the command ends");
}

static bool has_warning(const char *reason, const char *says)
{
	const json_t *event;

	for (size_t i = 0; (event = api_at("events", i)); i++) {
		bool is_warning = is_equal(text_at(event, "type"), "Warning");

		if (is_warning && is_equal(text_at(event, "reason"), reason) && strstr(text_at(event, "message"), says))
			return true;
	}
	return false;
}

void wait_for_warning(const char *reason, const char *says)
{
	for (int64_t end_ms = sim_now_ms() + PATIENCE_MS; !has_warning(reason, says); wait_for_span(POLL_MS)) {
		if (sim_now_ms() < end_ms)
			continue;
		sim_abort("story: no Warning %s has said \"%s\"", reason, says);
		sim_exit();
	}
}

/* ---- commands ---- */

struct pod *pod_of(int ordinal)
{
	struct pod *newest = NULL;

	FOR_EACH_POD (pod)
		if (pod->owner && pod->ordinal == ordinal)
			newest = pod;
	return newest;
}

struct command *start_in(int ordinal, const char *format, ...)
{
	char line[256];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(line, sizeof(line), format, args);
	va_end(args);
	return command_start(pod_of(ordinal), line);
}

/* ---- expectations ---- */

void expect(bool is_true, const char *what)
{
	if (is_true)
		return;
	sim_abort("story: it is not true that %s", what);
	sim_exit();
}

void expect_output(const struct command *command, const char *says)
{
	if (command_has_said(command, says))
		return;
	sim_abort("story: \"%s\" has not said \"%s\"", command->line, says);
	sim_exit();
}

struct command *expect_exit(struct command *command, int status, const char *says)
{
	wait_for_exit(command);
	if (command->status != status) {
		sim_abort("story: \"%s\" exits with %d instead of %d", command->line, command->status, status);
		sim_exit();
	}
	expect_output(command, says);
	return command;
}

/* ---- states ---- */

bool is_paused_automatically(void)
{
	return has_open_pause_with(SICK_FEED, "state", "Paused");
}

bool is_resumed(void)
{
	return is_listed_as_running(SICK_FEED);
}

bool has_third_pod_rejoined(void)
{
	const struct pod *pod = pod_of(2);

	return pod->created_ms > 0 && capture_runs(pod->capture) && world.ticdc.captures[pod->capture].listed;
}

/* ---- the report of an earlier pod ---- */

void add_older_report(json_t *status)
{
	json_t *report = json_pack("{s:{s:s}, s:{s:s}}", "metadata", "name", OLDER_REPORT, "spec", "podName", "older-0");

	(void)json_object_set_new(report, "status", status);
	(void)api_create("drainrequests", report);
}

void remove_older_report(void)
{
	(void)api_delete("drainrequests", OLDER_REPORT);
}

void show_resignation(void)
{
	add_older_report(json_pack("{s:s, s:s}", "phase", "Draining", "reason", "MovingOwnership"));
}

/* ---- faults ---- */

void strike_now(enum incident_kind kind, int ordinal, int64_t span_ms)
{
	incidents_add((struct incident){.kind = kind, .ordinal = ordinal, .at_ms = sim_now_ms(), .span_ms = span_ms});
}

json_t *refuse_writes_of_pauses(const struct api_request *request)
{
	return node_at(request->body, "status.pause") ? api_status(403, "Forbidden", "the write is forbidden") : NULL;
}

void hang_sink(void)
{
	strike_now(INCIDENT_SINK_HUNG, 1, LONG_MS);
	wait_for_span(SECONDS(PAUSE_VALUE_S + 10));
}

void heal_sink(void)
{
	pod_of(1)->trouble_until_ms[TROUBLE_SINK_HUNG] = 0;
}

void leave_manager(void)
{
	changefeeds[SICK_FEED].has_stray_manager[pod_of(1)->capture] = true;
}

void pause_for_third_pod(void)
{
	hang_sink();
	strike_now(INCIDENT_DELETION, 2, 0);
	wait_until(is_paused_automatically, "the sidecar pauses");
	heal_sink();
}

static bool is_resume_claimed(void)
{
	return has_open_pause_with(SICK_FEED, "state", "Resuming");
}

void hang_resume(void)
{
	pause_for_third_pod();
	pause_faults.sink_drops_packets = true;
	for (int64_t end_ms = sim_now_ms() + PATIENCE_MS; !is_resume_claimed(); wait_for_span(POLL_MS)) {
		expect(sim_now_ms() < end_ms, "a daemon claims the resume");
		pause_faults.sink_unreachable_until_ms = sim_now_ms() + SECONDS(8);
	}
	wait_for_span(SECOND);
}

void reelect_coordinator(int64_t bootstrap_ms)
{
	struct capture *coordinator;
	int64_t place;

	if (!cluster_has_coordinator())
		return;
	coordinator = &world.ticdc.captures[world.ticdc.coordinator];
	place = coordinator->place;
	ticdc_resign(&world.ticdc);
	coordinator->place = place;
	pause_faults.next_bootstrap_ms = bootstrap_ms;
}
