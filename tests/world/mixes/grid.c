/* simulate-grid [--first S] [--seeds N] [--all-failures] | --seed S
 *
 * Plays each cell of grid/grid.h with and without ticdc-drain. Any objection of a judge fails the cell.
 *
 * The environment variable CELL is a pattern that selects cells. A cell's whole name, without --seeds, plays that cell
 * with a trace. The seeds take turns through the selected cells, and each further round has other latencies. */
#include "../grid/grid.h"

#include <stdio.h>
#include <stdlib.h>

static const struct cell *cells;
static size_t cell_count;
static struct outcome *outcome; /* each side is played in a fork, and leaves its results here */

/* A classic drain can end within two seconds, and so before a fault that was to meet it. */
static bool may_outrun_fault(const struct side *side)
{
	return outcome->cell->arch == CLASSIC && outcome->cell->moment_s > 0 && !side->stops_with_work;
}

static void play(struct side *side, bool has_ticdc_drain)
{
	static char name[2 * NAME_SIZE];

	(void)snprintf(name, sizeof(name), "%s %s ticdc-drain", outcome->cell->name, has_ticdc_drain ? "with" : "without");
	sim_name_life(name);
	cell_set_up(outcome->cell, has_ticdc_drain);
	side_live(side, stalls_sick_feed(outcome->cell->fault));
	if (faults_find_missed() || (incidents_have_missed() && !may_outrun_fault(side)))
		sim_fail("the fault has missed its victim");
}

static void play_with_ticdc_drain(void)
{
	play(&outcome->with, true);
}

static void play_without_hook(void)
{
	play(&outcome->without, false);
}

static void live(void)
{
	uint64_t round = (sim_seed() - 1) / cell_count;

	outcome = sim_shared_memory(sizeof(*outcome));
	outcome->cell = &cells[(sim_seed() - 1) % cell_count];
	/* A cell's latencies must not depend on which other cells exist, or are selected. */
	sim_rng()->state = cell_hash(outcome->cell) + round;
	sim_follow_script(outcome->cell->name);
	sim_branch(play_with_ticdc_drain);
	sim_branch(play_without_hook);
	if (sim_is_aborted())
		return;
	limits_judge(outcome);
	grid_summary_add(outcome);
}

static bool names_seeds(int argc, char **argv)
{
	for (int i = 1; i < argc; i++)
		if (is_equal(argv[i], "--seed") || is_equal(argv[i], "--seeds"))
			return true;
	return false;
}

int main(int argc, char **argv)
{
	static const char *const no_counts[] = {NULL};
	static char target[240] = "simulate-grid";
	const char *pattern = getenv("CELL");
	bool has_pattern = pattern && pattern[0];
	bool is_whole_grid = !has_pattern && !names_seeds(argc, argv);
	struct simulation simulation = {.make_target = target, .live = live, .required_counts = no_counts};
	int status;

	cells = cells_list(has_pattern ? pattern : "*", &cell_count);
	if (cell_count == 0) {
		(void)fprintf(stderr, "No cell matches \"%s\". A name looks like new,3-parallel,rolling-1s,sink-hung,1,-5\n",
			      pattern);
		return 2;
	}
	if (has_pattern)
		(void)snprintf(target, sizeof(target), "simulate-grid CELL='%s'", pattern);
	simulation.usual_lives = cell_count;
	grid_summary_init();
	if (has_pattern && is_equal(pattern, cells->name) && !names_seeds(argc, argv))
		status = sim_main(3, (char *[]){argv[0], (char[]){"--seed"}, (char[]){"1"}}, &simulation);
	else
		status = sim_main(argc, argv, &simulation);
	return grid_summary_print(has_pattern || sim_is_tracing(), is_whole_grid) ? status : 1;
}
