/* simulate-stalls [--first S] [--seeds N] [--all-failures] | --seed S
 *
 * One life for each seed: sinks hang or lag, moves get stuck and DDLs run, while several pods are deleted or drained in
 * any order. The twins cannot draw this, because their faults must come before the stops. */
#include "../world.h"

#define FIRST_MS SECONDS(80)

static int draw_ordinal(void)
{
	return (int)sim_range(0, world.owners[0].replicas - 1);
}

static int64_t draw_time_ms(void)
{
	return FIRST_MS + sim_range(0, SECONDS(sim_chance(500) ? 10 : 100));
}

static void add(enum incident_kind kind, int ordinal, int64_t at_ms)
{
	int64_t span_ms = sim_range(SECONDS(20), SECONDS(250));

	incidents_add((struct incident){.kind = kind, .ordinal = ordinal, .at_ms = at_ms, .span_ms = span_ms});
}

static enum incident_kind draw_sickness(void)
{
	if (world.traits.arch != CLASSIC && sim_chance(200))
		return INCIDENT_BACKLOG;
	return sim_chance(800) ? INCIDENT_SINK_HUNG : INCIDENT_SINK_BLOCKED;
}

static void draw_sick_pod(void)
{
	int ordinal = draw_ordinal();
	int64_t at_ms = draw_time_ms();

	add(draw_sickness(), ordinal, at_ms);
	if (world.traits.arch != CLASSIC && sim_chance(500))
		add(INCIDENT_MOVE_CALLS, ordinal, at_ms + sim_range(0, SECONDS(10)));
	if (sim_chance(700))
		add(INCIDENT_DELETION, ordinal, draw_time_ms());
}

static void draw_traits(struct traits *traits)
{
	traits->arch = sim_chance(750) ? NATIVE : sim_chance(600) ? CLASSIC : UNDRAINABLE;
	traits->has_merged_sidecars = true;
	traits->first_version = (struct version){FIRST_VERSION, FIRST_VERSION};
	traits->slowest_move_ms = sim_range(200, SECONDS(5));
	traits->latency_ms = 20;
	traits->grace_s = sim_chance(200) ? sim_range(60, 200) : 600;
	traits->has_one_downstream = sim_chance(500);
	traits->feeds[SICK_FEED].has_redo = traits->arch == NATIVE && sim_chance(200);
	traits->sync_point_ms = traits->arch != CLASSIC && sim_chance(200) ? sim_range(30, 120) * SECOND : 0;
	traits->ddl_gap_ms = sim_range(0, 4) * SECOND;
}

static void live(void)
{
	static const enum incident_kind others[] = {INCIDENT_DELETION, INCIDENT_DELETION,      INCIDENT_DELETION,
						    INCIDENT_REQUEST,  INCIDENT_DAEMON_KILLED, INCIDENT_NEW_COORDINATOR};

	world.owners[world.owner_count++] = (struct owner){.name = "ticdc", .replicas = (int)sim_range(2, ORDINALS_MAX)};
	draw_traits(&world.traits);
	draw_sick_pod();
	if (sim_chance(250))
		draw_sick_pod();
	if (world.traits.arch != CLASSIC && sim_chance(150))
		add(INCIDENT_PAUSE, 0, draw_time_ms());
	if (world.traits.arch != CLASSIC && sim_chance(150))
		add(INCIDENT_QUICK_DDLS, 0, draw_time_ms());
	if (world.traits.arch == NATIVE && sim_chance(150))
		add(INCIDENT_NEW_TABLES, 0, draw_time_ms());
	for (int64_t count = sim_range(1, 3); count > 0; count--) {
		enum incident_kind kind = others[sim_range(0, sizeof(others) / sizeof(others[0]) - 1)];
		int ordinal = draw_ordinal();

		add(kind, ordinal, draw_time_ms());
	}
	world_live();
}

int main(int argc, char **argv)
{
	static const char *const required_counts[] = {
		"rows: a drain waited beside a stuck move",
		"rows: a pod with a stuck move waited behind another pod",
		"ticdc: the balancer moved a table that cannot close",
		NULL,
	};
	const struct simulation simulation = {
		.make_target = "simulate-stalls", .live = live, .usual_lives = 300, .required_counts = required_counts};

	return sim_main(argc, argv, &simulation);
}
