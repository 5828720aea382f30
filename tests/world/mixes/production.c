/* [KIND=text] [RESTARTS=n] [SIZE=30x20] simulate-production [--first S] [--seeds N] [--all-failures] | --seed S
 *
 * Rolling restarts of three pods, in clusters of production's size, with the default settings. Each seed plays its restart
 * with ticdc-drain and with no hook. The seeds take turns through the kinds of clusters whose names contain KIND, and each
 * kind gets RESTARTS of them. SIZE replaces the kinds' numbers of changefeeds and tables.
 *
 * In no kind may ticdc-drain expose more rows than no hook. Two losses are known, and each is judged by itself:
 *  - A table follows its maintainer, in a drain or in a return (new_tables.h).
 *  - A maintainer restarts beside a table that cannot close (judges/lost_rows.c).
 * A plain stop exposes as much as no hook, so an excess fails the run only if chance does not explain it. That takes at
 * least ten restarts of the kind, and many more for a small excess, because the losses come in bursts.
 *
 * One excess is known (exceptions.md, "A quick restart without drains"). Without a hook, a pod that stops just after the
 * last has joined forestalls TiCDC's balancer, and no hook that looks before it stops is as quick. So in the kinds that
 * get only plain stops beside tables that cannot close, only the restarts with gaps are judged. All are printed.
 *
 * A restart is fully drained if no pod stops with work. The work of a paused changefeed has closed, and does not count.
 *
 * Both sides of a seed have the same cluster, faults and timers, and the same rolling restart:
 *  - A new pod starts its containers after 1.5 to 19 s, and its TiCDC joins 3 s later.
 *  - Without a sidecar, a pod is Ready when its container runs. But the restart also waits until TiCDC lists the capture.
 *  - In half of the lives, the next deletion then follows within a second. In the others, it waits for up to 30 s. */
#include "../changefeeds.h"
#include "../judges/truth.h"

#include <math.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define REPLICAS 3
#define SETTLED_MS SECONDS(50) /* all first pods have their share of the work by then, and no fault has begun */
#define OLDEST_HANG_MS SECONDS(60)
#define LONGEST_RESTART_MS SECONDS(1800)
#define USUAL_RESTARTS 10
#define FULL_RESTARTS 200 /* so many measure the share of full drains, without an allowance for chance */
#define DRAINED_PERCENT 95
#define DEVIATIONS 3
#define GAP_MS SECONDS(10) /* after such a gap, the balancer has had its turn on both sides */
#define PAUSED_WITHIN_MS SECONDS(10)

enum condition {
	HEALTHY,
	SLOW_API,
	SLOWLY_OPENING_SINKS,
	STORAGE_SINK,
	SPLIT_TABLES,
	SINK_LAG,
	TIKV_LAG,
	AIMED_HANG,
	OUTAGE,
	HANG_WITHOUT_TOKEN,
	HANG_WITH_FULL_QUOTA,
	HANG_WITH_SHORT_GRACE,
};

static const struct kind {
	const char *name;
	int feeds, tables;
	enum condition condition;
	bool has_tls;
	bool must_drain;	 /* fully, in DRAINED_PERCENT of the restarts */
	bool must_pause_quickly; /* all changefeeds, within PAUSED_WITHIN_MS of the first deletion */
	bool has_known_excess;	 /* in the restarts without gaps */
} kinds[] = {
	{"healthy, plain, 10x100", 10, 100, HEALTHY, .must_drain = true},
	{"healthy, plain, 30x20", 30, 20, HEALTHY, .must_drain = true},
	{"healthy, plain, 100x10", 100, 10, HEALTHY, .must_drain = true},
	{"healthy, TLS, 10x20", 10, 20, HEALTHY, .has_tls = true, .must_drain = true},
	{"healthy, TLS, 10x100", 10, 100, HEALTHY, .has_tls = true},
	{"healthy, TLS, 30x20", 30, 20, HEALTHY, .has_tls = true},
	{"healthy, TLS, 100x10", 100, 10, HEALTHY, .has_tls = true},
	{"a slow API", 30, 20, .condition = SLOW_API},
	{"a storage sink", 10, 20, .condition = STORAGE_SINK, .has_known_excess = true},
	{"split tables", 10, 20, .condition = SPLIT_TABLES},
	{"a steady lag of a sink", 10, 20, .condition = SINK_LAG},
	{"a steady lag of TiKV", 10, 20, .condition = TIKV_LAG},
	{"a hang aimed at our moves", 10, 20, .condition = AIMED_HANG},
	{"an outage, TLS, 100x10", 100, 10, OUTAGE, .has_tls = true, .must_pause_quickly = true},
	{"an outage, plain, 101x3", 101, 3, .condition = OUTAGE},
	{"a hang, no token", 10, 20, .condition = HANG_WITHOUT_TOKEN, .has_known_excess = true},
	{"a hang, a full quota", 10, 20, .condition = HANG_WITH_FULL_QUOTA, .has_known_excess = true},
	{"a hang, a short grace period", 10, 20, .condition = HANG_WITH_SHORT_GRACE},
	{"slowly opening sinks", 10, 20, SLOWLY_OPENING_SINKS, .must_drain = true},
};

#define KIND_COUNT (sizeof(kinds) / sizeof(kinds[0]))

enum side { WITH_HOOK, WITHOUT_HOOK, SIDE_COUNT };

enum loss { FOLLOWED_MAINTAINERS, RISKY_RESTARTS, LOSS_COUNT };

static const char *const loss_names[LOSS_COUNT] = {"tables followed maintainers",
						   "maintainers restarted beside tables that cannot close"};

/* What one side of a life has found. */
struct outcome {
	int exposures[LOSS_COUNT];
	int followed_in_drains, own_risky_restarts;
	int drained_pods;
	int most_connections;
	int64_t pause_ms; /* from the first deletion until all changefeeds were paused, or 0 */
	bool has_ended;
};

static const struct kind *chosen_kinds[KIND_COUNT];
static size_t chosen_count;

static const struct kind *kind;
static int64_t restart_ms;
static struct outcome *outcomes; /* of each side, which the forks share */
static struct outcome *outcome;	 /* of this fork's side */

/* ---- the cluster ---- */

static void set_size(void)
{
	const char *text = getenv("SIZE");
	char *rest;
	int feeds;

	if (!text || !text[0]) {
		cluster_set_size(kind->feeds, kind->tables);
		return;
	}
	feeds = (int)strtol(text, &rest, 10);
	if (*rest == 'x')
		cluster_set_size(feeds, (int)strtol(rest + 1, NULL, 10));
	else
		sim_abort("SIZE must be a number of changefeeds and of tables, such as 30x20");
}

/* A move takes TiCDC at least 700 ms. A limit of 100m stretches a request's 0.2 ms of processor time tenfold, and also a
 * handshake's 3.8 to 4.8 ms. A forward with TLS took v8.5.8 30 to 90 ms on a busy machine. */
static void draw_cluster(void)
{
	struct traits *traits = &world.traits;

	*traits = (struct traits){.arch = NATIVE,
				  .has_tls = kind->has_tls,
				  .has_merged_sidecars = true,
				  .has_batch_for_each_feed = true,
				  .has_real_schedulers = true,
				  .has_no_slow_joins = true,
				  .fastest_move_ms = 700,
				  .request_ms = 2,
				  .silent_start_ms = SECONDS(2),
				  .grace_s = 600};
	traits->slowest_move_ms = sim_range(SECOND, SECONDS(2));
	traits->latency_ms = sim_range(2, 20);
	traits->table_request_ms = sim_range(5, sim_chance(200) ? 100 : 30);
	traits->forward_ms = sim_range(5, 60);
	traits->handshake_ms = sim_range(38, 48);
	traits->pod_start_delay_ms = sim_range(SECOND, SECONDS(16));
	traits->rolling_pause_ms = sim_chance(500) ? 0 : sim_range(SECOND, SECONDS(30));
	world.owners[world.owner_count++] = (struct owner){.name = "ticdc", .replicas = REPLICAS};
	set_size();
}

/* ---- the conditions ---- */

static void add_incident(enum incident_kind incident, int ordinal, int64_t at_ms, int64_t span_ms)
{
	incidents_add((struct incident){.kind = incident, .ordinal = ordinal, .at_ms = at_ms, .span_ms = span_ms});
}

static struct {
	bool is_at_join, hits_all_pods;
	int64_t offset_ms;
} aim;

/* The moment at which the first replacement joins, and so fetches its tables, or at which the second pod is deleted, and
 * so sends its tables ahead. NEVER while that is not known. */
static int64_t aimed_ms(void)
{
	if (!aim.is_at_join)
		return world.pods[REPLICAS - 2].deleted_ms;
	return world.ticdc.capture_count > REPLICAS ? world.ticdc.captures[REPLICAS].list_ms : NEVER;
}

static void await_aim(void *)
{
	if (aimed_ms() == NEVER) {
		sim_after(TICK_MS, await_aim, NULL);
		return;
	}
	add_incident(aim.hits_all_pods ? INCIDENT_SINK_BLOCKED : INCIDENT_SINK_HUNG,
		     aim.hits_all_pods ? THE_WHOLE_CLUSTER : REPLICAS - 2, later(aimed_ms() + aim.offset_ms, sim_now_ms()),
		     SECONDS(50));
}

static void draw_aimed_hang(void)
{
	world.traits.has_one_downstream = true;
	aim.is_at_join = sim_chance(500);
	aim.hits_all_pods = sim_chance(500);
	aim.offset_ms = sim_range(aim.is_at_join ? -SECOND : 0, SECONDS(6));
	sim_after(restart_ms, await_aim, NULL);
}

/* The downstream has taken no rows for so long that a stopping pod need not wait before it pauses. */
static void draw_outage(void)
{
	int64_t age_ms = sim_range(SECONDS(PAUSE_VALUE_S + 10), OLDEST_HANG_MS);

	restart_ms += OLDEST_HANG_MS;
	world.traits.has_one_downstream = true;
	add_incident(INCIDENT_SINK_BLOCKED, THE_WHOLE_CLUSTER, restart_ms - age_ms, age_ms + SECONDS(120));
}

/* The sinks hang in each first pod, or only in the pod that stops last. */
static void draw_hang(void)
{
	int64_t age_ms = sim_range(SECONDS(5), OLDEST_HANG_MS);
	int sick_pods = sim_chance(500) ? REPLICAS : 1;

	restart_ms += OLDEST_HANG_MS;
	world.traits.has_one_downstream = true;
	for (int ordinal = 0; ordinal < sick_pods; ordinal++)
		add_incident(INCIDENT_SINK_HUNG, ordinal, restart_ms - age_ms, age_ms + SECONDS(300));
}

/* A new sidecar that the API server refuses is not Ready, which would end the restart. So the replacements are spared. */
static void hinder_first_pods(enum incident_kind incident)
{
	for (int ordinal = 0; ordinal < REPLICAS; ordinal++)
		add_incident(incident, ordinal, restart_ms - SECONDS(5), SECONDS(300));
}

static void draw_condition(void)
{
	struct traits *traits = &world.traits;

	switch (kind->condition) {
	case HEALTHY:
		break;
	case SLOW_API:
		traits->table_request_ms = sim_range(100, 400);
		break;
	case SLOWLY_OPENING_SINKS:
		traits->opening_ms = sim_range(SECOND, SECONDS(14));
		break;
	case STORAGE_SINK:
		traits->flush_ms = SECONDS(5);
		traits->has_one_downstream = sim_chance(500);
		break;
	case SPLIT_TABLES:
		for (int feed = 0; feed < FEEDS; feed++)
			if (feed == SICK_FEED || sim_chance(300))
				traits->feeds[feed].split_tables = (int)sim_range(1, TABLES / PARTS / 2);
		break;
	case SINK_LAG:
		traits->sink_lag_ms = sim_range(SECONDS(10), SECONDS(20));
		traits->has_one_downstream = sim_chance(500);
		restart_ms += 2 * traits->sink_lag_ms;
		break;
	case TIKV_LAG:
		traits->tikv_lag_ms = sim_range(SECONDS(10), SECONDS(20));
		break;
	case AIMED_HANG:
		draw_aimed_hang();
		break;
	case OUTAGE:
		draw_outage();
		break;
	case HANG_WITHOUT_TOKEN:
		draw_hang();
		hinder_first_pods(INCIDENT_NO_TOKEN);
		break;
	case HANG_WITH_FULL_QUOTA:
		draw_hang();
		hinder_first_pods(INCIDENT_QUOTA_FULL);
		break;
	case HANG_WITH_SHORT_GRACE:
		draw_hang();
		traits->grace_s = sim_range(8, 39);
		break;
	}
}

/* ---- one side ---- */

static void forget_exposures(void *)
{
	world.followed_in_drains = world.followed_in_returns = 0;
	world.risky_restarts = world.own_risky_restarts = 0;
}

static void await_pauses(void *)
{
	int64_t waited_ms = sim_now_ms() - restart_ms;
	int paused = 0;

	for (int feed = 0; feed < FEEDS; feed++)
		paused += is_paused(feed);
	if (paused == FEEDS) {
		outcome->pause_ms = waited_ms;
		return;
	}
	if (waited_ms >= PAUSED_WITHIN_MS)
		sim_fail("production: after %lld s, only %d of %d changefeeds are paused", (long long)(waited_ms / SECOND),
			 paused, FEEDS);
	sim_after(TICK_MS, await_pauses, NULL);
}

/* The balancer returns only a batch of maintainers in each period. The life must last until all have returned. */
static void await_returns(void *)
{
	int batches = FEEDS / REPLICAS / MAINTAINER_MOVES_MAX;

	if (world.pods[0].is_gone || sim_now_ms() > restart_ms + LONGEST_RESTART_MS)
		return;
	world.busy_until_ms = later(world.busy_until_ms, sim_now_ms() + SECONDS(2) + batches * MAINTAINERS_PERIOD_MS);
	sim_after(SECOND, await_returns, NULL);
}

static void count_drained_pods(void)
{
	for (const struct pod *pod = world.pods; pod < world.pods + REPLICAS; pod++) {
		/* A pod that never stops would expose nothing. */
		if (!pod->is_gone)
			sim_fail("production: the first %s has not stopped", pod->name);
		outcome->drained_pods += pod->is_gone && !truth_of(pod)->ending.held_work;
	}
}

static void play(enum side side)
{
	outcome = &outcomes[side];
	sim_after(restart_ms, forget_exposures, NULL);
	sim_after(restart_ms, await_returns, NULL);
	add_incident(INCIDENT_ROLLING_RESTART, THE_WHOLE_CLUSTER, restart_ms, 0);
	world_live();
	count_drained_pods();
	outcome->exposures[FOLLOWED_MAINTAINERS] = world.followed_in_drains + world.followed_in_returns;
	outcome->exposures[RISKY_RESTARTS] = world.risky_restarts;
	outcome->followed_in_drains = world.followed_in_drains;
	outcome->own_risky_restarts = world.own_risky_restarts;
	outcome->most_connections = world.most_connections;
	outcome->has_ended = !sim_is_aborted();
}

static void play_with_ticdc_drain(void)
{
	sim_name_life(kind->name);
	world.traits.first_version = (struct version){FIRST_VERSION, FIRST_VERSION};
	if (kind->must_pause_quickly)
		sim_after(restart_ms, await_pauses, NULL);
	play(WITH_HOOK);
}

static void play_without_hook(void)
{
	sim_name_life("without ticdc-drain");
	play(WITHOUT_HOOK);
}

/* ---- the totals ---- */

struct comparison {
	_Atomic int64_t with, without, squared_excesses;
	_Atomic uint64_t worse_seed;
};

/* The workers add to these. */
static struct totals {
	atomic_int restarts, drained_restarts, drained_pods;
	atomic_int followed_in_drains, own_risky_restarts;
	_Atomic int64_t most_connections, slowest_pause_ms;
	_Atomic uint64_t undrained_seed;
	struct comparison losses[LOSS_COUNT];
	struct comparison losses_with_gaps[LOSS_COUNT];
} *totals; /* for each kind */

static void raise_to(_Atomic int64_t *maximum, int64_t value)
{
	int64_t seen = *maximum;

	while (value > seen && !atomic_compare_exchange_weak(maximum, &seen, value))
		;
}

static void add_to_comparison(struct comparison *comparison, int64_t with, int64_t without)
{
	comparison->with += with;
	comparison->without += without;
	comparison->squared_excesses += (with - without) * (with - without);
	if (with > without)
		comparison->worse_seed = sim_seed();
}

static void add_to_totals(struct totals *own, const struct outcome *with, const struct outcome *without)
{
	own->restarts++;
	own->drained_pods += with->drained_pods;
	if (with->drained_pods == REPLICAS)
		own->drained_restarts++;
	else
		own->undrained_seed = sim_seed();
	own->followed_in_drains += with->followed_in_drains;
	own->own_risky_restarts += with->own_risky_restarts;
	raise_to(&own->most_connections, with->most_connections);
	raise_to(&own->slowest_pause_ms, with->pause_ms);
	for (enum loss loss = 0; loss < LOSS_COUNT; loss++) {
		add_to_comparison(&own->losses[loss], with->exposures[loss], without->exposures[loss]);
		if (world.traits.rolling_pause_ms >= GAP_MS)
			add_to_comparison(&own->losses_with_gaps[loss], with->exposures[loss], without->exposures[loss]);
	}
}

static void live(void)
{
	kind = chosen_kinds[sim_seed() % chosen_count];
	outcomes = sim_shared_memory(SIDE_COUNT * sizeof(*outcomes));
	/* The first deletion meets any moment of the coordinator's balancer. */
	restart_ms = SETTLED_MS + TICK_MS * sim_range(0, MAINTAINERS_PERIOD_MS / TICK_MS);
	draw_cluster();
	draw_condition();
	sim_branch(play_with_ticdc_drain);
	sim_branch(play_without_hook);
	if (outcomes[WITH_HOOK].has_ended && outcomes[WITHOUT_HOOK].has_ended)
		add_to_totals(&totals[kind - kinds], &outcomes[WITH_HOOK], &outcomes[WITHOUT_HOOK]);
}

/* ---- the judge ---- */

static void print_heading(void)
{
	(void)printf("%-29s %8s %13s %9s %22s %22s %11s\n", "", "", "fully drained", "", "followed maintainers",
		     "risky restarts", "most");
	(void)printf("%-29s %8s %13s %9s %22s %22s %11s\n", "kind", "restarts", "restarts", "pods", "(in drains) / no hook",
		     "(own moves) / no hook", "connections");
}

static void print_exposures(const struct comparison *comparison, int part)
{
	char text[80];

	(void)snprintf(text, sizeof(text), "%lld (%d) / %lld", (long long)comparison->with, part,
		       (long long)comparison->without);
	(void)printf(" %22s", text);
}

static void print_totals(const struct kind *each, const struct totals *own)
{
	(void)printf("%-29s %8d %11.1f %% %7.1f %%", each->name, own->restarts,
		     100.0 * own->drained_restarts / own->restarts, 100.0 * own->drained_pods / own->restarts / REPLICAS);
	print_exposures(&own->losses[FOLLOWED_MAINTAINERS], own->followed_in_drains);
	print_exposures(&own->losses[RISKY_RESTARTS], own->own_risky_restarts);
	if (each->has_tls)
		(void)printf(" %11lld", (long long)own->most_connections);
	if (own->slowest_pause_ms)
		(void)printf(", slowest whole pause: %.1f s", (double)own->slowest_pause_ms / SECOND);
	(void)printf("\n");
}

/* Returns the excess of ticdc-drain in standard deviations. If the hook changed nothing, each life's difference could as
 * well have the other sign. The sum of the squares is then the variance of the total. */
static double count_deviations(const struct comparison *comparison)
{
	return (double)(comparison->with - comparison->without) / sqrt((double)comparison->squared_excesses);
}

/* Prints each excess, also one that chance explains. */
static bool judge_exposures(const struct kind *each, const struct totals *own)
{
	bool has_passed = true;

	for (enum loss loss = 0; loss < LOSS_COUNT; loss++) {
		const struct comparison *comparison =
			each->has_known_excess ? &own->losses_with_gaps[loss] : &own->losses[loss];
		bool has_failed;

		if (each->has_known_excess && own->restarts)
			(void)printf("with gaps: %s: %s %lld times, and %lld with no hook\n", each->name, loss_names[loss],
				     (long long)comparison->with, (long long)comparison->without);
		if (comparison->with <= comparison->without)
			continue;
		has_failed = count_deviations(comparison) > DEVIATIONS;
		(void)printf("%s: %s: %s more often than with no hook, by %.1f standard deviations, as in seed %llu\n",
			     has_failed ? "FAILED" : "within chance", each->name, loss_names[loss],
			     count_deviations(comparison), (unsigned long long)comparison->worse_seed);
		has_passed &= !has_failed;
	}
	return has_passed;
}

static bool judge_drains(const struct kind *each, const struct totals *own)
{
	int undrained = own->restarts - own->drained_restarts;
	double allowed = own->restarts * (100 - DRAINED_PERCENT) / 100.0;

	if (own->restarts < FULL_RESTARTS)
		allowed += DEVIATIONS * sqrt(allowed);
	if (!each->must_drain || undrained <= allowed)
		return true;
	(void)printf("FAILED: %s: a pod stops with work in %d of %d restarts, as in seed %llu\n", each->name, undrained,
		     own->restarts, (unsigned long long)own->undrained_seed);
	return false;
}

static bool judge_kinds(void)
{
	bool has_passed = true;

	print_heading();
	for (size_t i = 0; i < KIND_COUNT; i++)
		if (totals[i].restarts)
			print_totals(&kinds[i], &totals[i]);
	for (size_t i = 0; i < KIND_COUNT; i++) {
		has_passed &= judge_exposures(&kinds[i], &totals[i]);
		has_passed &= judge_drains(&kinds[i], &totals[i]);
	}
	return has_passed;
}

/* ---- the program ---- */

static const char *variable(const char *name)
{
	const char *text = getenv(name);

	return text ? text : "";
}

static void choose_kinds(void)
{
	for (size_t i = 0; i < KIND_COUNT; i++)
		if (strstr(kinds[i].name, variable("KIND")))
			chosen_kinds[chosen_count++] = &kinds[i];
	if (chosen_count)
		return;
	(void)fprintf(stderr, "no kind's name contains \"%s\"\n", variable("KIND"));
	exit(2);
}

int main(int argc, char **argv)
{
	static const char *const no_counts[] = {NULL};
	static char target[200];
	uint64_t restarts = variable("RESTARTS")[0] ? strtoull(variable("RESTARTS"), NULL, 10) : USUAL_RESTARTS;
	struct simulation simulation = {.make_target = target, .live = live, .required_counts = no_counts};
	int status;

	choose_kinds();
	simulation.usual_lives = restarts * chosen_count;
	(void)snprintf(target, sizeof(target), "simulate-production KIND=\"%s\"%s%s", variable("KIND"),
		       variable("SIZE")[0] ? " SIZE=" : "", variable("SIZE"));
	totals = sim_shared_memory(KIND_COUNT * sizeof(*totals));
	status = sim_main(argc, argv, &simulation);
	return judge_kinds() ? status : 1;
}
