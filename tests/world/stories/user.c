/* Implements the steps of stories.h. */
#include "stories.h"

#include <stdarg.h>
#include <stdio.h>

#define POLL_MS 250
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

/* ---- faults ---- */

void strike_now(enum incident_kind kind, int ordinal, int64_t span_ms)
{
	incidents_add((struct incident){.kind = kind, .ordinal = ordinal, .at_ms = sim_now_ms(), .span_ms = span_ms});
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
