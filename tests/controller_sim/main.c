/* simulate-controller [--first S] [--seeds N] [--all-failures] | --seed S
 *
 * One life for each seed: TiCDC pods run, a release is installed, and faults strike. The judge
 * checks its rules at every step. When the faults are over, the rollout has to finish by itself. */
#include "judge.h"

#include <stdio.h>
#include <string.h>

#define TABLES 60
#define INSTALL_MS SECONDS(15) /* by then the first pods are Ready */
#define PATIENCE_MS SECONDS(1800)

struct world world;

static void on_changed(const char *plural, const json_t *before, const json_t *after, const struct api_request *cause)
{
	if (is_equal(plural, "sidecartemplates"))
		release_template_changed(after);
	if (is_equal(plural, "drainrequests"))
		requests_changed(before, after);
	if (is_equal(plural, "pods") && cause) {
		const json_t *sidecar = item_with(node_at(after, "spec.containers"), "name", "ticdc-drain");
		struct pod *pod = pod_named(cause->name);
		int image;

		if (pod && sscanf(text_at(sidecar, "image"), "sidecar:%d", &image) == 1 && image != pod->version.image) {
			judge_image_update(pod, cause);
			pod_set_image(pod, image);
		}
	}
	judge_changed(plural, before, after, cause);
}

/* ---- what a seed decides ---- */

static void draw_traits(struct traits *traits)
{
	traits->is_classic = sim_chance(250);
	traits->has_foreign_capture = sim_chance(100);
	traits->has_budget = sim_chance(400);
	traits->has_exact_quota = sim_chance(100);
	traits->has_scoped_quota = sim_chance(500);
	traits->has_own_hooks = sim_chance(400);
	traits->has_silent_writers = sim_chance(500);
	traits->has_old_crd = sim_chance(150);
	traits->has_job = sim_chance(100);
	traits->has_stuck_changefeed = sim_chance(100);
	traits->refuses_image_updates = sim_chance(100);
	traits->cuts_grace_periods = sim_chance(100);
	traits->has_staged_ticdc = sim_chance(100);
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
		{LEGACY_TEXT, LEGACY_TEXT},
		{FIRST_VERSION + 1, FIRST_VERSION},
		{FIRST_VERSION, FIRST_VERSION + 1},
	};

	return versions[sim_range(0, sizeof(versions) / sizeof(versions[0]) - 1)];
}

static void switch_to_all_pods(void *userdata)
{
	(void)userdata;
	release_apply(MODE_ALL_PODS, world.release.version);
}

static void install(void *userdata)
{
	static const enum mode modes[] = {MODE_LOOK,	 MODE_LOOK,	MODE_ALL_PODS, MODE_ALL_PODS, MODE_ALL_PODS,
					  MODE_ALL_PODS, MODE_ALL_PODS, MODE_ALL_PODS, MODE_NEW_PODS, MODE_REMOVE};
	enum mode mode = modes[sim_range(0, sizeof(modes) / sizeof(modes[0]) - 1)];

	(void)userdata;
	release_apply(mode, (struct version){FIRST_VERSION, FIRST_VERSION});
	if (mode == MODE_LOOK && sim_chance(700))
		sim_after(sim_range(SECONDS(5), SECONDS(40)), switch_to_all_pods, NULL);
}

static void build_world(void)
{
	struct version first_version = draw_first_version();

	memset(&world, 0, sizeof(world));
	api_set_hooks(&(struct api_hooks){.sent = judge_sent, .intercept = admission_intercept, .changed = on_changed});
	world.link.latency_ms = sim_range(5, 50);
	world.ticdc.unplaced_tables = TABLES;
	world.ticdc.stalled_since_ms = NEVER;
	world.ticdc.checkpoint_ms[1] = -SECONDS(3600);
	draw_traits(&world.traits);
	draw_owners();
	faults_draw();
	judge_begin();
	if (world.traits.has_foreign_capture)
		(void)ticdc_start("10.8.0.1");
	if (world.owners[0].kind == OWNER_GROUP)
		publish_cluster();
	publish_bystanders();
	for (int i = 0; i < world.owner_count; i++) {
		publish_owner(&world.owners[i]);
		pods_create_first(&world.owners[i], first_version);
	}
	sim_after(INSTALL_MS, install, NULL);
}

#define TRACE_TRAIT(name) (world.traits.name ? sim_trace("world", "%s", #name) : (void)0)

static void trace_traits(void)
{
	static const char *const kinds[] = {"StatefulSet", "Deployment", "TiCDCGroup"};

	for (const struct owner *owner = world.owners; owner < world.owners + world.owner_count; owner++)
		sim_trace("world", "%s %s%s%s, minReadySeconds %d", kinds[owner->kind], owner->name,
			  owner->is_ordered ? ", ordered" : "", owner->opts_out ? ", opts out" : "",
			  world.traits.min_ready_s);
	TRACE_TRAIT(is_classic);
	TRACE_TRAIT(has_foreign_capture);
	TRACE_TRAIT(has_budget);
	TRACE_TRAIT(has_exact_quota);
	TRACE_TRAIT(has_scoped_quota);
	TRACE_TRAIT(has_own_hooks);
	TRACE_TRAIT(has_silent_writers);
	TRACE_TRAIT(has_old_crd);
	TRACE_TRAIT(has_job);
	TRACE_TRAIT(has_stuck_changefeed);
	TRACE_TRAIT(refuses_image_updates);
	TRACE_TRAIT(cuts_grace_periods);
	TRACE_TRAIT(has_staged_ticdc);
	TRACE_TRAIT(only_first_owner);
}

/* ---- one life ---- */

static void tick(void)
{
	int64_t until_ms = sim_now_ms() + TICK_MS;

	while (sim_step(until_ms))
		;
	faults_step();
	pods_step();
	requests_step();
	ticdc_step();
	judge_step();
}

static void await_finish(void)
{
	int64_t deadline_ms = sim_now_ms() + PATIENCE_MS, finished_ms = 0;

	while (!sim_has_failed() && finished_ms < SECONDS(20)) {
		const char *unfinished = judge_unfinished();

		finished_ms = unfinished ? 0 : finished_ms + TICK_MS;
		if (unfinished && sim_now_ms() >= deadline_ms)
			sim_fail("rule 5: 30 minutes after the last fault %s. The status is %s: %s", unfinished,
				 text_at(world.release.template, "status.reason"),
				 text_at(world.release.template, "status.message"));
		person_step();
		tick();
	}
}

static void live(void)
{
	build_world();
	trace_traits();
	while (!sim_has_failed() && (sim_now_ms() < INSTALL_MS + SECONDS(45) || !faults_are_over()))
		tick();
	await_finish();
	if (sim_chance(100)) {
		judge_begin_quiet_period();
		for (int64_t quiet_ms = 0; quiet_ms < QUIET_MS && !sim_has_failed(); quiet_ms += TICK_MS)
			tick();
		judge_end_quiet_period();
	}
	for (int i = 0; i < world.process_count; i++)
		process_kill(&world.processes[i]);
}

int main(int argc, char **argv)
{
	const char *required[FAULT_COUNT + SIGHT_COUNT + 1] = {0};

	memcpy(required, fault_names, sizeof(fault_names));
	memcpy(required + FAULT_COUNT, sight_names, sizeof(sight_names));
	return sim_main(
		argc, argv,
		&(struct simulation){.make_target = "simulate-controller", .live = live, .required_counts = required});
}
