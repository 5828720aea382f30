/* Collects the comparisons of all workers, compares their rates with the recorded rates, and prints the figures that
 * docs/internals/benchmarks.md quotes. */
#include "twins.h"

#include <math.h>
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
} *run;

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

static int64_t sort_for_median(int64_t *times_ms, size_t count)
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

	for (const struct comparison *life = run->lives; life < run->lives + run->count; life++)
		if (!life->has[FEATURE_ROLLOUT] && !life->is_lasting)
			stalls_ms[count++] = (has_ticdc_drain ? life->with : life->without).stalls_ms[GROUP_HEALTHY];
	if (count == 0)
		return;
	median_ms = sort_for_median(stalls_ms, count);
	(void)printf("stall of healthy changefeeds %s ticdc-drain, in the %zu lives that have no rollout or lasting fault: "
		     "median %.1f s, worst %.1f s\n",
		     has_ticdc_drain ? "with" : "without", count, (double)median_ms / SECOND,
		     (double)stalls_ms[count - 1] / SECOND);
}

/* ---- rates ---- */

static int added_stall_s(const struct comparison *life)
{
	return side_added_stall_s(&life->with, &life->without);
}

static int stops_with_work(const struct comparison *life)
{
	return life->with.stops_with_work;
}

static int added_risky_restarts(const struct comparison *life)
{
	return life->with.risky_restarts - life->without.risky_restarts;
}

static int added_healthy_stall_s(const struct comparison *life)
{
	return (int)((life->with.stalls_ms[GROUP_HEALTHY] - life->without.stalls_ms[GROUP_HEALTHY]) / SECOND);
}

/* The records count the lives from seed 1 on. A commit that records a worse count says why. */
#define RECORDED_LIVES (IS_LARGE ? 100 : 2000)

static const struct rate {
	const char *name;
	int (*measure)(const struct comparison *life);
	int above;
	int recorded, recorded_large;
} rates[] = {
	{"a table stalls over 15 s longer", added_stall_s, 15, 605, 36},
	{"a table stalls over 60 s longer", added_stall_s, 60, 337, 21},
	{"a table stalls over 300 s longer", added_stall_s, 300, 21, 3},
	{"a healthy table stalls over 15 s longer", added_healthy_stall_s, 15, 292, 16},
	{"a pod stops with work", stops_with_work, 0, 1036, 53},
	{"more maintainer restarts endanger rows", added_risky_restarts, 0, 14, 0},
};

/* Chance moves both this run's count and the record. This allows three standard deviations of their difference. */
static size_t tolerated_lives(int recorded)
{
	double lives = (double)run->count;
	double share = (recorded + 1.0) / (RECORDED_LIVES + 2); /* a record of 0 does not prove a rate of 0 */
	double variance = lives * share * (1 - share) * (1 + lives / RECORDED_LIVES);

	return (size_t)ceil(lives * share + 3 * sqrt(variance));
}

static bool check_rate(const struct rate *rate)
{
	int recorded = IS_LARGE ? rate->recorded_large : rate->recorded;
	size_t tolerated = tolerated_lives(recorded);
	size_t count = 0;

	for (const struct comparison *life = run->lives; life < run->lives + run->count; life++)
		count += rate->measure(life) > rate->above;
	(void)printf("%s %s in %zu of %zu lives. The record of %d in %d allows %zu\n", count > tolerated ? "FAILED:" : " ",
		     rate->name, count, (size_t)run->count, recorded, RECORDED_LIVES, tolerated);
	return count <= tolerated;
}

static void print_risky_restarts(void)
{
	int with = 0, without = 0;

	for (const struct comparison *life = run->lives; life < run->lives + run->count; life++) {
		with += life->with.risky_restarts;
		without += life->without.risky_restarts;
	}
	(void)printf("maintainers that restarted beside a table that cannot close: %d with ticdc-drain, %d without\n", with,
		     without);
}

bool summary_print(size_t usual_lives)
{
	bool has_passed = true;

	if (run->count == 0)
		return true;
	print_pairs();
	print_stalls(true);
	print_stalls(false);
	print_risky_restarts();
	(void)printf("with ticdc-drain:\n");
	for (size_t i = 0; i < sizeof(rates) / sizeof(rates[0]); i++)
		has_passed &= check_rate(&rates[i]);
	/* A night has too few large twins for each rare pair. */
	if (!IS_LARGE && run->count >= usual_lives)
		has_passed &= check_pairs();
	return has_passed;
}
