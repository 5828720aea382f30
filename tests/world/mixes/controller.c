/* simulate-controller [--first S] [--seeds N] [--all-failures] | --seed S
 *
 * One life for each seed: TiCDC pods run, a release is installed, and faults strike its rollout. In
 * some lives users and mishaps also hit single pods. */
#include "../world.h"

#include <string.h>

static void live(void)
{
	traits_draw_rollout();
	world.traits.ends_quietly = sim_chance(100);
	faults_draw((int)sim_range(0, 5));
	if (sim_chance(150))
		incidents_draw(1);
	world_live();
}

int main(int argc, char **argv)
{
	static const char *const sights[] = {
		"judge: an empty pod was evicted",	 "judge: a sidecar got a new image", "judge: the rollout stalled",
		"judge: lost protection was reported",	 "judge: the refusal mark was set",  "judge: a first look ended",
		"judge: ten quiet minutes were counted",
	};
	const char *required[FAULT_COUNT + sizeof(sights) / sizeof(sights[0]) + 1] = {0};

	memcpy(required, fault_names, sizeof(fault_names));
	memcpy(required + FAULT_COUNT, sights, sizeof(sights));
	return sim_main(argc, argv,
			&(struct simulation){.make_target = "simulate-controller",
					     .live = live,
					     .usual_lives = 1000,
					     .required_counts = required});
}
