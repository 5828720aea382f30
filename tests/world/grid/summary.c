/* Collects the outcomes of all workers. Prints the worst figures beside their limits, and compares the rows at risk. */
#include "grid.h"

#include <assert.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define OUTCOMES_MAX 100000
#define LUCKY_RESTARTS 2 /* by which chance lets ticdc-drain exceed no hook in a sample of the grid */

static struct {
	atomic_size_t count;
	struct outcome outcomes[OUTCOMES_MAX];
} *run;

void grid_summary_init(void)
{
	run = sim_shared_memory(sizeof(*run));
}

void grid_summary_add(const struct outcome *outcome)
{
	size_t index = run->count++;

	assert(index < OUTCOMES_MAX);
	run->outcomes[index] = *outcome;
}

/* ---- cells ---- */

static int compare_names(const void *a, const void *b)
{
	return strcmp(((const struct outcome *)a)->cell->name, ((const struct outcome *)b)->cell->name);
}

static void print_side(const struct side *side)
{
	(void)printf(" | %7.0f %4.0f %5d %5d", (double)side->stalls_ms[GROUP_HEALTHY] / SECOND,
		     (double)side->stalls_ms[GROUP_SICK] / SECOND, side->stops_with_work, side->risky_restarts);
}

static void print_cells(void)
{
	static const char *const columns = "healthy sick stops risky";

	qsort(run->outcomes, run->count, sizeof(struct outcome), compare_names);
	(void)printf("stalls in seconds, stops with work, and maintainer restarts that endanger rows:\n");
	(void)printf("%-62s | %-24s | no hook\n%-62s | %s | %s\n", "", "ticdc-drain", "", columns, columns);
	for (const struct outcome *outcome = run->outcomes; outcome < run->outcomes + run->count; outcome++) {
		(void)printf("%-62s", outcome->cell->name);
		print_side(&outcome->with);
		print_side(&outcome->without);
		(void)putchar('\n');
	}
}

/* ---- limits ---- */

/* Returns the name of the limits that apply: a pattern of named cells, or a fault. */
static const char *name_limits(const struct outcome *outcome)
{
	const struct named_cells *named = limits_find_named(outcome->cell);

	return named ? named->pattern : outcome->cell->fault->name;
}

/* Orders the faults as in their table, and the named cells after them. */
static int compare_limits(const void *first, const void *second)
{
	const struct outcome *a = first, *b = second;
	const struct named_cells *a_named = limits_find_named(a->cell), *b_named = limits_find_named(b->cell);

	if (a_named && b_named)
		return (int)(a_named - b_named);
	if (a_named || b_named)
		return a_named ? 1 : -1;
	return (int)(a->cell->fault - b->cell->fault);
}

/* Prints the worst of the outcomes that share their limits with `first`, and returns the next outcome. */
static const struct outcome *print_worst(const struct outcome *first)
{
	const struct named_cells *named = limits_find_named(first->cell);
	const struct limits *limits = named ? &named->limits : &first->cell->fault->limits;
	bool is_per_pod = !named && first->cell->fault->is_limit_per_pod;
	int64_t stall_s = 0, stops = 0;
	const struct outcome *each;

	for (each = first; each < run->outcomes + run->count && compare_limits(first, each) == 0; each++) {
		int added_s = side_added_stall_s(&each->with, &each->without);

		stall_s = later(stall_s, added_s / (is_per_pod ? cell_count_stops(each->cell) : 1));
		stops = later(stops, each->with.stops_with_work);
	}
	(void)printf("  %5d %4d of %3d s%-8s %d of %d  %s\n", (int)(each - first), (int)stall_s, limits->added_stall_s,
		     is_per_pod ? " a pod" : "", (int)stops, limits->stops_with_work, name_limits(first));
	return each;
}

static void print_limits(void)
{
	qsort(run->outcomes, run->count, sizeof(struct outcome), compare_limits);
	(void)printf("  cells  worst added stall    stops   fault, or named cells\n");
	for (const struct outcome *next = run->outcomes; next < run->outcomes + run->count;)
		next = print_worst(next);
}

/* ---- stops with work ---- */

/* Beside a sick sink, some cells stop each pod with work. So only this share shows whether any pod is still drained. */
static bool check_share_with_work(const struct single_fault *fault)
{
	int stops = 0, with_work = 0, percent;
	bool has_passed;

	for (const struct outcome *outcome = run->outcomes; outcome < run->outcomes + run->count; outcome++) {
		if (outcome->cell->fault != fault)
			continue;
		stops += cell_count_stops(outcome->cell);
		with_work += outcome->with.stops_with_work;
	}
	percent = stops ? 100 * with_work / stops : 0;
	has_passed = percent <= fault->percent_with_work;
	(void)printf("%s %s: %d %% of the pods stop with work, and the limit is %d %%\n",
		     has_passed ? " " : "FAILED:", fault->name, percent, fault->percent_with_work);
	return has_passed;
}

static bool check_shares_with_work(void)
{
	bool has_passed = true;
	const struct single_fault *fault;

	for (size_t i = 0; (fault = single_fault_at(i)); i++)
		if (fault->percent_with_work)
			has_passed &= check_share_with_work(fault);
	return has_passed;
}

/* ---- rows ---- */

/* Prints the restarts of both sides. False if ticdc-drain has more in the rolling restarts, whose sides pause equally. */
static bool compare_rows_at_risk(enum scenario scenario, int lucky_restarts)
{
	bool is_rolling = scenario == SCENARIO_ROLLING || scenario == SCENARIO_SLOW_ROLLING;
	int with = 0, without = 0;

	for (const struct outcome *outcome = run->outcomes; outcome < run->outcomes + run->count; outcome++) {
		if (outcome->cell->scenario != scenario)
			continue;
		with += outcome->with.risky_restarts;
		without += outcome->without.risky_restarts;
	}
	if (with || without)
		(void)printf("  %-20s %4d with ticdc-drain, %4d without\n", scenario_names[scenario], with, without);
	if (!is_rolling || with <= without + lucky_restarts)
		return true;
	(void)printf("FAILED: in %s, ticdc-drain endangers rows more often than no hook\n", scenario_names[scenario]);
	return false;
}

/* limits.c judges the holds that a pod can outlast. Beside the others, both sides can lose rows. */
static void print_held_tables(void)
{
	int with = 0, without = 0;

	for (const struct outcome *outcome = run->outcomes; outcome < run->outcomes + run->count; outcome++) {
		with += outcome->with.held_tables_damaged;
		without += outcome->without.held_tables_damaged;
	}
	(void)printf("held tables that lost rows: %d with ticdc-drain, %d without\n", with, without);
}

bool grid_summary_print(bool lists_cells, bool is_whole_grid)
{
	bool has_passed = true;

	if (lists_cells)
		print_cells();
	print_limits();
	if (is_whole_grid)
		has_passed = check_shares_with_work();
	print_held_tables();
	(void)printf("maintainers that restarted beside a table that cannot close:\n");
	for (enum scenario scenario = 0; scenario < SCENARIO_COUNT; scenario++)
		has_passed &= compare_rows_at_risk(scenario, is_whole_grid ? 0 : LUCKY_RESTARTS);
	return has_passed;
}
