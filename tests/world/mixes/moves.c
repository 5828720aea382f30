/* simulate-moves [--first S] [--seeds N] [--all-failures] | --seed S
 *
 * One life for each seed: pods with hundreds of tables are drained. The changefeeds have split tables or a redo log,
 * or TiCDC's drain forgets them, and a scan can take more than a minute. Some pods run v8.5.7.
 * Nothing else goes wrong, except that in every tenth life a sink hangs amid the batches. */
#include "../judges/pauses.h"
#include "../judges/truth.h"
#include "../world.h"

#define FIRST_MS SECONDS(40)
#define REQUEST_SPAN_MS SECONDS(100000) /* as a timeout, it puts no drain at risk */

static void draw_changefeed(struct feed *feed, enum arch arch)
{
	feed->has_redo = arch == NATIVE && sim_chance(300);
	feed->split_tables = !feed->has_redo && sim_chance(300) ? (int)sim_range(1, TABLES / PARTS) : 0;
	feed->is_forgotten = arch == NATIVE && sim_chance(200);
}

static void draw_batch_size(struct traits *traits)
{
	int64_t permille = sim_range(1, 1000);

	traits->has_batches_off = permille <= 300;
	traits->has_small_batches = permille > 850;
}

/* Only quick moves get batches without a need, and only if TiCDC alone would take long. So one of two pods has the
 * tables. With small batches, a redo log gets those in place of its wave. */
static void make_long_and_quick(struct traits *traits, bool has_small_batches)
{
	world.owners[0].replicas = 2;
	traits->scan_ms = 1800;
	traits->has_batch_for_each_feed = true;
	traits->has_batches_off = false;
	traits->has_small_batches = has_small_batches;
}

/* ---- a hang amid the batches ---- */

#define HUNG_BATCH "moves: a sink hung amid a batch"
#define OWN_PACE 10 /* of TiCDC's drain, in each changefeed */
#define PAUSE_MS SECONDS(10)

static void demand_pauses(void *)
{
	for (int feed = 0; feed < FEEDS; feed++)
		if (has_stuck_move(feed))
			sim_fail("moves: those of %s cannot close, and have had no pause", changefeed_names[feed]);
	if (pause_history.pauses)
		sim_count(HUNG_BATCH);
}

static void hang_amid_batch(void *userdata)
{
	const struct pod *pod = userdata;

	if (pod->is_gone)
		return;
	if (!is_draining(pod) || count_unfinished_moves(SICK_FEED, NEVER) <= OWN_PACE) {
		sim_after(SLOW_TICK_MS, hang_amid_batch, userdata);
		return;
	}
	incidents_add((struct incident){.kind = INCIDENT_SINK_HUNG, .at_ms = sim_now_ms(), .span_ms = SECONDS(60)});
	sim_after(PAUSE_MS, demand_pauses, NULL);
}

static void live_with_hang(void)
{
	world.owners[world.owner_count++] = (struct owner){.name = "ticdc"};
	world.traits.arch = NATIVE;
	world.traits.has_merged_sidecars = true;
	world.traits.has_one_downstream = true;
	world.traits.first_version = (struct version){FIRST_VERSION, FIRST_VERSION};
	world.traits.slowest_move_ms = SECOND;
	world.traits.latency_ms = 20;
	world.traits.grace_s = 600;
	make_long_and_quick(&world.traits, false);
	incidents_add((struct incident){.kind = INCIDENT_DELETION, .at_ms = FIRST_MS});
	sim_after(FIRST_MS, hang_amid_batch, &world.pods[0]);
	world_live();
}

/* ---- the lives ---- */

static void live_without_fault(void)
{
	struct traits *traits = &world.traits;
	enum incident_kind first = sim_chance(500) ? INCIDENT_DELETION : INCIDENT_REQUEST;
	bool is_quick, has_small_batches;

	world.owners[world.owner_count++] = (struct owner){.name = "ticdc", .replicas = (int)sim_range(3, 4)};
	traits->arch = sim_chance(600) ? NATIVE : CLASSIC;
	traits->has_merged_sidecars = true;
	traits->first_version = (struct version){FIRST_VERSION, FIRST_VERSION};
	traits->slowest_move_ms = SECOND;
	traits->scan_ms = sim_chance(150) ? SECONDS(75) : sim_range(SECOND, SECONDS(8));
	traits->latency_ms = 20;
	traits->grace_s = sim_chance(500) ? sim_range(60, 200) : 600;
	draw_batch_size(traits);
	is_quick = sim_chance(300);
	for (int i = 0; i < FEEDS; i++)
		draw_changefeed(&traits->feeds[i], traits->arch);
	has_small_batches = !sim_chance(200) && sim_chance(500);
	if (traits->arch == NATIVE && sim_chance(300))
		traits->racy_pods = (int)sim_range(1, world.owners[0].replicas);
	if (is_quick && traits->arch == NATIVE && !traits->racy_pods)
		make_long_and_quick(traits, has_small_batches);
	world.mishap_until_ms[MISHAP_MOVES] = NEVER; /* a drain may outlast the grace period */
	incidents_add((struct incident){.kind = first, .at_ms = FIRST_MS, .span_ms = REQUEST_SPAN_MS});
	if (traits->arch == CLASSIC)
		incidents_add((struct incident){
			.kind = INCIDENT_DELETION, .ordinal = 1, .at_ms = FIRST_MS + sim_range(0, SECONDS(20))});
	world_live();
}

static void live(void)
{
	if (sim_seed() % 10 == 0)
		live_with_hang();
	else
		live_without_fault();
}

int main(int argc, char **argv)
{
	static const char *const required_counts[] = {
		"moves: a table was moved in a batch",
		"moves: a batch began with its drain",
		"moves: a redo dispatcher was moved in a batch",
		"moves: a table was moved in a wave",
		"moves: a forgotten table was moved",
		"moves: a classic table was moved singly",
		HUNG_BATCH,
		NULL,
	};
	const struct simulation simulation = {
		.make_target = "simulate-moves", .live = live, .usual_lives = 100, .required_counts = required_counts};

	return sim_main(argc, argv, &simulation);
}
