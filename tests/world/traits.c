/* What a seed decides for a life with a rollout. */
#include "world.h"

static void draw_traits(struct traits *traits)
{
	traits->arch = sim_chance(250) ? CLASSIC : NATIVE;
	traits->slowest_move_ms = sim_range(200, sim_chance(200) ? SECONDS(8) : SECONDS(2));
	traits->linger_permille = (int)sim_range(0, 500);
	traits->latency_ms = sim_range(5, 50);
	traits->grace_s = 600;
	traits->has_foreign_capture = sim_chance(100);
	traits->has_budget = sim_chance(400);
	traits->has_exact_quota = sim_chance(100);
	traits->has_scoped_quota = sim_chance(500);
	traits->has_own_hooks = sim_chance(400);
	traits->has_job = sim_chance(100);
	traits->has_stuck_changefeed = sim_chance(100);
	traits->refuses_image_updates = sim_chance(100);
	traits->cuts_grace_periods = sim_chance(100);
	traits->has_staged_ticdc = sim_chance(100);
	traits->opening_ms = traits_draw_opening_ms();
	traits->min_ready_s = sim_chance(150) ? 45 : 0;
}

static void draw_owners(void)
{
	static const char *const names[OWNERS_MAX] = {"ticdc", "ticdc-zone-b"};
	enum owner_kind kind = (enum owner_kind)sim_range(0, OWNER_KIND_COUNT - 1);

	world.owner_count = sim_chance(150) ? 2 : 1;
	for (int i = 0; i < world.owner_count; i++) {
		struct owner *owner = &world.owners[i];

		owner->kind = kind;
		owner->name = names[i];
		owner->is_ordered = kind == OWNER_STATEFULSET && sim_chance(500);
		owner->replicas = i > 0 ? 1 : (int)sim_range(world.traits.has_foreign_capture ? 1 : 2, 3);
	}
	if (world.owner_count == 2) {
		world.traits.only_first_owner = sim_chance(400);
		world.owners[1].opts_out = !world.traits.only_first_owner && sim_chance(600);
	}
}

/* What the pods have before the release of this life. */
static struct version draw_first_version(void)
{
	static const struct version versions[] = {
		{NO_SIDECAR, 0},
		{NO_SIDECAR, 0},
		{NO_SIDECAR, 0},
		{FIRST_VERSION + 1, FIRST_VERSION + 1},
		{FIRST_VERSION + 1, FIRST_VERSION},
		{FIRST_VERSION, FIRST_VERSION + 1},
	};

	return versions[sim_range(0, sizeof(versions) / sizeof(versions[0]) - 1)];
}

void traits_draw_rollout(void)
{
	static const enum mode modes[] = {MODE_LOOK,	 MODE_LOOK,	MODE_ALL_PODS, MODE_ALL_PODS, MODE_ALL_PODS,
					  MODE_ALL_PODS, MODE_ALL_PODS, MODE_ALL_PODS, MODE_NEW_PODS, MODE_REMOVE};
	enum mode mode = modes[sim_range(0, sizeof(modes) / sizeof(modes[0]) - 1)];

	draw_traits(&world.traits);
	draw_owners();
	world.traits.first_version = draw_first_version();
	release_install(mode, SETUP_MS);
	if (mode == MODE_LOOK && sim_chance(700))
		release_switch_to_all_pods(SETUP_MS + sim_range(SECONDS(5), SECONDS(40)));
}

int64_t traits_phase_ms(int timer, int64_t period_ms)
{
	struct rng rng = {.state = sim_seed()};

	rng.state = rng_next(&rng) + (uint64_t)timer;
	return TICK_MS * rng_range(&rng, 0, period_ms / TICK_MS - 1);
}

int64_t traits_draw_opening_ms(void)
{
	struct rng rng = {.state = ~sim_seed()};

	return rng_chance(&rng, 200) ? rng_range(&rng, 500, SECONDS(14)) : 0;
}

#define TRACE_TRAIT(name) (world.traits.name ? sim_trace("world", "%s", #name) : (void)0)

void traits_trace(void)
{
	static const char *const kinds[] = {"StatefulSet", "Deployment", "TiCDCGroup"};
	static const char *const families[] = {"native", "classic", "undrainable"};

	for (const struct owner *owner = world.owners; owner < world.owners + world.owner_count; owner++)
		sim_trace("world", "%s %s%s%s, minReadySeconds %d", kinds[owner->kind], owner->name,
			  owner->is_ordered ? ", ordered" : "", owner->opts_out ? ", opts out" : "",
			  world.traits.min_ready_s);
	sim_trace("world", "family %s, moves take up to %lld ms, the grace period is %lld s", families[world.traits.arch],
		  (long long)world.traits.slowest_move_ms, (long long)world.traits.grace_s);
	if (world.traits.scan_ms)
		sim_trace("world", "later moves take about %lld ms", (long long)world.traits.scan_ms);
	TRACE_TRAIT(has_merged_sidecars);
	TRACE_TRAIT(has_foreign_capture);
	TRACE_TRAIT(has_batches_off);
	TRACE_TRAIT(has_small_batches);
	TRACE_TRAIT(racy_pods);
	TRACE_TRAIT(has_batch_for_each_feed);
	TRACE_TRAIT(later_pods);
	TRACE_TRAIT(has_passwords);
	TRACE_TRAIT(creates_tables_at_moves);
	TRACE_TRAIT(ddls);
	TRACE_TRAIT(stuck_maintainers);
	TRACE_TRAIT(hangs_stop_table_0);
	TRACE_TRAIT(alter_ms);
	TRACE_TRAIT(has_creeping_checkpoints);
	TRACE_TRAIT(has_tls);
	TRACE_TRAIT(opening_ms);
	TRACE_TRAIT(flush_ms);
	TRACE_TRAIT(sink_lag_ms);
	TRACE_TRAIT(has_kafka);
	TRACE_TRAIT(has_one_downstream);
	TRACE_TRAIT(exits_slowly);
	TRACE_TRAIT(has_long_lag);
	TRACE_TRAIT(hides_checkpoints);
	TRACE_TRAIT(lacks_resolved_metric);
	TRACE_TRAIT(frozen_resolved_ms);
	TRACE_TRAIT(holds_on_timeout);
	TRACE_TRAIT(has_drain_limit);
	TRACE_TRAIT(has_pause_off);
	TRACE_TRAIT(forbids_deletions);
	TRACE_TRAIT(has_budget);
	TRACE_TRAIT(has_exact_quota);
	TRACE_TRAIT(has_scoped_quota);
	TRACE_TRAIT(has_own_hooks);
	TRACE_TRAIT(prunes_pauses);
	TRACE_TRAIT(has_job);
	TRACE_TRAIT(has_stuck_changefeed);
	TRACE_TRAIT(refuses_image_updates);
	TRACE_TRAIT(cuts_grace_periods);
	TRACE_TRAIT(has_staged_ticdc);
	TRACE_TRAIT(only_first_owner);
}

int traits_max_batch_size(void)
{
	if (world.traits.has_batches_off)
		return 0;
	return world.traits.has_small_batches ? 50 : 100;
}
