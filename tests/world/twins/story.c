/* A story is drawn whole before it is played, so a life and its twin get the same one. Its features are drawn
 * independently, and begin close enough together to overlap. */
#include "twins.h"

#define ELECTION_MS (CALM_MS - SECONDS(10))
#define BEGIN_MS (CALM_MS + SECONDS(20))
#define HANG_MS SECONDS(200) /* far longer than a hook waits for a hung TiCDC */
#define SINK_HANG_MS SECONDS(400)
#define FIRST_STOP_MS SECONDS(5) /* a node drain or a rolling update needs longer to reach its second pod */

#define DRAW_FROM(array) ((array)[sim_range(0, sizeof(array) / sizeof((array)[0]) - 1)])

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
	/* The twins have no requests or rollouts for pods that cannot be drained. Scripts play those. */
	if (a == FEATURE_UNDRAINABLE)
		return !IS_LARGE || needs_native(b) || b == FEATURE_CLASSIC || b == FEATURE_REQUESTS || b == FEATURE_ROLLOUT;
	return a == FEATURE_CLASSIC && needs_native(b);
}

bool story_can_combine(enum feature a, enum feature b)
{
	return !excludes(a, b) && !excludes(b, a);
}

static enum feature draw_family(void)
{
	if (IS_LARGE && sim_chance(150))
		return FEATURE_UNDRAINABLE;
	return sim_chance(650) ? FEATURE_NATIVE : FEATURE_CLASSIC;
}

static void draw_features(bool *has)
{
	enum feature family = draw_family();

	has[FEATURE_TWO_PODS + story.replicas - 2] = true;
	has[sim_chance(500) ? FEATURE_ORDERED : FEATURE_PARALLEL] = true;
	has[family] = true;
	for (enum feature feature = FEATURE_BUDGET; feature < FEATURE_COUNT; feature++)
		has[feature] = sim_chance(400) && story_can_combine(family, feature);
	/* A story in which no pod stops would compare nothing. */
	if (!has[FEATURE_REQUESTS] && !has[FEATURE_ROLLOUT] && !has[FEATURE_ROLLING_UPDATE] && !has[FEATURE_NODE_DRAINS])
		has[FEATURE_DELETION] = true;
}

static void draw_traits(struct traits *traits, const bool *has)
{
	traits->arch = has[FEATURE_NATIVE] ? NATIVE : has[FEATURE_CLASSIC] ? CLASSIC : UNDRAINABLE;
	traits->slowest_move_ms = sim_range(200, SECONDS(sim_chance(200) ? 8 : 2));
	traits->latency_ms = 20;
	traits->grace_s = 600;
	traits->silent_start_ms = sim_range(SECOND, SECONDS(sim_chance(150) ? 30 : 4));
	traits->pod_start_delay_ms = has[FEATURE_SLOW_PODS] ? sim_range(SECONDS(20), SECONDS(120)) : 0;
	/* The world would draw these long delays anew in each run, and so let luck decide the comparison. */
	traits->has_no_slow_joins = true;
	traits->join_delay_ms = sim_chance(100) ? sim_range(SECOND, SECONDS(60)) : 0;
	traits->lost_pod_ms = sim_range(SECONDS(5), SECONDS(60));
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

/* These draws decide nothing. They keep each seed's life. */
static void skip_draws(const struct traits *traits)
{
	if (traits->arch != UNDRAINABLE)
		(void)sim_chance(200);
	(void)sim_chance(300);
}

static int draw_ordinal(void)
{
	return (int)sim_range(0, story.replicas - 1);
}

static int64_t draw_time_ms(void)
{
	return story.stops_ms + sim_range(0, SECONDS(sim_chance(300) ? 1 : 40));
}

static void draw_action(struct story_action *action)
{
	action->at_ms = draw_time_ms();
	action->ordinal = draw_ordinal();
	action->count = sim_chance(250) ? story.replicas : 1;
}

static int64_t draw_span_ms(enum incident_kind kind)
{
	bool is_hang = kind == INCIDENT_TICDC_HUNG || kind == INCIDENT_COORDINATOR_STUCK;

	return is_hang ? HANG_MS : sim_range(SECONDS(20), SECONDS(120));
}

static void draw_early_fault(struct incident *fault)
{
	static const enum incident_kind kinds[] = {
		INCIDENT_SIDECAR_KILLED, INCIDENT_CRASH_LOOP, INCIDENT_SIDECAR_HUNG,	  INCIDENT_API_SILENT,
		INCIDENT_API_RESTART,	 INCIDENT_STALE_PODS, INCIDENT_NEW_COORDINATOR,	  INCIDENT_TICDC_KILLED,
		INCIDENT_TICDC_HUNG,	 INCIDENT_NODE_LOST,  INCIDENT_COORDINATOR_STUCK, INCIDENT_DELETION_BESIDE_CRASH,
	};

	fault->kind = DRAW_FROM(kinds);
	/* Only a classic coordinator stops replication when its loop is stuck. */
	if (fault->kind == INCIDENT_COORDINATOR_STUCK && !story.has[FEATURE_CLASSIC])
		fault->kind = INCIDENT_TICDC_HUNG;
	fault->ordinal = draw_ordinal();
	fault->at_ms = BEGIN_MS - sim_range(SECOND, SECONDS(10));
	fault->span_ms = draw_span_ms(fault->kind);
}

/* Lets one of the story's stops begin before all others, and returns the ordinal of its pod. A rollout and requests for
 * all pods do not qualify, because ticdc-drain chooses their first pod. */
static int bring_stop_forward(void)
{
	if (story.has[FEATURE_REQUESTS] && story.requests.count == 1 && sim_chance(700)) {
		story.requests.at_ms = BEGIN_MS;
		return story.requests.ordinal;
	}
	if (story.has[FEATURE_ROLLING_UPDATE] && sim_chance(700)) {
		story.rolling_update_ms = BEGIN_MS;
		return story.replicas - 1;
	}
	if (story.has[FEATURE_NODE_DRAINS]) {
		story.node_drains.at_ms = BEGIN_MS;
		return story.node_drains.ordinal;
	}
	story.has[FEATURE_DELETION] = true;
	story.deletion.kind = INCIDENT_DELETION;
	story.deletion.at_ms = BEGIN_MS;
	return story.deletion.ordinal;
}

static bool does_early_fault_stop_pod(void)
{
	enum incident_kind kind = story.early_fault.kind;

	return story.has[FEATURE_EARLY_FAULT] &&
	       (kind == INCIDENT_COORDINATOR_STUCK || kind == INCIDENT_DELETION_BESIDE_CRASH);
}

/* This fault must hit the same TiCDC processes in a life and in its twin. So it strikes during the story's first stop, and
 * spares the TiCDC of that pod, which has already exited in the twin. After an earlier stop, it spares each TiCDC. */
static void draw_fault_in_drain(struct incident *fault)
{
	static const enum incident_kind of_stopping_pod[] = {
		INCIDENT_SIDECAR_KILLED, INCIDENT_CRASH_LOOP, INCIDENT_SIDECAR_HUNG,
		INCIDENT_API_SILENT,	 INCIDENT_STALE_PODS,
	};
	static const enum incident_kind of_other_pod[] = {
		INCIDENT_TICDC_KILLED,	  INCIDENT_TICDC_HUNG,	INCIDENT_NODE_LOST,
		INCIDENT_NEW_COORDINATOR, INCIDENT_API_RESTART,
	};

	fault->ordinal = bring_stop_forward();
	story.loses_other_nodes = !does_early_fault_stop_pod() && sim_chance(200);
	if (story.loses_other_nodes) {
		fault->kind = INCIDENT_NODE_LOST;
	} else if (does_early_fault_stop_pod() || sim_chance(400)) {
		fault->kind = DRAW_FROM(of_stopping_pod);
	} else {
		fault->kind = DRAW_FROM(of_other_pod);
		fault->ordinal = (fault->ordinal + (int)sim_range(1, story.replicas - 1)) % story.replicas;
	}
	fault->at_ms = story.stops_ms - TICK_MS;
	fault->span_ms = draw_span_ms(fault->kind);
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

/* Deals `count` pieces out evenly, beginning with a random pod. They are `stride` apart. */
static void deal(int first, int count, int stride)
{
	int ordinal = draw_ordinal();

	for (int i = 0; i < count; i++)
		story.holders[first + i * stride] = (ordinal + i) % story.replicas;
}

/* Deals the work out so that TiCDC's balancers leave it alone. Each half of a changefeed with a redo log is even, too. */
static void draw_holders(void)
{
	deal(0, FEEDS, 1 + TABLES);
	for (int feed = 0; feed < FEEDS; feed++)
		deal(feed * (1 + TABLES) + 1, TABLES, 1);
}

static void prolong(struct incident *fault)
{
	/* Without the API server, the controller does not work. */
	if (fault->kind != INCIDENT_API_RESTART)
		fault->span_ms = LASTING_MS;
}

static void let_faults_last(void)
{
	story.is_lasting = true;
	story.is_unattended = sim_chance(500);
	story.has_plain_request = story.has[FEATURE_REQUESTS] && sim_chance(500);
	story.traits.lost_pod_ms = LASTING_MS;
	prolong(&story.sick_sink);
	prolong(&story.early_fault);
	prolong(&story.fault_in_drain);
}

void story_draw(void)
{
	story.replicas = (int)sim_range(2, ORDINALS_MAX);
	story.coordinator = draw_ordinal();
	draw_features(story.has);
	draw_traits(&story.traits, story.has);
	if (IS_LARGE)
		skip_draws(&story.traits);

	story.stops_ms = BEGIN_MS + (story.has[FEATURE_FAULT_IN_DRAIN] ? sim_range(SECOND, FIRST_STOP_MS) : 0);
	draw_action(&story.requests);
	story.restart_after_s = sim_chance(400) ? 0 : (int)sim_range(1, 90);
	draw_action(&story.node_drains);
	story.rolling_update_ms = draw_time_ms();
	story.rollout_ms = draw_time_ms();
	story.is_first_rollout = story.has[FEATURE_ROLLOUT] && sim_chance(300);

	story.deletion.kind = sim_chance(150) ? INCIDENT_DELETION_OF_ALL : INCIDENT_DELETION;
	story.deletion.ordinal = draw_ordinal();
	story.deletion.at_ms = draw_time_ms();

	draw_sick_sink(&story.sick_sink);
	draw_early_fault(&story.early_fault);
	if (story.has[FEATURE_FAULT_IN_DRAIN])
		draw_fault_in_drain(&story.fault_in_drain);
	draw_holders();
	story.has_stuck_moves = story.has[FEATURE_SICK_SINK] && !story.has[FEATURE_CLASSIC] && sim_chance(400);
	if (sim_chance(200))
		let_faults_last();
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

/* Gives each pod the same work in all runs, so that a fault hits the same changefeeds. */
static void place_work(void *userdata)
{
	(void)userdata;
	for (int i = 0; i < PIECES; i++) {
		struct piece *piece = &world.ticdc.pieces[i];

		piece->to = NOBODY;
		FOR_EACH_REPLICA (pod)
			if (piece->at != NOBODY && pod->ordinal == story.holders[i])
				piece->at = pod->capture;
	}
}

static void lose_other_nodes(struct incident fault)
{
	int spared = fault.ordinal;

	for (fault.ordinal = 0; fault.ordinal < story.replicas; fault.ordinal++)
		if (fault.ordinal != spared)
			incidents_add(fault);
}

static void add_fault(struct incident fault)
{
	bool has_hung_sink = fault.kind == INCIDENT_SINK_HUNG || fault.kind == INCIDENT_QUEUE_BLOCKED;

	incidents_add(fault);
	/* The user's fix for a hang in one process is to delete its pod. */
	if ((fault.kind == INCIDENT_TICDC_HUNG || has_hung_sink) && !story.is_unattended)
		incidents_add(
			(struct incident){.kind = INCIDENT_DELETION, .ordinal = fault.ordinal, .at_ms = story.stops_ms});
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
	sim_after(ELECTION_MS, place_work, NULL);
	sim_after(ELECTION_MS, appoint_coordinator, NULL);
	if (story.has[FEATURE_DELETION])
		incidents_add(story.deletion);
	if (story.has[FEATURE_SICK_SINK])
		add_fault(story.sick_sink);
	if (story.has_stuck_moves)
		incidents_add((struct incident){.kind = INCIDENT_MOVE_CALLS,
						.ordinal = story.sick_sink.ordinal,
						.at_ms = story.sick_sink.at_ms + TICK_MS});
	if (story.has[FEATURE_EARLY_FAULT])
		add_fault(story.early_fault);
	if (story.loses_other_nodes)
		lose_other_nodes(story.fault_in_drain);
	else if (story.has[FEATURE_FAULT_IN_DRAIN])
		add_fault(story.fault_in_drain);
	users_set_up(has_ticdc_drain);
}
