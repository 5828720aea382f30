/* simulate-rows [--first S] [--seeds N] [--all-failures] | --seed S
 *
 * A rolling restart beside a hang or a backlog, with 20 s between pods. Each seed plays it with ticdc-drain and with no
 * hook. A run of the usual size fails unless ticdc-drain puts at most half as many changefeeds at risk beside a hang. */
#include "../world.h"

#include <stdatomic.h>
#include <stdio.h>

#define REPLICAS 3
#define RESTART_MS SECONDS(170) /* all first pods have their share of the work before the earliest fault */
#define FAULT_MS SECONDS(600)	/* no fault ends before its pod */
#define USUAL_LIVES 90

enum sickness { HANG_IN_LAST_POD, HANG_IN_ALL_PODS, BACKLOG_IN_LAST_POD, SICKNESS_COUNT };

static const char *const sickness_names[SICKNESS_COUNT] = {
	[HANG_IN_LAST_POD] = "a hang in the last pod",
	[HANG_IN_ALL_PODS] = "a hang in all pods",
	[BACKLOG_IN_LAST_POD] = "a backlog in the last pod",
};

/* The workers and their forks add to these. */
struct risks {
	atomic_int lives, lives_at_risk, changefeeds_at_risk;
};

static struct {
	struct risks with, without;
} *totals; /* for each sickness */

static enum sickness sickness;
static int64_t fault_age_ms;

static void add_sickness(void)
{
	struct incident fault = {.kind = sickness == BACKLOG_IN_LAST_POD ? INCIDENT_BACKLOG : INCIDENT_SINK_HUNG,
				 .at_ms = RESTART_MS - fault_age_ms,
				 .span_ms = FAULT_MS};
	int sick_pods = sickness == HANG_IN_ALL_PODS ? REPLICAS : 1;

	/* A rolling restart reaches ordinal 0 last. */
	for (fault.ordinal = 0; fault.ordinal < sick_pods; fault.ordinal++)
		incidents_add(fault);
}

static void play(struct version version, struct risks *risks)
{
	int changefeeds = 0;

	world.traits = (struct traits){.arch = NATIVE,
				       .first_version = version,
				       .has_merged_sidecars = true,
				       .has_one_downstream = true,
				       .has_no_slow_joins = true,
				       .slowest_move_ms = SECONDS(2),
				       .latency_ms = 20,
				       .grace_s = 600,
				       .silent_start_ms = SECONDS(2),
				       .pod_start_delay_ms = SECONDS(5),
				       .rolling_pause_ms = SECONDS(20)};
	world.owners[world.owner_count++] = (struct owner){.name = "ticdc", .replicas = REPLICAS};
	add_sickness();
	incidents_add((struct incident){.kind = INCIDENT_ROLLING_RESTART, .at_ms = RESTART_MS});
	world_live();
	for (int feed = 0; feed < FEEDS; feed++)
		changefeeds += world.ticdc.feeds[feed].restored_ms > 0;
	risks->lives++;
	risks->lives_at_risk += changefeeds > 0;
	risks->changefeeds_at_risk += changefeeds;
}

static void play_with_ticdc_drain(void)
{
	sim_name_life("with ticdc-drain");
	play((struct version){FIRST_VERSION, FIRST_VERSION}, &totals[sickness].with);
}

static void play_without_hook(void)
{
	sim_name_life("without ticdc-drain");
	play((struct version){.text = NO_SIDECAR}, &totals[sickness].without);
}

static void live(void)
{
	sickness = sim_seed() % SICKNESS_COUNT;
	fault_age_ms = sim_range(SECONDS(5), SECONDS(90));
	sim_branch(play_with_ticdc_drain);
	sim_branch(play_without_hook);
}

static void print_totals(void)
{
	(void)printf("restarts that put rows at risk, and in brackets how many changefeeds:\n");
	for (enum sickness each = 0; each < SICKNESS_COUNT; each++) {
		const struct risks *with = &totals[each].with;
		const struct risks *without = &totals[each].without;

		(void)printf("  beside %s: %d of %d (%d) with ticdc-drain, %d of %d (%d) without\n", sickness_names[each],
			     with->lives_at_risk, with->lives, with->changefeeds_at_risk, without->lives_at_risk,
			     without->lives, without->changefeeds_at_risk);
	}
}

static bool check_gain_beside_hangs(void)
{
	int lives = 0, with = 0, without = 0;

	for (enum sickness each = 0; each < SICKNESS_COUNT; each++) {
		lives += totals[each].with.lives;
		if (each == BACKLOG_IN_LAST_POD)
			continue;
		with += totals[each].with.changefeeds_at_risk;
		without += totals[each].without.changefeeds_at_risk;
	}
	if (lives < USUAL_LIVES || (without > 0 && 2 * with <= without))
		return true;
	(void)printf("FAILED: beside a hang, %d changefeeds are at risk with ticdc-drain, and %d without\n", with, without);
	return false;
}

int main(int argc, char **argv)
{
	static const char *const required_counts[] = {"ticdc: the balancer moved a table that cannot close",
						      "ticdc: the balancer moved a maintainer", NULL};
	const struct simulation simulation = {.make_target = "simulate-rows",
					      .live = live,
					      .usual_lives = USUAL_LIVES,
					      .required_counts = required_counts};
	int status;

	totals = sim_shared_memory(SICKNESS_COUNT * sizeof(*totals));
	status = sim_main(argc, argv, &simulation);
	print_totals();
	return check_gain_beside_hangs() ? status : 1;
}
