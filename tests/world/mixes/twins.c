/* simulate-twins [--first S] [--seeds N] [--all-failures] | --seed S
 *
 * Plays each seed's story with and without ticdc-drain: see twins/twins.h. Most stories have several faults, so a single
 * life fails only by the judges, or by a stall that never ends. The run compares its rates with recorded rates.
 *
 * simulate-large-twins is the same program, compiled for changefeeds of hundreds of tables. */
#include "../twins/twins.h"

#include <string.h>

#define USUAL_LIVES 100

/* Each side is played in a fork, and leaves its results here. */
static struct {
	struct comparison comparison;
	struct last_looks with, without;
} *results;

static void play(bool has_ticdc_drain, struct side *side, struct last_looks *looks)
{
	sim_name_life(has_ticdc_drain ? "with ticdc-drain" : "without ticdc-drain");
	story_set_up(has_ticdc_drain);
	endless_watch(looks);
	side_live(side, story.has[FEATURE_SICK_SINK]);
	endless_look_at_end(looks);
	for (enum group group = 0; group < GROUP_COUNT; group++)
		sim_trace("twins", "* in all, a %s table has stalled for %.1f s", group_name(group),
			  (double)side->stalls_ms[group] / SECOND);
}

static void play_with_ticdc_drain(void)
{
	play(true, &results->comparison.with, &results->with);
	/* A maintainer hangs only if a drain asks it to leave. */
	results->comparison.has[FEATURE_STUCK_MAINTAINER] = world.ticdc.hangs_to_come < world.traits.stuck_maintainers;
}

static void play_without_hook(void)
{
	play(false, &results->comparison.without, &results->without);
}

static void live(void)
{
	results = sim_shared_memory(sizeof(*results));
	story_draw();
	memcpy(results->comparison.has, story.has, sizeof(story.has));
	results->comparison.is_lasting = story.is_lasting;
	sim_branch(play_with_ticdc_drain);
	sim_branch(play_without_hook);
	if (sim_is_aborted())
		return;
	endless_judge(&results->with, &results->without);
	summary_add(&results->comparison);
}

int main(int argc, char **argv)
{
	static const char *const required_counts[] = {REPEATED_EVICTION, "a sink hangs in one process",
						      "a control queue is blocked", NULL};
	static const char *const required_moves[] = {MOVE_OF_WAVE, MOVE_OF_BATCH, MOVE_OF_HAND_OFF, NULL};
	const struct simulation simulation = {.make_target = IS_LARGE ? "simulate-large-twins" : "simulate-twins",
					      .live = live,
					      .usual_lives = USUAL_LIVES,
					      .required_counts = IS_LARGE ? required_moves : required_counts};
	int status;

	summary_init();
	status = sim_main(argc, argv, &simulation);
	if (!sim_is_tracing() && !summary_print(USUAL_LIVES))
		return 1;
	return status;
}
