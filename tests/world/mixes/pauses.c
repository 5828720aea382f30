/* simulate-pauses [--first S] [--seeds N] [--all-failures] | --seed S
 *
 * Pods stop beside a lagging changefeed. Every third seed takes the next scenario as it is.
 * The other seeds take turns through each fault at each step of the pause, in a drawn scenario. */
#include "../judges/pauses.h"
#include "../changefeeds.h"
#include "../judges/truth.h"

#define LENGTH(array) (sizeof(array) / sizeof((array)[0]))
#define STOP_MS SECONDS(120)
#define LONG_MS SECONDS(600)
#define SLOW_START "NotReady" /* the Warning for a TiCDC that needs over 10 s to start, as some of these do */

static void add(enum incident_kind kind, int ordinal, int64_t at_ms, int64_t span_ms)
{
	incidents_add((struct incident){.kind = kind, .ordinal = ordinal, .at_ms = at_ms, .span_ms = span_ms});
}

static int draw_ordinal(void)
{
	return (int)sim_range(0, world.owners[0].replicas - 1);
}

/* ---- scenarios ---- */

static void delete_one(void)
{
	add(INCIDENT_DELETION, draw_ordinal(), STOP_MS, 0);
}

static void delete_coordinator(void)
{
	add(INCIDENT_DELETION, THE_COORDINATOR, STOP_MS, 0);
}

static void delete_two(void)
{
	add(INCIDENT_DELETION, THE_NEXT_POD, STOP_MS + sim_range(0, SECONDS(2)), 0);
	add(INCIDENT_DELETION, sim_chance(700) ? THE_COORDINATOR : THE_THIRD_POD, STOP_MS + sim_range(0, SECONDS(2)), 0);
}

static void delete_all(void)
{
	add(sim_chance(700) ? INCIDENT_DELETION_OF_ALL : INCIDENT_SUSPENSION, 0, STOP_MS, 0);
}

static void roll_with_gap(int64_t gap_ms)
{
	world.traits.rolling_pause_ms = gap_ms;
	world.busy_until_ms = later(world.busy_until_ms, STOP_MS + world.owners[0].replicas * (gap_ms + SECONDS(60)));
	add(INCIDENT_ROLLING_RESTART, 0, STOP_MS, 0);
}

static void roll_at_once(void)
{
	roll_with_gap(sim_range(0, SECONDS(8)));
}

static void roll(void)
{
	roll_with_gap(SECONDS(20));
}

static void roll_slowly(void)
{
	roll_with_gap(SECONDS(150));
}

static void roll_two_pods(void)
{
	world.owners[0].replicas = 2;
	roll();
}

static void remove_replica(void *userdata)
{
	(void)userdata;
	world.owners[0].replicas--;
	publish_owner(&world.owners[0]);
	note_mishap(MISHAP_POD, 0);
}

static void scale_in(void)
{
	sim_after(STOP_MS, remove_replica, NULL);
}

static void leave_manager(void *userdata)
{
	const struct pod *pod = userdata;

	changefeeds[SICK_FEED].has_stray_manager[pod->capture] = true;
}

static void scale_in_and_leave_manager(void)
{
	scale_in();
	sim_after(STOP_MS + SECONDS(60), leave_manager, &world.pods[0]);
}

static void replace_late(void)
{
	world.traits.pod_start_delay_ms = SECONDS(300);
	delete_one();
}

static void replace_sandbox(void)
{
	add(INCIDENT_NEW_SANDBOX, 0, STOP_MS, 0);
	if (sim_chance(500))
		add(INCIDENT_DELETION, 0, STOP_MS + sim_range(SECONDS(20), SECONDS(120)), 0);
}

static void delete_with_short_grace(void)
{
	world.traits.grace_s = sim_range(10, 60);
	delete_two();
}

static void request_drain(void)
{
	add(INCIDENT_PLAIN_REQUEST, draw_ordinal(), STOP_MS + sim_range(-SECONDS(5), SECONDS(5)), LONG_MS);
}

static void delete_beside_request(void)
{
	request_drain();
	delete_one();
}

static void delete_beside_rollout(void)
{
	world.traits.has_merged_sidecars = world.traits.has_idle_controller = false;
	world.traits.has_budget = true;
	world.traits.first_version.text++;
	release_install(MODE_ALL_PODS, STOP_MS + sim_range(-SECONDS(30), SECONDS(10)));
	delete_one();
}

static void roll_with_redo_log(void)
{
	world.traits.feeds[SICK_FEED].has_redo = true;
	roll();
}

static void roll_without_drains(void)
{
	world.traits.arch = UNDRAINABLE;
	(void)sim_chance(500); /* keeps each seed's life */
	roll();
}

static void roll_pods_without_sidecars(void)
{
	world.traits.first_pods[draw_ordinal()].lacks_sidecar = true;
	world.traits.first_pods[draw_ordinal()].lacks_sidecar = true;
	roll();
}

/* The last sidecar would resume before the controller does. */
static void kill_sidecar_after_its_ticdc(void *userdata)
{
	struct pod *pod = userdata;

	if (pod->ticdc.state == CONTAINER_TERMINATED)
		container_kill(pod, &pod->sidecar);
	else if (pod->ended_ms == NEVER)
		sim_after(SLOW_TICK_MS, kill_sidecar_after_its_ticdc, pod);
}

static void leave_resume_to_controller(void)
{
	sim_after(STOP_MS, kill_sidecar_after_its_ticdc, &world.pods[0]);
	world.traits.has_idle_controller = true;
	world.traits.new_pods_lack_sidecars = true;
	for (int ordinal = 1; ordinal < ORDINALS_MAX; ordinal++)
		world.traits.first_pods[ordinal].lacks_sidecar = true;
	add(INCIDENT_DELETION, 0, STOP_MS, 0);
}

/* The resume is stuck by the time the hang ends, and still needs three requests. */
static void leave_stuck_resume_to_controller(void)
{
	leave_resume_to_controller();
	pause_faults.hangs_outlast_pauses = true;
	add(INCIDENT_SINK_HUNG, 1, STOP_MS - SECONDS(40), LONG_MS);
	sim_after(STOP_MS + SECONDS(60), leave_manager, &world.pods[2]);
}

static void spread_sickness(void *userdata)
{
	(void)userdata;
	world.traits.has_one_downstream = true;
}

/* The second pod pauses further changefeeds, so the daemons compete for the resumes of two reports. */
static void fail_resumes_of_two_reports(void)
{
	world.traits.has_one_downstream = false;
	world.traits.latency_ms = 150;
	pause_faults.sink_unreachable_until_ms = STOP_MS + LONG_MS;
	add(INCIDENT_SINK_BLOCKED, 0, STOP_MS - SECONDS(40), LONG_MS);
	add(INCIDENT_DELETION, 0, STOP_MS, 0);
	sim_after(STOP_MS + SECONDS(90), spread_sickness, NULL);
	add(INCIDENT_DELETION, 1, STOP_MS + SECONDS(130), 0);
}

static void roll_beside_resignation(void)
{
	pause_faults.resigns_at_next_pause = true;
	roll();
}

static void jump(void *userdata)
{
	const struct pod *pod = userdata;

	if (capture_runs(pod->capture) && is_listed_as_running(SICK_FEED))
		changefeed_jump(SICK_FEED, pod->capture);
}

/* The changefeed may or may not lag again by the first stop. */
static void hang_and_jump(int ordinal)
{
	add(INCIDENT_SINK_HUNG, ordinal, STOP_MS - SECONDS(90), SECONDS(400));
	sim_after(STOP_MS - sim_range(SECONDS(2), SECONDS(60)), jump, &world.pods[ordinal]);
}

static void delete_beside_jump(void)
{
	hang_and_jump(draw_ordinal());
	delete_one();
}

static void delete_two_beside_jump(void)
{
	hang_and_jump(draw_ordinal());
	delete_two();
}

static void fail_metrics(void *userdata)
{
	add_trouble(userdata, TROUBLE_METRICS_FAIL, SECONDS(200));
	note_mishap(MISHAP_POD, SECONDS(200));
}

/* The first pod's report has the jump by the time the second pod cannot read it. */
static void delete_beside_reported_jump(void)
{
	int sick = draw_ordinal();
	int replicas = world.owners[0].replicas;

	hang_and_jump(sick);
	add(INCIDENT_DELETION, (sick + 1) % replicas, STOP_MS, 0);
	sim_after(STOP_MS + sim_range(SECONDS(5), SECONDS(20)), fail_metrics, &world.pods[sick]);
	add(INCIDENT_DELETION, (sick + 2) % replicas, STOP_MS + sim_range(SECONDS(20), SECONDS(120)), 0);
}

static void roll_beside_jump(void)
{
	hang_and_jump(draw_ordinal());
	roll();
}

/* The metric freezes long before any hold or sickness begins. */
static void break_resolved_metric(void)
{
	if (sim_chance(500))
		world.traits.lacks_resolved_metric = true;
	else
		world.traits.frozen_resolved_ms = sim_range(SETUP_MS, STOP_MS - SECONDS(60));
}

/* At STOP_MS, the hold is too young to show, or its lag is below or above the value. */
static void add_hold(void)
{
	static const int64_t ages_ms[] = {SECONDS(3), SECONDS(20), SECONDS(45)};
	static const enum incident_kind kinds[] = {INCIDENT_TABLE_HELD, INCIDENT_TABLE_HELD, INCIDENT_ALL_TABLES_HELD,
						   INCIDENT_PULLER_HUNG};
	int64_t age_ms = ages_ms[sim_range(0, LENGTH(ages_ms) - 1)];
	int64_t remaining_ms = sim_chance(600) ? sim_range(SECONDS(20), SECONDS(70)) : SECONDS(300);
	enum incident_kind kind = kinds[sim_range(0, LENGTH(kinds) - 1)];

	add(kind, draw_ordinal(), STOP_MS - age_ms, age_ms + remaining_ms);
	if (sim_chance(300))
		break_resolved_metric();
}

static void delete_beside_broken_metric(void)
{
	world.traits.has_pause_off = true;
	break_resolved_metric();
	delete_one();
}

/* The sinks are healthy, so the pod is empty before the hold shows. */
static void delete_beside_young_hold(void)
{
	world.traits.has_sure_late_jumps = true;
	add(INCIDENT_TABLE_HELD, THE_THIRD_POD, STOP_MS - sim_range(0, SECONDS(2)), SECONDS(90));
	add(INCIDENT_DELETION, THE_NEXT_POD, STOP_MS, 0);
}

static void delete_beside_old_hold(void)
{
	add(sim_chance(500) ? INCIDENT_TABLE_HELD : INCIDENT_PULLER_HUNG, draw_ordinal(), STOP_MS, SECONDS(400));
	add(INCIDENT_DELETION, draw_ordinal(), STOP_MS + SECONDS(150), 0);
}

static void delete_beside_denial(void)
{
	pause_faults.denial_ms = SECONDS(25);
	delete_one();
}

static void pause_as_user(void *userdata)
{
	(void)userdata;
	(void)changefeed_pause(SICK_FEED);
	changefeeds[SICK_FEED].is_paused_by_user = true;
}

static void roll_after_users_pause(void)
{
	sim_after(STOP_MS - sim_range(1, SECONDS(10)), pause_as_user, NULL);
	roll();
}

static void crash(void)
{
	add(INCIDENT_TICDC_KILLED, draw_ordinal(), STOP_MS, 0);
}

static void delete_without_value(void)
{
	world.traits.has_pause_off = true;
	delete_one();
}

static void delete_classic(void)
{
	world.traits.arch = CLASSIC;
	delete_one();
}

static void delete_with_pruning_crd(void)
{
	world.traits.prunes_pauses = true;
	delete_one();
}

static void roll_with_slow_scans(void)
{
	world.traits.scan_ms = SECONDS(12);
	roll();
}

static void roll_beside_steady_lag_of_tikv(void)
{
	world.traits.tikv_lag_ms = SECONDS(sim_chance(500) ? 13 : 45);
	roll();
}

static const struct scenario {
	const char *name;
	void (*plan)(void);
	bool pauses_nothing;
	bool is_protected; /* a pause before the first drain leaves no risk, although hung tables may stay */
	bool has_hold;	   /* it has a drawn hold, and only half of its lives also have a sick sink */
	bool has_healthy_sinks;
	bool is_healthy; /* it pauses nothing either, and is compared with a twin without the value */
} scenarios[] = {
	{"one pod", delete_one, .is_protected = true},
	{"the coordinator's pod", delete_coordinator, .is_protected = true},
	{"two pods together", .plan = delete_two},
	{"all pods", .plan = delete_all},
	{"seconds between pods", .plan = roll_at_once},
	{"20 s between pods", .plan = roll},
	{"150 s between pods", .plan = roll_slowly},
	{"a cluster of two pods", .plan = roll_two_pods},
	{"a scale-in", scale_in, .is_protected = true},
	{"a scale-in that leaves a dispatcher manager", .plan = scale_in_and_leave_manager},
	{"a late replacement", .plan = replace_late},
	{"a new sandbox", .plan = replace_sandbox},
	{"a short grace period", .plan = delete_with_short_grace},
	{"beside a request", .plan = delete_beside_request},
	{"beside a rollout and a budget", .plan = delete_beside_rollout},
	{"a redo log", .plan = roll_with_redo_log},
	{"a TiCDC without drains", .plan = roll_without_drains},
	{"pods without a sidecar", .plan = roll_pods_without_sidecars},
	{"only the controller resumes", .plan = leave_resume_to_controller},
	{"only the controller ends a stuck resume", .plan = leave_stuck_resume_to_controller},
	{"two reports with failing resumes", .plan = fail_resumes_of_two_reports},
	{"a resignation during the first pause", .plan = roll_beside_resignation},
	{"a jump, and one pod", .plan = delete_beside_jump},
	{"a jump, and two pods together", .plan = delete_two_beside_jump},
	{"a jump, and 20 s between pods", .plan = roll_beside_jump},
	{"a reported jump, and failing metrics", .plan = delete_beside_reported_jump},
	{"a hold, and one pod", delete_one, .has_hold = true},
	{"a hold, and two pods together", delete_two, .has_hold = true},
	{"a hold, and seconds between pods", roll_at_once, .has_hold = true},
	{"a hold, and 20 s between pods", roll, .has_hold = true},
	{"a hold without its metric or the value", delete_beside_broken_metric, .has_hold = true, .pauses_nothing = true},
	{"a hold that is too young to show", delete_beside_young_hold, .has_healthy_sinks = true},
	{"a hold that is minutes old", .plan = delete_beside_old_hold},
	{"TiCDC denies the changefeed for a while", .plan = delete_beside_denial},
	{"a user's pause", .plan = roll_after_users_pause},
	{"a request alone", request_drain, .pauses_nothing = true},
	{"a crash", crash, .pauses_nothing = true},
	{"no value", delete_without_value, .pauses_nothing = true},
	{"classic TiCDC", delete_classic, .pauses_nothing = true},
	{"a CRD that prunes the record", delete_with_pruning_crd, .pauses_nothing = true},
	{"a healthy restart", roll, .is_healthy = true},
	{"a healthy restart with scans of 12 s", roll_with_slow_scans, .is_healthy = true},
	{"a healthy restart while TiKV lags steadily", roll_beside_steady_lag_of_tikv, .is_healthy = true},
};

/* ---- faults: each gets the pod whose daemon has just taken the step ---- */

static int64_t draw_span_ms(void)
{
	return sim_chance(700) ? sim_range(SECONDS(2), SECONDS(60)) : LONG_MS;
}

static void kill_sidecar(struct pod *actor)
{
	container_kill(actor, &actor->sidecar);
}

static void keep_sidecar_down(struct pod *actor)
{
	add_trouble(actor, TROUBLE_CRASH_LOOP, SECONDS(200));
	kill_sidecar(actor);
}

static void kill_controller(struct pod *actor)
{
	(void)actor;
	FOR_EACH_CONTROLLER (pod)
		kill_sidecar(pod);
}

static void kill_coordinator(struct pod *actor)
{
	struct pod *pod = cluster_has_coordinator() ? world.capture_pods[world.ticdc.coordinator] : actor;

	container_kill(pod, &pod->ticdc);
}

static void change_coordinator(struct pod *actor)
{
	(void)actor;
	cluster_change_coordinator();
}

static void resign_at_next_pause(struct pod *actor)
{
	(void)actor;
	pause_faults.resigns_at_next_pause = true;
}

static void hang_ticdc(struct pod *actor)
{
	(void)actor;
	add(INCIDENT_TICDC_HUNG, draw_ordinal(), sim_now_ms(), draw_span_ms());
}

static void kill_api_server(struct pod *actor)
{
	(void)actor;
	network_restart_api_server(sim_range(SECOND, SECONDS(60)));
}

static void lose_api_requests(struct pod *actor)
{
	add_trouble(actor, TROUBLE_API_LOSSY, SECONDS(60));
}

static void delete_further_pod(struct pod *actor)
{
	(void)actor;
	add(INCIDENT_DELETION, draw_ordinal(), sim_now_ms(), 0);
}

/* A daemon restarts for new settings. */
static void apply_settings(void)
{
	FOR_EACH_POD (pod)
		sidecar_kill_daemon(pod);
}

static void switch_off(struct pod *actor)
{
	(void)actor;
	world.traits.has_drain_limit = true;
	apply_settings();
}

static void switch_pause_off(struct pod *actor)
{
	(void)actor;
	world.traits.has_pause_off = true;
	apply_settings();
}

static void remove_changefeed(struct pod *actor)
{
	(void)actor;
	changefeed_remove(SICK_FEED);
}

static void create_changefeed(void *userdata)
{
	changefeed_create(SICK_FEED);
	if (sim_chance(500))
		pause_as_user(userdata);
}

static void recreate_changefeed(struct pod *actor)
{
	remove_changefeed(actor);
	sim_after(SECOND, create_changefeed, NULL);
}

static void cut_sink_off(struct pod *actor)
{
	(void)actor;
	pause_faults.sink_unreachable_until_ms = sim_now_ms() + draw_span_ms();
	pause_faults.sink_drops_packets = sim_chance(500);
}

static void cut_next_resume(struct pod *actor)
{
	(void)actor;
	pause_faults.cuts_next_resume = true;
}

static void prolong_hangs(struct pod *actor)
{
	(void)actor;
	pause_faults.hangs_outlast_pauses = true;
	add(INCIDENT_SINK_HUNG, draw_ordinal(), sim_now_ms(), LONG_MS);
}

static void set_lifetime_of_open_reports(int ttl_s)
{
	const json_t *report;

	for (size_t i = 0; (report = api_at("drainrequests", i)); i++)
		if (is_equal(text_at(open_pause_in(report, SICK_FEED), "state"), "Paused") || (ttl_s && is_report(report)))
			(void)api_patch("drainrequests", text_at(report, "metadata.name"),
					json_pack("{s:{s:i}}", "spec", "ttlSecondsAfterFinished", ttl_s));
}

/* The other judges read each report at the end of the life. */
static void keep_reports(void *userdata)
{
	(void)userdata;
	set_lifetime_of_open_reports(86400);
}

static void expire_reports(struct pod *actor)
{
	(void)actor;
	pause_faults.sink_unreachable_until_ms = sim_now_ms() + SECONDS(200);
	set_lifetime_of_open_reports(0);
	sim_after(SECONDS(199), keep_reports, NULL);
}

static const struct step_fault {
	const char *name;
	void (*strike)(struct pod *actor);
} faults[] = {
	{"fault: the acting daemon is killed", sidecar_kill_daemon},
	{"fault: the acting container is killed", kill_sidecar},
	{"fault: the acting container stays down", keep_sidecar_down},
	{"fault: the controller is killed", kill_controller},
	{"fault: the coordinator is killed", kill_coordinator},
	{"fault: another program makes the coordinator resign", change_coordinator},
	{"fault: it does so during the next pause", resign_at_next_pause},
	{"fault: a TiCDC hangs", hang_ticdc},
	{"fault: the API server is killed", kill_api_server},
	{"fault: API requests are lost or late", lose_api_requests},
	{"fault: a further pod is deleted", delete_further_pod},
	{"fault: the drains are switched off", switch_off},
	{"fault: the pause is switched off", switch_pause_off},
	{"fault: the changefeed is removed", remove_changefeed},
	{"fault: the changefeed is recreated", recreate_changefeed},
	{"fault: the sink is unreachable", cut_sink_off},
	{"fault: the next resume is cut off", cut_next_resume},
	{"fault: a hang outlasts the pause", prolong_hangs},
	{"fault: the report expires", expire_reports},
};

static const struct scenario *scenario;
static const struct step_fault *fault;
static enum pause_step fault_step;

static void strike(void *userdata)
{
	struct pod *actor = userdata;

	sim_count(fault->name);
	sim_trace(actor->name, "* %s, at step %d", fault->name, (int)fault_step);
	note_mishap(MISHAP_POD, LONG_MS);
	note_mishap(MISHAP_CONTROLLER, LONG_MS);
	world.busy_until_ms = later(world.busy_until_ms, sim_now_ms() + SECONDS(200));
	fault->strike(actor);
}

static void on_step(enum pause_step step, struct pod *actor)
{
	if (step != fault_step)
		return;
	pause_history.on_step = NULL;
	sim_after(sim_chance(500) ? 0 : sim_range(1, SECONDS(2)), strike, actor);
}

/* ---- a life ---- */

static void add_sickness(void)
{
	int64_t at_ms = STOP_MS - (sim_chance(700) ? SECONDS(40) : sim_range(SECONDS(2), SECONDS(PAUSE_VALUE_S)));
	int64_t span_ms = sim_range(SECONDS(100), SECONDS(500));
	bool is_backlog = world.traits.arch != CLASSIC && sim_chance(250);

	if (scenario->is_protected && !is_backlog && !fault)
		world.traits.expected_warnings = SLOW_START " ChangefeedsPaused Undrained";
	if (sim_chance(200))
		add(INCIDENT_SINK_BLOCKED, 0, at_ms, span_ms);
	else if (sim_chance(600))
		add(is_backlog ? INCIDENT_BACKLOG : INCIDENT_SINK_HUNG, draw_ordinal(), at_ms, span_ms);
	else
		for (int ordinal = 0; ordinal < world.owners[0].replicas; ordinal++)
			add(INCIDENT_SINK_HUNG, ordinal, at_ms, span_ms);
}

static void play(bool has_pause_off)
{
	world.traits = (struct traits){.arch = NATIVE,
				       .has_pause_off = has_pause_off,
				       .first_version = {FIRST_VERSION, FIRST_VERSION},
				       .has_merged_sidecars = true,
				       .has_no_slow_joins = true,
				       .slowest_move_ms = SECONDS(2),
				       .latency_ms = 20,
				       .has_steady_latency = scenario->is_healthy,
				       .grace_s = 600};
	world.traits.has_one_downstream = sim_chance(500);
	world.traits.has_idle_controller = sim_chance(500) || (fault && fault->strike == kill_controller);
	world.owners[world.owner_count++] = (struct owner){.name = "ticdc", .replicas = (int)sim_range(3, 4)};
	scenario->plan();
	if (scenario->has_hold)
		add_hold();
	if (scenario->is_healthy)
		world.traits.expected_warnings = SLOW_START;
	else if (!scenario->has_healthy_sinks && (!scenario->has_hold || sim_chance(500)))
		add_sickness();
	world_live();
	if (pause_history.pauses && (scenario->pauses_nothing || scenario->is_healthy))
		sim_fail("pause: a changefeed was paused in a scenario that must pause nothing");
}

/* ---- healthy twins ---- */

static struct rng twins_rng;
static int64_t *stops_without_value_ms; /* of each first pod */

/* The twins draw other times for their moves and for TiCDC's exit, so those do not count. */
static int64_t stop_without_moves_ms(const struct pod *pod)
{
	const struct truth *truth = truth_of(pod);
	int64_t moves_ms = truth->drain_began_ms ? later(truth->work_ms - truth->drain_began_ms, 0) : 0;

	return truth->released_ms - pod->deleted_ms - moves_ms;
}

static void play_without_value(void)
{
	*sim_rng() = twins_rng;
	play(true);
	for (int i = 0; i < world.owners[0].replicas; i++)
		stops_without_value_ms[i] = stop_without_moves_ms(&world.pods[i]);
}

static void compare_healthy_twins(void)
{
	int64_t added_ms = 0;

	stops_without_value_ms = sim_shared_memory(ORDINALS_MAX * sizeof(int64_t));
	twins_rng = *sim_rng();
	sim_branch(play_without_value);
	*sim_rng() = twins_rng;
	play(false);
	for (int i = 0; i < world.owners[0].replicas; i++)
		added_ms += stop_without_moves_ms(&world.pods[i]) - stops_without_value_ms[i];
	/* Single stops differ, and slow scans hide what the pause costs. */
	if (!world.traits.scan_ms && added_ms > SECONDS(4) * world.owners[0].replicas)
		sim_fail("pause: it makes healthy stops over 4 s longer on average");
}

static void choose_fault(uint64_t turn)
{
	fault = &faults[turn % LENGTH(faults)];
	fault_step = (turn / LENGTH(faults) + turn % LENGTH(faults)) % STEP_COUNT;
	pause_history.on_step = on_step;
	do
		scenario = &scenarios[sim_range(0, LENGTH(scenarios) - 1)];
	while (scenario->pauses_nothing || scenario->is_healthy);
}

static void live(void)
{
	uint64_t plain_lives = sim_seed() / 3;

	if (sim_seed() % 3 == 0)
		scenario = &scenarios[plain_lives % LENGTH(scenarios)];
	else
		choose_fault(sim_seed() - plain_lives);
	sim_name_life(scenario->name);
	if (scenario->is_healthy)
		compare_healthy_twins();
	else
		play(false);
}

int main(int argc, char **argv)
{
	static const char *const required_counts[] = {
		PAUSE_SERVED,	 RESUME_SERVED,	 TRUE_CAUSE,	SLOW_PAUSE,  MISSED_PAUSE,
		LOST_CHECKPOINT, CUT_OFF_RESUME, STRAY_MANAGER, MARKED_JUMP, NULL};
	const struct simulation simulation = {
		.make_target = "simulate-pauses", .live = live, .usual_lives = 456, .required_counts = required_counts};

	return sim_main(argc, argv, &simulation);
}
