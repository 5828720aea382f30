/* simulate-reports [--first S] [--seeds N] [--all-failures] | --seed S
 *
 * One life for each seed: a cluster starts, and users stop and drain its pods while things go wrong.
 * In some lives a rollout runs at the same time. */
#include "../world.h"

static enum flaw draw_flaw(void)
{
	return sim_chance(120) ? (enum flaw)sim_range(FLAW_TICDC_PORT, FLAW_METRICS_PORT) : FLAW_NONE;
}

static void draw_merged_sidecars(struct traits *traits)
{
	bool is_first_rollout = sim_chance(150);

	world.owners[world.owner_count++] =
		(struct owner){.name = "ticdc", .replicas = (int)sim_range(sim_chance(200) ? 2 : 3, ORDINALS_MAX)};
	traits->arch = sim_chance(650) ? NATIVE : sim_chance(750) ? CLASSIC : UNDRAINABLE;
	if (traits->arch == UNDRAINABLE)
		(void)sim_chance(500); /* keeps each seed's life */
	traits->has_merged_sidecars = true;
	traits->has_idle_controller = is_first_rollout || sim_chance(200);
	traits->first_version = (struct version){FIRST_VERSION, FIRST_VERSION};
	for (int i = 0; i < world.owners[0].replicas; i++) {
		traits->first_pods[i].lacks_sidecar = is_first_rollout && sim_chance(500);
		traits->first_pods[i].flaw = draw_flaw();
	}
}

static void live(void)
{
	struct traits *traits = &world.traits;

	if (sim_chance(150)) {
		traits_draw_rollout();
		faults_draw((int)sim_range(0, 1));
	} else {
		draw_merged_sidecars(traits);
	}
	traits->slowest_move_ms = sim_range(200, SECONDS(sim_chance(400) ? 40 : 8));
	traits->linger_permille = (int)sim_range(0, 500);
	traits->latency_ms = sim_chance(200) ? 200 : 20;
	traits->grace_s = sim_chance(300) ? sim_range(20, 90) : 180;
	if (traits->slowest_move_ms > SECONDS(8) || traits->grace_s < 180)
		world.mishap_until_ms[MISHAP_MOVES] = NEVER; /* a drain may outlast the grace period */
	incidents_draw((int)sim_range(1, 4));
	if (sim_chance(80))
		incidents_draw_node_upgrade();
	world_live();
}

int main(int argc, char **argv)
{
	static const char *const required_counts[] = {
		"takeover: a helper, from the pod's own sidecar",
		"takeover: a helper, from another helper",
		"takeover: the pod's own sidecar, from a helper",
		"gate: opened at the deadline",
		"gate: opened for lack of access to TiCDC",
		"gate: opened because no other capture can take work",
		"gate: opened because all pods stop for good",
		"report: Drained, by the pod's own sidecar",
		"report: Drained, by a helper",
		"report: Undrained, by the pod's own sidecar",
		"report: Undrained, by a helper",
		"report: its numbers were checked",
		NULL,
	};
	const struct simulation simulation = {
		.make_target = "simulate-reports", .live = live, .usual_lives = 1000, .required_counts = required_counts};

	return sim_main(argc, argv, &simulation);
}
