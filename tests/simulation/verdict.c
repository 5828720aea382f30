/* Implements verdict.h. */
#include "verdict.h"

#include <assert.h>
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#define LIVES_PER_OBJECTION 1000
#define LONG_RUN_LIVES 10000
#define CONFIDENCE 0.99

/* ---- one life ---- */

void findings_begin(struct findings *findings, uint64_t seed)
{
	findings->seed = seed;
	findings->is_script = false;
	findings->longest_stall_ms = 0;
	findings->count = 0;
}

void findings_note_stall(struct findings *findings, int64_t stall_ms)
{
	if (stall_ms > findings->longest_stall_ms)
		findings->longest_stall_ms = stall_ms;
}

static const struct objection *find_objection(const struct findings *findings, const char *rule)
{
	for (size_t i = 0; i < findings->count; i++)
		if (strcmp(findings->objections[i].rule, rule) == 0)
			return &findings->objections[i];
	return NULL;
}

bool findings_add(struct findings *findings, const struct objection *objection)
{
	const struct objection *earlier = find_objection(findings, objection->rule);

	if (earlier) {
		assert(earlier->is_absolute == objection->is_absolute);
		return false;
	}
	assert(findings->count < RULES_MAX);
	findings->objections[findings->count++] = *objection;
	return true;
}

static void print_findings(const struct findings *findings, const char *replay)
{
	(void)printf("`%s%" PRIu64 "`: its longest stall is %.0f s\n", replay, findings->seed,
		     (double)findings->longest_stall_ms / 1000);
	for (size_t i = 0; i < findings->count; i++) {
		const struct objection *objection = &findings->objections[i];

		(void)printf("  %-8s at %.1f s: %s\n", objection->is_absolute ? "absolute" : "rule",
			     (double)objection->at_ms / 1000, objection->message);
	}
	(void)fflush(stdout); /* workers print side by side, and a fork must not inherit these lines */
}

/* ---- a run ---- */

/* A short run cannot measure the rate. It tolerates the count that a rule at exactly that rate stays within in 99 of 100
 * runs, by the Poisson distribution. It never tolerates more than a long run, and always a single life. */
uint64_t verdict_tolerated_lives(uint64_t drawn_lives)
{
	double expected = (double)drawn_lives / LIVES_PER_OBJECTION;
	double chance_of_count = exp(-expected);
	double chance_within = chance_of_count;
	uint64_t count = 0;

	if (drawn_lives >= LONG_RUN_LIVES)
		return drawn_lives / LIVES_PER_OBJECTION;
	do {
		count++;
		chance_of_count *= expected / (double)count;
		chance_within += chance_of_count;
	} while (chance_within < CONFIDENCE && count < LONG_RUN_LIVES / LIVES_PER_OBJECTION);
	return count;
}

static struct broken_rule *find_or_add_rule(struct verdict *verdict, const char *rule)
{
	for (size_t i = 0; i < verdict->rule_count; i++)
		if (strcmp(verdict->rules[i].rule, rule) == 0)
			return &verdict->rules[i];
	assert(verdict->rule_count < RULES_MAX);
	verdict->rules[verdict->rule_count].rule = rule;
	return &verdict->rules[verdict->rule_count++];
}

static void count_lives(struct verdict *verdict, const char *rule, uint64_t lives, const struct findings *example)
{
	struct broken_rule *broken = find_or_add_rule(verdict, rule);

	if (broken->lives == 0 || example->longest_stall_ms > broken->example.longest_stall_ms)
		broken->example = *example;
	broken->lives += lives;
}

void verdict_add_life(struct verdict *verdict, const struct findings *findings, const char *replay)
{
	bool has_failed = false;

	verdict->lives++;
	verdict->drawn_lives += !findings->is_script;
	for (size_t i = 0; i < findings->count; i++) {
		if (findings->is_script || findings->objections[i].is_absolute)
			has_failed = true;
		else
			count_lives(verdict, findings->objections[i].rule, 1, findings);
	}
	if (!has_failed)
		return;
	verdict->failed_lives++;
	(void)printf("FAILED in ");
	print_findings(findings, replay);
}

void verdict_merge(struct verdict *sum, const struct verdict *more)
{
	sum->lives += more->lives;
	sum->drawn_lives += more->drawn_lives;
	sum->failed_lives += more->failed_lives;
	for (size_t i = 0; i < more->rule_count; i++)
		count_lives(sum, more->rules[i].rule, more->rules[i].lives, &more->rules[i].example);
}

bool verdict_fails(const struct verdict *verdict, uint64_t drawn_lives)
{
	for (size_t i = 0; i < verdict->rule_count; i++)
		if (verdict->rules[i].lives > verdict_tolerated_lives(drawn_lives))
			return true;
	return verdict->failed_lives > 0;
}

static void print_rule(const struct broken_rule *broken, uint64_t tolerated, const char *replay)
{
	const char *message = find_objection(&broken->example, broken->rule)->message;

	if (broken->lives <= tolerated) {
		(void)printf("%5" PRIu64 "  `%s%" PRIu64 "`, stall %.0f s: %s\n", broken->lives, replay,
			     broken->example.seed, (double)broken->example.longest_stall_ms / 1000, message);
		return;
	}
	(void)printf("%5" PRIu64 "  TOO OFTEN: %s\nFAILED, for example in ", broken->lives, message);
	print_findings(&broken->example, replay);
}

bool verdict_print(const struct verdict *verdict, const char *replay)
{
	uint64_t tolerated = verdict_tolerated_lives(verdict->drawn_lives);

	(void)printf("%" PRIu64 " passed, %" PRIu64 " failed\n", verdict->lives - verdict->failed_lives,
		     verdict->failed_lives);
	if (verdict->lives == 0) {
		(void)printf("FAILED: no life has run. SEEDS must be a number above 0.\n");
		return false;
	}
	if (verdict->rule_count)
		(void)printf("These rules were broken. Each is tolerated in %" PRIu64 " of the %" PRIu64 " drawn lives.\n",
			     tolerated, verdict->drawn_lives);
	for (size_t i = 0; i < verdict->rule_count; i++)
		print_rule(&verdict->rules[i], tolerated, replay);
	return !verdict_fails(verdict, verdict->drawn_lives);
}
