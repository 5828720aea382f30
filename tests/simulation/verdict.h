/* Decides from the judges' objections whether a run of a simulation fails.
 *
 * A breach of safety fails the run. So does any objection in a script. In drawn lives, each other rule may be broken
 * once in 1,000 lives: rare coincidences of faults mislead a message or a judge, and a red run must mean harm.
 *
 * The structs own no memory, so forks can share them. */
#ifndef TD_SIMULATION_VERDICT_H
#define TD_SIMULATION_VERDICT_H

#include <stddef.h>
#include <stdint.h>

#define RULES_MAX 200
#define OBJECTION_SIZE 600

struct objection {
	const char *rule; /* a string constant */
	bool is_absolute;
	int64_t at_ms;
	char message[OBJECTION_SIZE];
};

/* What the judges have found in one life. It keeps the first objection under each rule. */
struct findings {
	uint64_t seed;
	bool is_script;
	int64_t longest_stall_ms;
	size_t count;
	struct objection objections[RULES_MAX];
};

struct broken_rule {
	const char *rule;
	uint64_t lives;
	struct findings example; /* the life with the longest stall */
};

/* A verdict begins zeroed. */
struct verdict {
	uint64_t lives, drawn_lives, failed_lives;
	size_t rule_count;
	struct broken_rule rules[RULES_MAX]; /* those that have a rate */
};

void findings_begin(struct findings *findings, uint64_t seed);
void findings_note_stall(struct findings *findings, int64_t stall_ms);
/* False if the life has broken that rule before. */
bool findings_add(struct findings *findings, const struct objection *objection);

/* In how many of its drawn lives a run may break one rule. */
uint64_t verdict_tolerated_lives(uint64_t drawn_lives);

/* Adds a life that has ended, and prints its findings if it has failed. `replay` and a seed form the command that
 * replays a life. */
void verdict_add_life(struct verdict *verdict, const struct findings *findings, const char *replay);
void verdict_merge(struct verdict *sum, const struct verdict *more);
/* True if the run fails, even if all the rest of its drawn_lives break no rule. */
bool verdict_fails(const struct verdict *verdict, uint64_t drawn_lives);
/* Prints the totals, and each broken rule with its count and a seed. True if the run passes. */
bool verdict_print(const struct verdict *verdict, const char *replay);

#endif
