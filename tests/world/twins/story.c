/* A story is drawn whole before it is played, so a life and its twin get the same one. Its features are drawn
 * independently, and begin close enough together to overlap. */
#include "twins.h"

#define ELECTION_MS (CALM_MS - SECONDS(10))
#define BEGIN_MS (CALM_MS + SECONDS(20))
#define HANG_MS SECONDS(200) /* far beyond the bound of its exception */
#define SINK_HANG_MS SECONDS(400)

struct story story;

/* ---- the draw ---- */

static bool needs_native(enum feature feature)
{
	return feature == FEATURE_NATIVE || feature == FEATURE_REDO || feature == FEATURE_STUCK_MAINTAINER;
}

static bool excludes(enum feature a, enum feature b)
{
	if (a <= FEATURE_FIVE_PODS)
		return b <= FEATURE_FIVE_PODS;
	if (a == FEATURE_ORDERED)
		return b == FEATURE_PARALLEL;
	return a == FEATURE_CLASSIC && needs_native(b);
}

bool story_can_combine(enum feature a, enum feature b)
{
	return !excludes(a, b) && !excludes(b, a);
}

static void draw_features(bool *has)
{
	has[FEATURE_TWO_PODS + story.replicas - 2] = true;
	has[sim_chance(500) ? FEATURE_ORDERED : FEATURE_PARALLEL] = true;
	has[sim_chance(650) ? FEATURE_NATIVE : FEATURE_CLASSIC] = true;
	for (enum feature feature = FEATURE_BUDGET; feature < FEATURE_COUNT; feature++)
		has[feature] = sim_chance(400) && (has[FEATURE_NATIVE] || !needs_native(feature));
	/* A story in which no pod stops would compare nothing. */
	if (!has[FEATURE_REQUESTS] && !has[FEATURE_ROLLOUT] && !has[FEATURE_NODE_DRAINS])
		has[FEATURE_DELETION] = true;
}

static void draw_traits(struct traits *traits, const bool *has)
{
	traits->arch = has[FEATURE_NATIVE] ? NATIVE : CLASSIC;
	traits->slowest_move_ms = sim_range(200, SECONDS(sim_chance(200) ? 8 : 2));
	traits->latency_ms = 20;
	traits->grace_s = 600;
	traits->silent_start_ms = sim_range(SECOND, SECONDS(sim_chance(150) ? 30 : 4));
	traits->pod_start_delay_ms = has[FEATURE_SLOW_PODS] ? sim_range(SECONDS(20), SECONDS(120)) : 0;
	traits->hangs_stop_moves = true;
	traits->has_budget = has[FEATURE_BUDGET];
	traits->has_kafka = sim_chance(500);
	traits->exits_slowly = sim_chance(500);
	traits->feeds[sim_range(0, FEEDS - 1)].has_redo = has[FEATURE_REDO];
	traits->ddls = traits->stuck_maintainers = has[FEATURE_STUCK_MAINTAINER];
	if (has[FEATURE_STUCK_MAINTAINER]) {
		traits->hangs_stop_table_0 = sim_chance(500);
		traits->alter_ms = sim_chance(500) ? SECONDS(2) : 0;
	}
}

static int draw_ordinal(void)
{
	return (int)sim_range(0, story.replicas - 1);
}

static int64_t draw_time_ms(void)
{
	return BEGIN_MS + sim_range(0, SECONDS(sim_chance(300) ? 1 : 40));
}

static void draw_action(struct story_action *action)
{
	action->at_ms = draw_time_ms();
	action->ordinal = draw_ordinal();
	action->count = sim_chance(250) ? story.replicas : 1;
}

/* A fault strikes before any pod stops. Later it would hit different processes in a life and in its twin. */
static void draw_fault(struct incident *fault)
{
	static const enum incident_kind kinds[] = {
		INCIDENT_SIDECAR_KILLED, INCIDENT_CRASH_LOOP, INCIDENT_SIDECAR_HUNG,	  INCIDENT_API_SILENT,
		INCIDENT_API_RESTART,	 INCIDENT_STALE_PODS, INCIDENT_NEW_COORDINATOR,	  INCIDENT_TICDC_KILLED,
		INCIDENT_TICDC_HUNG,	 INCIDENT_NODE_LOST,  INCIDENT_COORDINATOR_STUCK, INCIDENT_DELETION_BESIDE_CRASH,
	};

	fault->kind = kinds[sim_range(0, sizeof(kinds) / sizeof(kinds[0]) - 1)];
	/* Only a classic coordinator stops replication when its loop is stuck. */
	if (fault->kind == INCIDENT_COORDINATOR_STUCK && story.has[FEATURE_NATIVE])
		fault->kind = INCIDENT_TICDC_HUNG;
	fault->ordinal = draw_ordinal();
	fault->at_ms = BEGIN_MS - sim_range(SECOND, SECONDS(10));
	fault->span_ms = sim_range(SECONDS(20), SECONDS(120));
	if (fault->kind == INCIDENT_TICDC_HUNG || fault->kind == INCIDENT_COORDINATOR_STUCK)
		fault->span_ms = HANG_MS;
}

static void draw_sick_sink(struct incident *sink)
{
	sink->ordinal = draw_ordinal();
	sink->at_ms = BEGIN_MS - sim_range(SECOND, SECONDS(20));
	if (sim_chance(400)) {
		sink->kind = INCIDENT_SINK_BLOCKED;
		sink->span_ms = sim_range(SECONDS(60), SECONDS(180));
	} else {
		sink->kind = story.has[FEATURE_NATIVE] && sim_chance(400) ? INCIDENT_QUEUE_BLOCKED : INCIDENT_SINK_HUNG;
		sink->span_ms = SINK_HANG_MS;
	}
}

void story_draw(void)
{
	story.replicas = (int)sim_range(2, ORDINALS_MAX);
	story.coordinator = draw_ordinal();
	draw_features(story.has);
	draw_traits(&story.traits, story.has);

	draw_action(&story.requests);
	story.restart_after_s = sim_chance(400) ? 0 : (int)sim_range(1, 90);
	draw_action(&story.node_drains);
	story.rollout_ms = draw_time_ms();
	story.is_first_rollout = story.has[FEATURE_ROLLOUT] && sim_chance(300);

	story.deletion.kind = sim_chance(150) ? INCIDENT_DELETION_OF_ALL : INCIDENT_DELETION;
	story.deletion.ordinal = draw_ordinal();
	story.deletion.at_ms = draw_time_ms();

	draw_sick_sink(&story.sick_sink);
	draw_fault(&story.fault);
}

/* ---- the world ---- */

/* The first pods join in another order in each run. This gives all runs the same coordinator, and the same next ones. */
static void appoint_coordinator(void *userdata)
{
	(void)userdata;
	cluster_change_coordinator();
	FOR_EACH_REPLICA (pod)
		world.ticdc.captures[pod->capture].place =
			(pod->ordinal + story.replicas - story.coordinator) % story.replicas;
}

static void add_fault(struct incident fault)
{
	bool has_hung_sink = fault.kind == INCIDENT_SINK_HUNG || fault.kind == INCIDENT_QUEUE_BLOCKED;

	incidents_add(fault);
	/* The user's fix for a hang in one process is to delete its pod. */
	if (fault.kind == INCIDENT_TICDC_HUNG || has_hung_sink)
		incidents_add((struct incident){.kind = INCIDENT_DELETION, .ordinal = fault.ordinal, .at_ms = BEGIN_MS});
}

void story_set_up(bool has_ticdc_drain)
{
	world.traits = story.traits;
	world.owners[world.owner_count++] =
		(struct owner){.name = "ticdc", .replicas = story.replicas, .is_ordered = story.has[FEATURE_ORDERED]};
	if (has_ticdc_drain && !story.is_first_rollout)
		world.traits.first_version = (struct version){FIRST_VERSION, FIRST_VERSION};
	if (has_ticdc_drain)
		release_install(story.is_first_rollout ? MODE_NEW_PODS : MODE_ALL_PODS, SETUP_MS);
	else
		world.traits.has_merged_sidecars = true; /* of the version NO_SIDECAR */
	sim_after(ELECTION_MS, appoint_coordinator, NULL);
	if (story.has[FEATURE_DELETION])
		incidents_add(story.deletion);
	if (story.has[FEATURE_SICK_SINK])
		add_fault(story.sick_sink);
	if (story.has[FEATURE_FAULT])
		add_fault(story.fault);
	users_set_up(has_ticdc_drain);
}
