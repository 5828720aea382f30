/* simulate-later [--first S] [--seeds N] [--all-failures] | --seed S
 *
 * Pods of a version after v8.5.8 stop. Each seed plays its life with ticdc-drain and with no hook, and the seeds take turns
 * through the kinds of lives. A table is created whenever a maintainer moves. A run fails if ticdc-drain does more of any
 * harm than no hook, by more standard deviations than chance explains: in one kind, or in all together. A run of the usual
 * size is too short to show that for one kind, which takes about 40 lives of it.
 *
 * The skipped tables of a rolling restart without gaps count only among all kinds. With no hook, the next pod stops before
 * TiCDC's balancer has filled the last one, and any wait gives the balancer its turn. A table that a drain skips always
 * fails its life (judges/later_versions.c). */
#include "../changefeeds.h"
#include "../holds.h"
#include "../judges/truth.h"
#include "../later_versions.h"
#include "../new_tables.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SETTLED_MS SECONDS(60) /* all first pods have their share of the work by then, and no fault has begun */
#define STOP_MS SECONDS(170)
#define RUNS 10 /* of each kind */
#define DEVIATIONS 3
#define FAULT_MS SECONDS(600) /* no fault of a sink ends before its pod */

enum stops { ROLLING, ROLLING_WITH_GAPS, ONE_POD, TWO_PODS, REQUEST, STOPS_COUNT };

enum sickness { HEALTHY, NEW_TABLES, HANG_IN_ONE_POD, HANG_IN_ALL_PODS, BACKLOG, HOLD, CRASH_BESIDE_HANGS };

static const struct kind {
	const char *name;
	int replicas;
	enum stops stops;
	enum sickness sickness;
	bool is_upgrade, has_passwords;
} kinds[] = {
	{"healthy, three pods", 3, ROLLING, .sickness = HEALTHY},
	{"healthy, three pods, gaps", 3, ROLLING_WITH_GAPS, .sickness = HEALTHY},
	{"healthy, two pods", 2, ROLLING, .sickness = HEALTHY},
	{"healthy, one deletion", 3, ONE_POD, .sickness = HEALTHY},
	{"healthy, two deletions", 3, TWO_PODS, .sickness = HEALTHY},
	{"a request, two pods", 2, REQUEST, .sickness = HEALTHY},
	{"new tables", 3, ROLLING, .sickness = NEW_TABLES},
	{"a hang in one pod", 3, ROLLING, .sickness = HANG_IN_ONE_POD},
	{"hangs, gaps", 3, ROLLING_WITH_GAPS, .sickness = HANG_IN_ALL_PODS},
	{"hangs, two deletions", 3, TWO_PODS, .sickness = HANG_IN_ALL_PODS},
	{"hangs, two pods", 2, ROLLING, .sickness = HANG_IN_ALL_PODS},
	{"a backlog", 3, ROLLING, .sickness = BACKLOG},
	{"a backlog, gaps", 3, ROLLING_WITH_GAPS, .sickness = BACKLOG},
	{"a hold, three pods", 3, ROLLING, .sickness = HOLD},
	{"a hold, two pods", 2, ONE_POD, .sickness = HOLD},
	{"a crash beside hangs", 3, ONE_POD, .sickness = CRASH_BESIDE_HANGS},
	{"a crash, two pods", 2, ONE_POD, .sickness = CRASH_BESIDE_HANGS},
	{"passwords", 3, ROLLING, HEALTHY, .has_passwords = true},
	{"passwords, hangs", 3, ROLLING_WITH_GAPS, HANG_IN_ALL_PODS, .has_passwords = true},
	{"an upgrade, three pods", 3, ROLLING, HEALTHY, .is_upgrade = true},
	{"an upgrade, two pods", 2, ROLLING, HEALTHY, .is_upgrade = true},
	{"an upgrade, two deletions", 3, TWO_PODS, HEALTHY, .is_upgrade = true},
	{"an upgrade, new tables", 3, ROLLING_WITH_GAPS, NEW_TABLES, .is_upgrade = true},
	{"an upgrade, a hold", 3, ROLLING, HOLD, .is_upgrade = true},
	{"an upgrade, hangs", 3, ROLLING_WITH_GAPS, HANG_IN_ALL_PODS, .is_upgrade = true},
};

#define KIND_COUNT (sizeof(kinds) / sizeof(kinds[0]))

enum harm {
	SKIPPED_TABLES,	   /* by a maintainer that moves */
	DAMAGED_TABLES,	   /* by a stale watermark, which only the first pods of an upgrade send */
	RISKY_CHANGEFEEDS, /* whose maintainer has restarted beside a table that cannot close */
	UNLEASED_SECONDS,
	HARM_COUNT
};

static const char *const harm_names[HARM_COUNT] = {"skipped tables", "damaged tables", "changefeeds at risk",
						   "seconds without a lease"};

enum side { WITH_HOOK, WITHOUT_HOOK, SIDE_COUNT };

/* What both sides of a seed share, and what each has found. */
static struct life {
	int64_t stop_ms, start_delay_ms, fault_age_ms;
	int victim;
	bool has_one_downstream;
	int64_t harms[SIDE_COUNT][HARM_COUNT];
} *life;

struct total {
	_Atomic int64_t with, without, squared_excesses;
	_Atomic uint64_t worse_seed;
};

/* The workers add to these. */
static struct totals {
	atomic_int lives;
	struct total harms[HARM_COUNT];
} *totals; /* for each kind, and last for all together */

static const struct kind *kind;

/* With the environment variable KIND, all seeds take the first kind whose name contains that text. */
static const struct kind *choose_kind(void)
{
	const char *text = getenv("KIND");

	if (!text || !text[0])
		return &kinds[sim_seed() % KIND_COUNT];
	for (size_t i = 0; i < KIND_COUNT; i++)
		if (strstr(kinds[i].name, text))
			return &kinds[i];
	(void)fprintf(stderr, "no kind's name contains \"%s\"\n", text);
	exit(2);
}

static void add_incident(enum incident_kind incident, int ordinal, int64_t at_ms, int64_t span_ms)
{
	incidents_add((struct incident){.kind = incident, .ordinal = ordinal, .at_ms = at_ms, .span_ms = span_ms});
}

static void hang_all_pods(int64_t at_ms)
{
	for (int ordinal = 0; ordinal < kind->replicas; ordinal++)
		add_incident(INCIDENT_SINK_HUNG, ordinal, at_ms, FAULT_MS);
}

static int next_to_victim(void)
{
	return (life->victim + 1) % kind->replicas;
}

static void add_sickness(void)
{
	int64_t fault_ms = life->stop_ms - life->fault_age_ms;

	switch (kind->sickness) {
	case HEALTHY:
		break;
	case NEW_TABLES:
		add_incident(INCIDENT_NEW_TABLES, THE_WHOLE_CLUSTER, life->stop_ms - SECONDS(5), SECONDS(240));
		break;
	case HANG_IN_ONE_POD:
		add_incident(INCIDENT_SINK_HUNG, life->victim, fault_ms, FAULT_MS);
		break;
	case HANG_IN_ALL_PODS:
		hang_all_pods(fault_ms);
		break;
	case BACKLOG:
		add_incident(INCIDENT_BACKLOG, life->victim, fault_ms, FAULT_MS);
		break;
	case HOLD:
		/* The hold begins up to 15 s before the first stop. */
		add_incident(INCIDENT_TABLE_HELD, life->victim, life->stop_ms - life->fault_age_ms / 6, SECONDS(30));
		break;
	case CRASH_BESIDE_HANGS:
		hang_all_pods(life->stop_ms - SECONDS(60) - life->fault_age_ms / 3);
		add_incident(INCIDENT_TICDC_KILLED, next_to_victim(), life->stop_ms - SECONDS(60), 0);
		break;
	}
}

/* Without ticdc-drain, the user of a request deletes the pod. */
static void add_stops(bool has_hook)
{
	bool is_rolling = kind->stops == ROLLING || kind->stops == ROLLING_WITH_GAPS;

	if (is_rolling)
		add_incident(INCIDENT_ROLLING_RESTART, THE_WHOLE_CLUSTER, life->stop_ms, 0);
	else if (kind->stops == REQUEST && has_hook)
		add_incident(INCIDENT_RESTART_REQUEST, life->victim, life->stop_ms, 0);
	else
		add_incident(INCIDENT_DELETION, life->victim, life->stop_ms, 0);
	if (kind->stops == TWO_PODS)
		add_incident(INCIDENT_DELETION, next_to_victim(), life->stop_ms, 0);
}

static void set_up(bool has_hook)
{
	/* Only a controller restarts a pod for a request. */
	bool has_controller = has_hook && kind->stops == REQUEST;

	world.traits = (struct traits){.arch = NATIVE,
				       .later_pods = kind->is_upgrade ? LATER_REPLACEMENTS : LATER_ALL,
				       .has_passwords = kind->has_passwords,
				       .creates_tables_at_moves = true,
				       .has_merged_sidecars = !has_controller,
				       .has_one_downstream = life->has_one_downstream,
				       .has_no_slow_joins = true,
				       .slowest_move_ms = SECONDS(2),
				       .latency_ms = 20,
				       .grace_s = 600,
				       .silent_start_ms = SECONDS(2),
				       .opening_ms = traits_draw_opening_ms(),
				       .pod_start_delay_ms = life->start_delay_ms,
				       .rolling_pause_ms = kind->stops == ROLLING_WITH_GAPS ? SECONDS(20) : 0};
	if (kind->sickness == HEALTHY && kind->stops != REQUEST && !kind->has_passwords)
		world.traits.expected_warnings = "NotReady";
	if (has_hook)
		world.traits.first_version = (struct version){FIRST_VERSION, FIRST_VERSION};
	world.owners[world.owner_count++] = (struct owner){.name = "ticdc", .replicas = kind->replicas};
	if (has_controller)
		release_install(MODE_NEW_PODS, SETUP_MS);
	add_sickness();
	add_stops(has_hook);
}

static void count_harms(int64_t harms[HARM_COUNT])
{
	harms[SKIPPED_TABLES] = (int64_t)(sim_counted(TABLE_SKIPPED_IN_DRAIN) + sim_counted(TABLE_SKIPPED_IN_RETURN));
	harms[DAMAGED_TABLES] = (int64_t)(sim_counted(NEW_TABLE_LOSS_IN_DRAIN) + sim_counted(NEW_TABLE_LOSS_IN_RETURN));
	harms[DAMAGED_TABLES] += world.held_tables_damaged;
	harms[RISKY_CHANGEFEEDS] = 0;
	for (int feed = 0; feed < FEEDS; feed++)
		harms[RISKY_CHANGEFEEDS] += world.ticdc.feeds[feed].restored_ms > 0;
	harms[UNLEASED_SECONDS] = world.unleased_ms / SECOND;
}

static void note_earlier_harms(void *userdata)
{
	count_harms(userdata);
}

static void judge_pauses_of_healthy_changefeeds(void)
{
	for (int feed = 0; feed < FEEDS; feed++) {
		bool is_sick = kind->sickness == HOLD ? feed == SICK_FEED : has_sick_downstream(feed);

		if (kind->sickness == HEALTHY || kind->sickness == NEW_TABLES)
			is_sick = false;
		if (changefeeds[feed].paused_ms && !is_sick)
			sim_fail("later: %s was paused, although it is healthy", changefeed_names[feed]);
	}
}

/* A life in which no pod stops would expose nothing. */
static void judge_that_pods_have_stopped(void)
{
	int expected = kind->stops == TWO_PODS ? 2 : 1;
	int stopped = 0;

	if (kind->stops == ROLLING || kind->stops == ROLLING_WITH_GAPS)
		expected = kind->replicas;
	FOR_EACH_POD (pod)
		stopped += pod->owner && pod->is_gone;
	if (stopped < expected)
		sim_fail("later: only %d of %d pods have stopped", stopped, expected);
}

static void play(enum side side)
{
	int64_t *harms = life->harms[side];
	int64_t earlier[HARM_COUNT] = {0};

	set_up(side == WITH_HOOK);
	sim_after(SETTLED_MS, note_earlier_harms, earlier);
	world_live();
	judge_that_pods_have_stopped();
	judge_pauses_of_healthy_changefeeds();
	count_harms(harms);
	for (enum harm harm = 0; harm < HARM_COUNT; harm++) {
		harms[harm] -= earlier[harm];
		sim_trace("world", "%s: %lld", harm_names[harm], (long long)harms[harm]);
	}
}

static void play_with_ticdc_drain(void)
{
	sim_name_life(kind->name);
	play(WITH_HOOK);
}

static void play_without_hook(void)
{
	sim_name_life("without ticdc-drain");
	play(WITHOUT_HOOK);
}

static void add_life_to(struct totals *own)
{
	own->lives++;
	for (enum harm harm = 0; harm < HARM_COUNT; harm++) {
		int64_t excess = life->harms[WITH_HOOK][harm] - life->harms[WITHOUT_HOOK][harm];
		struct total *total = &own->harms[harm];

		total->with += life->harms[WITH_HOOK][harm];
		total->without += life->harms[WITHOUT_HOOK][harm];
		total->squared_excesses += excess * excess;
		if (excess > 0)
			total->worse_seed = sim_seed();
	}
}

static void live(void)
{
	kind = choose_kind();
	life = sim_shared_memory(sizeof(*life));
	/* The first stop and each join meet any moment of the balancers' periods, which begin anew at an election. */
	life->stop_ms = STOP_MS + sim_range(0, SECONDS(15));
	life->start_delay_ms = sim_range(SECOND, SECONDS(16));
	life->fault_age_ms = sim_range(SECOND, SECONDS(90));
	life->victim = (int)sim_range(0, kind->replicas - 1);
	life->has_one_downstream = sim_chance(500);
	sim_branch(play_with_ticdc_drain);
	sim_branch(play_without_hook);
	add_life_to(&totals[kind - kinds]);
	add_life_to(&totals[KIND_COUNT]);
}

/* ---- the comparison ---- */

/* If the hook changed nothing, each life's difference could as well have the other sign. The sum of the squares is then
 * the variance of the total. */
static bool is_worse_than_chance(const struct total *total)
{
	int64_t excess = total->with - total->without;

	return excess > 0 && excess * excess > DEVIATIONS * DEVIATIONS * total->squared_excesses;
}

static bool meets_more_returns(const struct kind *own)
{
	return is_listed("versions-that-are-not-drained", own->stops == ROLLING);
}

/* Prints the totals. Returns false if ticdc-drain does more of any harm. */
static bool compare_with_no_hook(const char *name, const struct totals *own, bool excuses_returns)
{
	bool has_passed = true;

	for (enum harm harm = 0; harm < HARM_COUNT; harm++) {
		const struct total *total = &own->harms[harm];
		bool is_excused = excuses_returns && harm == SKIPPED_TABLES;
		bool is_worse = !is_excused && is_worse_than_chance(total);

		if (!total->with && !total->without)
			continue;
		(void)printf("%s%s, %d lives: %lld %s with ticdc-drain, and %lld without", is_worse ? "FAILED: " : "  ",
			     name, own->lives, (long long)total->with, harm_names[harm], (long long)total->without);
		if (total->with > total->without)
			(void)printf(", as in seed %llu", (unsigned long long)total->worse_seed);
		(void)printf("\n");
		has_passed &= !is_worse;
	}
	return has_passed;
}

int main(int argc, char **argv)
{
	static const char *const required_counts[] = {TABLE_SKIPPED_IN_RETURN, WRITES_STOPPED, NULL};
	static const char *const no_counts[] = {NULL};
	static char target[100] = "simulate-later";
	const char *text = getenv("KIND");
	bool has_one_kind = text && text[0];
	const struct simulation simulation = {.make_target = target,
					      .live = live,
					      .usual_lives = RUNS * (has_one_kind ? 1 : KIND_COUNT),
					      .required_counts = has_one_kind ? no_counts : required_counts};
	int status;

	if (has_one_kind)
		(void)snprintf(target, sizeof(target), "simulate-later KIND=\"%s\"", choose_kind()->name);
	totals = sim_shared_memory((KIND_COUNT + 1) * sizeof(*totals));
	status = sim_main(argc, argv, &simulation);
	for (size_t index = 0; index < KIND_COUNT; index++)
		if (!compare_with_no_hook(kinds[index].name, &totals[index], meets_more_returns(&kinds[index])))
			status = 1;
	if (!has_one_kind && !compare_with_no_hook("all kinds", &totals[KIND_COUNT], false))
		status = 1;
	return status;
}
