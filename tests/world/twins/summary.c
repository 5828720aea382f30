/* Collects the comparisons of all workers, and prints the figures that docs/internals/benchmarks.md quotes. */
#include "twins.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

#define LIVES_MAX 1000000

static const char *const feature_names[FEATURE_COUNT] = {
	[FEATURE_TWO_PODS] = "two pods",
	[FEATURE_THREE_PODS] = "three pods",
	[FEATURE_FOUR_PODS] = "four pods",
	[FEATURE_FIVE_PODS] = "five pods",
	[FEATURE_ORDERED] = "OrderedReady",
	[FEATURE_PARALLEL] = "Parallel",
	[FEATURE_NATIVE] = "native",
	[FEATURE_CLASSIC] = "classic",
	[FEATURE_UNDRAINABLE] = "undrainable",
	[FEATURE_BUDGET] = "a budget",
	[FEATURE_REQUESTS] = "requests",
	[FEATURE_ROLLOUT] = "a rollout",
	[FEATURE_ROLLING_UPDATE] = "a rolling update",
	[FEATURE_NODE_DRAINS] = "node drains",
	[FEATURE_DELETION] = "a deletion",
	[FEATURE_SLOW_PODS] = "slow replacement pods",
	[FEATURE_REDO] = "a redo log",
	[FEATURE_SICK_SINK] = "a sick sink",
	[FEATURE_STUCK_MAINTAINER] = "a stuck maintainer",
	[FEATURE_EARLY_FAULT] = "an earlier fault",
	[FEATURE_FAULT_IN_DRAIN] = "a fault in a drain",
};

static struct {
	atomic_size_t count;
	struct comparison lives[LIVES_MAX];
} * run;

void summary_init(void)
{
	run = sim_shared_memory(sizeof(*run));
}

void summary_add(const struct comparison *comparison)
{
	size_t index = run->count++;

	if (index >= LIVES_MAX)
		abort();
	run->lives[index] = *comparison;
}

/* ---- pairs ---- */

static size_t count_meetings(enum feature a, enum feature b)
{
	size_t count = 0;

	for (size_t i = 0; i < run->count; i++)
		count += run->lives[i].has[a] && run->lives[i].has[b];
	return count;
}

static void print_pairs(void)
{
	(void)printf("lives in which two features met (-: impossible):\n%26s", "");
	for (int column = 1; column < FEATURE_COUNT; column++)
		(void)printf(" %4d", column);
	for (enum feature a = 0; a < FEATURE_COUNT; a++) {
		(void)printf("\n  %2d %-21s", (int)a + 1, feature_names[a]);
		for (enum feature b = 0; b < a; b++)
			if (story_can_combine(a, b))
				(void)printf(" %4zu", count_meetings(a, b));
			else
				(void)printf(" %4s", "-");
	}
	(void)putchar('\n');
}

static bool check_pairs(void)
{
	bool have_all_met = true;

	for (enum feature a = 0; a < FEATURE_COUNT; a++)
		for (enum feature b = 0; b < a; b++) {
			if (!story_can_combine(a, b) || count_meetings(a, b) > 0)
				continue;
			(void)printf("FAILED: %s and %s never met\n", feature_names[a], feature_names[b]);
			have_all_met = false;
		}
	return have_all_met;
}

/* ---- stalls ---- */

static int compare_times(const void *a, const void *b)
{
	int64_t a_ms = *(const int64_t *)a;
	int64_t b_ms = *(const int64_t *)b;

	return (a_ms > b_ms) - (a_ms < b_ms);
}

int64_t sort_for_median(int64_t *times_ms, size_t count)
{
	qsort(times_ms, count, sizeof(*times_ms), compare_times);
	return times_ms[count / 2];
}

/* Leaves out the lives with a rollout. Their twins pay for a rolling update that only ticdc-drain makes necessary. */
static void print_stalls(bool has_ticdc_drain)
{
	static int64_t stalls_ms[LIVES_MAX];
	size_t count = 0;
	int64_t median_ms;

	for (size_t i = 0; i < run->count; i++)
		if (!run->lives[i].has[FEATURE_ROLLOUT] && !run->lives[i].is_lasting)
			stalls_ms[count++] = has_ticdc_drain ? run->lives[i].with_ms : run->lives[i].without_ms;
	if (count == 0)
		return;
	median_ms = sort_for_median(stalls_ms, count);
	(void)printf("stall of healthy changefeeds %s ticdc-drain, in the %zu lives that have no rollout or lasting fault: "
		     "median %.1f s, worst %.1f s\n",
		     has_ticdc_drain ? "with" : "without", count, (double)median_ms / SECOND,
		     (double)stalls_ms[count - 1] / SECOND);
}

static void print_worse_lives(enum exception cause)
{
	int64_t worst_ms = 0;
	int count = 0;

	for (const struct comparison *life = run->lives; life < run->lives + run->count; life++) {
		if (!life->is_worse || life->cause != cause)
			continue;
		count++;
		worst_ms = later(worst_ms, life->loss_ms);
	}
	(void)printf("  %-24s %5d %5.1f %%, by up to %.0f s\n", exception_name(cause), count,
		     100.0 * count / (double)run->count, (double)worst_ms / SECOND);
}

static void print_risky_restarts(void)
{
	int with = 0, without = 0, only_with = 0, only_without = 0;

	for (const struct comparison *life = run->lives; life < run->lives + run->count; life++) {
		with += life->risky_with;
		without += life->risky_without;
		only_with += life->risky_with && !life->risky_without;
		only_without += life->risky_without && !life->risky_with;
	}
	(void)printf("maintainers that restarted beside a table that cannot close: %d with ticdc-drain, %d without\n", with,
		     without);
	(void)printf("lives in which only one side had such a restart: %d with ticdc-drain, %d without\n", only_with,
		     only_without);
}

bool summary_print(size_t usual_lives)
{
	if (run->count == 0)
		return true;
	print_pairs();
	print_stalls(true);
	print_stalls(false);
	print_risky_restarts();
	(void)printf("lives that were worse than their twins, of %zu, by their main cause:\n", (size_t)run->count);
	for (enum exception cause = 0; cause < EXCEPTION_COUNT; cause++)
		print_worse_lives(cause);
	/* A night has too few large twins for each rare pair. */
	return IS_LARGE || run->count < usual_lives || check_pairs();
}
