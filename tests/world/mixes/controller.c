/* simulate-controller [--first S] [--seeds N] [--all-failures] | --seed S
 *
 * One life for each seed: TiCDC pods run, a release is installed, and faults strike its rollout. In
 * some lives users and mishaps also hit single pods. */
#include "../judges/judges.h"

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
	const char *required[FAULT_COUNT + SIGHT_COUNT + 1] = {0};

	memcpy(required, fault_names, sizeof(fault_names));
	memcpy(required + FAULT_COUNT, sight_names, sizeof(sight_names));
	return sim_main(argc, argv,
			&(struct simulation){.make_target = "simulate-controller",
					     .live = live,
					     .usual_lives = 1000,
					     .required_counts = required});
}
