/* simulate-deletions [--first S] [--seeds N] [--all-failures] | --seed S
 *
 * A TiDB cluster is deleted or suspended. All TiCDC pods stop for good, and TiDB, TiKV and PD can end at about the same
 * time. The last pod must be gone within LIMIT_S. The seeds take turns through all kinds and numbers of pods. */
#include "../world.h"

#include <stdatomic.h>
#include <stdio.h>

#define LIMIT_S 100
#define DELETION_MS SECONDS(170) /* all first pods have their share of the work by then */
#define OUTAGE_MS SECONDS(700)	 /* it outlasts the grace period */
#define FEWEST_PODS 2
#define POD_COUNTS (ORDINALS_MAX - FEWEST_PODS + 1)

enum release_kind { RELEASE_CLASSIC, RELEASE_UNDRAINED, RELEASE_DRAINED, RELEASE_LATER, RELEASE_COUNT };

static const char *const release_names[RELEASE_COUNT] = {"classic", "v8.5.6", "v8.5.8", "v8.5.9"};

/* What ends together with the TiCDC pods. */
static const struct loss {
	const char *name;
	bool has_passwords, loses_tidb, loses_tikv, loses_pd;
} losses[] = {
	{.name = "nothing else ends"},
	{"passwords, and nothing else ends", .has_passwords = true},
	{"passwords, and TiDB ends", .has_passwords = true, .loses_tidb = true},
	{"all end", .loses_tikv = true, .loses_pd = true},
	{"passwords, and all end", .has_passwords = true, .loses_tidb = true, .loses_tikv = true, .loses_pd = true},
};
#define LOSS_COUNT (sizeof(losses) / sizeof(losses[0]))
#define KIND_COUNT (RELEASE_COUNT * LOSS_COUNT)

/* The longest deletion of each kind, in seconds. The workers share these. */
static atomic_int *longest_s;

/* TiCDC checks each password by a login to TiDB. */
static void lose_tidb(void *)
{
	sim_trace("TiDB", "* ends");
	FOR_EACH_POD (pod)
		add_trouble(pod, TROUBLE_NO_TIDB, OUTAGE_MS);
}

static void lose_lease(void *userdata)
{
	struct pod *pod = userdata;

	world.ticdc.lacks_etcd = true;
	if (world.ticdc.arch != CLASSIC)
		container_kill(pod, &pod->ticdc);
	else if (capture_runs(pod->capture))
		world.ticdc.captures[pod->capture].delist_ms = sim_now_ms();
}

/* A life ends only with a healthy cluster, so a new one follows the outage. */
static void bring_pd_back(void *)
{
	world.ticdc.lacks_etcd = false;
}

/* TiCDC looks its coordinator up in PD for each request. The new architecture exits when its lease there has expired,
 * and the classic one closes its tables and keeps trying. */
static void lose_pd(void *)
{
	sim_trace("PD", "* ends");
	FOR_EACH_REPLICA (pod) {
		add_trouble(pod, TROUBLE_NO_PD, OUTAGE_MS);
		sim_after(sim_range(SECONDS(10), SECONDS(14)), lose_lease, pod);
	}
	sim_after(DELETION_MS + OUTAGE_MS - sim_now_ms(), bring_pd_back, NULL);
}

/* Kubernetes deletes all pods at once, and each then takes its own time to exit. */
static int64_t draw_end_ms(void)
{
	return DELETION_MS + sim_range(0, sim_chance(700) ? SECONDS(3) : SECONDS(30));
}

static void add_losses(const struct loss *loss)
{
	/* TiDB Operator v1 stops TiDB first when it suspends a cluster. */
	if (loss->loses_tidb)
		sim_after(draw_end_ms() - (sim_chance(300) ? SECONDS(20) : 0), lose_tidb, NULL);
	if (loss->loses_tikv)
		incidents_add((struct incident){.kind = INCIDENT_ALL_TABLES_HELD,
						.ordinal = THE_WHOLE_CLUSTER,
						.at_ms = draw_end_ms(),
						.span_ms = OUTAGE_MS});
	if (loss->loses_pd)
		sim_after(draw_end_ms(), lose_pd, NULL);
}

static int64_t deletion_took_ms(void)
{
	int64_t ended_ms = 0;

	FOR_EACH_POD (pod)
		if (pod->owner && pod->created_ms < DELETION_MS)
			ended_ms = later(ended_ms, pod->ended_ms);
	return ended_ms - DELETION_MS;
}

static void live(void)
{
	static const enum arch archs[RELEASE_COUNT] = {CLASSIC, UNDRAINABLE, NATIVE, NATIVE};
	size_t kind = sim_seed() % KIND_COUNT;
	enum release_kind release = kind / LOSS_COUNT;
	const struct loss *loss = &losses[kind % LOSS_COUNT];
	int replicas = FEWEST_PODS + (int)(sim_seed() / KIND_COUNT % POD_COUNTS);
	int took_s;

	world.traits = (struct traits){.arch = archs[release],
				       .later_pods = release == RELEASE_LATER ? LATER_ALL : LATER_NONE,
				       .has_passwords = loss->has_passwords,
				       .first_version = {FIRST_VERSION, FIRST_VERSION},
				       .has_merged_sidecars = true,
				       .slowest_move_ms = SECONDS(2),
				       .latency_ms = 20,
				       .grace_s = 600};
	world.owners[world.owner_count++] = (struct owner){.name = "ticdc", .replicas = replicas};
	incidents_add((struct incident){.kind = INCIDENT_SUSPENSION, .at_ms = DELETION_MS, .span_ms = OUTAGE_MS});
	add_losses(loss);
	world_live();
	took_s = (int)((deletion_took_ms() + SECOND - 1) / SECOND);
	for (int known_s = longest_s[kind]; known_s < took_s;)
		if (atomic_compare_exchange_weak(&longest_s[kind], &known_s, took_s))
			break;
	if (took_s > LIMIT_S)
		sim_fail("%s, %s: %d pods take %d s to stop, which is over %d s", release_names[release], loss->name,
			 replicas, took_s, LIMIT_S);
}

static void print_longest(void)
{
	(void)printf("the longest deletion, in seconds:\n");
	for (size_t loss = 0; loss < LOSS_COUNT; loss++) {
		(void)printf("  %-34s", losses[loss].name);
		for (enum release_kind release = 0; release < RELEASE_COUNT; release++)
			(void)printf("  %s %3d", release_names[release], longest_s[release * LOSS_COUNT + loss]);
		(void)printf("\n");
	}
}

int main(int argc, char **argv)
{
	static const char *const no_counts[] = {NULL};
	const struct simulation simulation = {.make_target = "simulate-deletions",
					      .live = live,
					      .usual_lives = KIND_COUNT * POD_COUNTS,
					      .required_counts = no_counts};
	int status;

	longest_s = sim_shared_memory(KIND_COUNT * sizeof(*longest_s));
	status = sim_main(argc, argv, &simulation);
	print_longest();
	return status;
}
