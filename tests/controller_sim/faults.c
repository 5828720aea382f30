/* What goes wrong in a life. A fault strikes at a time, or shortly after a moment of the rollout,
 * and ends by itself. What a person would have to undo, such as a dead node, is undone at its
 * end. */
#include "world.h"

#include <stdio.h>
#include <string.h>

#define FAULTS_MAX 5
#define LAST_BEGIN_MS SECONDS(200)

const char *const fault_names[FAULT_COUNT] = {
	[FAULT_POD_DELETED] = "fault: a pod is deleted",
	[FAULT_POD_EVICTED] = "fault: a pod is evicted by another client",
	[FAULT_SCALED] = "fault: the owner is scaled",
	[FAULT_MANUAL_DRAIN] = "fault: a person drains a pod",
	[FAULT_TICDC_RESTARTS] = "fault: TiCDC restarts",
	[FAULT_TICDC_RESIGNS] = "fault: TiCDC's coordinator resigns",
	[FAULT_MOVES_STUCK] = "fault: TiCDC moves no table",
	[FAULT_CHANGEFEED_STALLS] = "fault: a changefeed stalls with a replacement",
	[FAULT_NODE_DIES] = "fault: a node dies",
	[FAULT_NO_ROOM] = "fault: no node takes new pods",
	[FAULT_PAUSED] = "fault: the operator is paused",
	[FAULT_BUDGET_BLOCKS] = "fault: a budget allows no eviction",
	[FAULT_QUOTA_CUT] = "fault: the quota is cut",
	[FAULT_WEBHOOK_AWAY] = "fault: the webhook is away",
	[FAULT_SIDECAR_REFUSED] = "fault: pods with the sidecar are refused",
	[FAULT_SIDECAR_STRIPPED] = "fault: real pods lose the sidecar, dry runs do not",
	[FAULT_PODS_REFUSED] = "fault: all pods are refused",
	[FAULT_OTHER_WEBHOOK_FAILS] = "fault: another webhook fails closed",
	[FAULT_NEW_IMAGE] = "fault: an upgrade of the image",
	[FAULT_NEW_TEXT] = "fault: an upgrade of the sidecar's spec",
	[FAULT_BROKEN_IMAGE] = "fault: a broken image, and a rollback",
	[FAULT_BROKEN_TEXT] = "fault: a broken spec, and a rollback",
	[FAULT_IMAGE_SET_BACK] = "fault: another client sets the sidecars' image back",
	[FAULT_NEW_MODE] = "fault: another mode",
	[FAULT_TEMPLATE_DELETED] = "fault: the SidecarTemplate is deleted",
	[FAULT_LOSSY_NETWORK] = "fault: requests and responses are lost or late",
	[FAULT_STALE_WATCH] = "fault: watches are stale",
	[FAULT_API_RESTARTS] = "fault: the API server restarts",
	[FAULT_CONTROLLER_CUT_OFF] = "fault: the controller is cut off",
	[FAULT_CONTROLLER_FREEZES] = "fault: the controller freezes",
	[FAULT_CONTROLLER_DIES] = "fault: the controller dies",
};

enum stage { STAGE_WAITS, STAGE_SCHEDULED, STAGE_ACTIVE, STAGE_OVER };

/* Which pod a fault hits: the pod that its moment was about, or another. */
enum aim { AIM_ANY, AIM_FOCUS, AIM_OTHER };

/* Faults that are hard together, and that chance alone would rarely bring together. */
static const struct step {
	enum fault fault;
	enum moment moment;
	enum aim aim;
} stories[][2] = {
	{{FAULT_NODE_DIES, MOMENT_DRAIN_BEGUN, AIM_OTHER}, {FAULT_MOVES_STUCK, MOMENT_DRAIN_BEGUN, AIM_ANY}},
	{{FAULT_BUDGET_BLOCKS, MOMENT_DRAIN_BEGUN, AIM_ANY}, {FAULT_TICDC_RESTARTS, MOMENT_DRAINED, AIM_FOCUS}},
	{{FAULT_PODS_REFUSED, MOMENT_DRAIN_BEGUN, AIM_ANY}, {FAULT_POD_DELETED, MOMENT_DRAINED, AIM_OTHER}},
	{{FAULT_POD_EVICTED, MOMENT_DRAIN_BEGUN, AIM_OTHER}, {FAULT_NO_ROOM, MOMENT_DRAIN_BEGUN, AIM_ANY}},
	{{FAULT_CONTROLLER_FREEZES, MOMENT_EVICTION_CHECKED, AIM_ANY},
	 {FAULT_TICDC_RESTARTS, MOMENT_EVICTION_CHECKED, AIM_FOCUS}},
	{{FAULT_CONTROLLER_FREEZES, MOMENT_EVICTION_CHECKED, AIM_ANY},
	 {FAULT_PODS_REFUSED, MOMENT_EVICTION_CHECKED, AIM_ANY}},
	{{FAULT_STALE_WATCH, MOMENT_DRAINED, AIM_ANY}, {FAULT_TICDC_RESTARTS, MOMENT_DRAINED, AIM_FOCUS}},
	{{FAULT_STALE_WATCH, MOMENT_EVICTED, AIM_ANY}, {FAULT_POD_DELETED, MOMENT_EVICTED, AIM_OTHER}},
	{{FAULT_STALE_WATCH, MOMENT_ALL_PODS_NEW, AIM_ANY}, {FAULT_POD_DELETED, MOMENT_ALL_PODS_NEW, AIM_ANY}},
	{{FAULT_SIDECAR_STRIPPED, MOMENT_DRAIN_BEGUN, AIM_ANY}, {FAULT_CONTROLLER_DIES, MOMENT_EVICTED, AIM_ANY}},
	{{FAULT_CHANGEFEED_STALLS, MOMENT_DRAIN_BEGUN, AIM_ANY}, {FAULT_TICDC_RESIGNS, MOMENT_EVICTED, AIM_ANY}},
};

struct incident {
	enum fault fault;
	enum stage stage;
	enum moment moment;
	int moments_to_skip;
	int64_t duration_ms;
	char focus[NAME_SIZE]; /* the pod that the moment was about */
	enum aim aim;
	char victim_uid[40];
	const json_t *request;
	struct version former_version;
	enum mode former_mode;
};

static struct {
	struct incident incidents[FAULTS_MAX];
	int count;
	int active[FAULT_COUNT];
	int last_version;
} faults;

bool has_fault(enum fault fault)
{
	return faults.active[fault] > 0;
}

/* ---- victims ---- */

/* The pod that the rollout works on, or any other pod. NULL if there is no pod. */
static struct pod *choose_victim(struct incident *incident)
{
	struct pod *focus = pod_named(incident->focus), *victim = NULL;
	uint64_t candidates = 0;

	FOR_EACH_POD (pod)
		if (pod != focus && rng_below(sim_rng(), ++candidates) == 0)
			victim = pod;
	if (focus && (!victim || incident->aim == AIM_FOCUS || (incident->aim == AIM_ANY && sim_chance(400))))
		victim = focus;
	if (victim)
		(void)strcpy(incident->victim_uid, victim->uid);
	return victim;
}

static struct pod *find_victim(const struct incident *incident)
{
	FOR_EACH_POD (pod)
		if (is_equal(pod->uid, incident->victim_uid))
			return pod;
	return NULL;
}

static void hit_pod(struct incident *incident)
{
	struct pod *pod = choose_victim(incident);

	if (!pod)
		return;
	sim_trace("world", "the victim is %s", pod->name);
	if (incident->fault == FAULT_POD_DELETED || (incident->fault == FAULT_POD_EVICTED && budget_allows_eviction(pod)))
		pod_delete(pod);
	if (incident->fault == FAULT_TICDC_RESTARTS)
		pod_crash_ticdc(pod, sim_chance(700) ? sim_range(0, SECONDS(3)) : incident->duration_ms);
	if (incident->fault == FAULT_NODE_DIES && pod->node_died_ms == NEVER)
		pod_lose_node(pod);
	if (incident->fault == FAULT_MANUAL_DRAIN)
		incident->request = api_create("drainrequests", json_pack("{s:{s:s}, s:{s:s}}", "metadata", "generateName",
									  "manual-", "spec", "podName", pod->name));
}

/* ---- the faults ---- */

/* A drained pod gets work again only by its restart, so the person deletes it. */
static void finish_manual_drain(const json_t *request)
{
	struct pod *pod = pod_named(text_at(request, "spec.podName"));

	(void)api_delete("drainrequests", text_at(request, "metadata.name"));
	if (pod)
		pod_delete(pod);
}

static void scale(int least)
{
	struct owner *owner = &world.owners[0];

	owner->replicas = (int)sim_range(least, 4);
	sim_trace("world", "%s has %d replicas", owner->name, owner->replicas);
	publish_owner(owner);
}

static void upgrade(struct incident *incident)
{
	struct version version = world.release.version;
	bool is_broken = incident->fault == FAULT_BROKEN_IMAGE || incident->fault == FAULT_BROKEN_TEXT;
	bool is_image = incident->fault == FAULT_BROKEN_IMAGE || incident->fault == FAULT_NEW_IMAGE;

	incident->former_version = version;
	*(is_image ? &version.image : &version.text) = is_broken ? BROKEN : ++faults.last_version;
	release_apply(world.release.mode, version);
}

static void roll_back(const struct incident *incident)
{
	struct version version = world.release.version;

	if (incident->fault == FAULT_BROKEN_IMAGE && incident->former_version.image != BROKEN)
		version.image = incident->former_version.image;
	if (incident->fault == FAULT_BROKEN_TEXT && incident->former_version.text != BROKEN)
		version.text = incident->former_version.text;
	release_apply(world.release.mode, version);
}

static void stall_watches(int64_t duration_ms)
{
	static const char *const plurals[] = {NULL, "pods", "drainrequests", "sidecartemplates"};

	world.link.stale_plural = plurals[sim_range(0, 3)];
	world.link.stale_until_ms = sim_now_ms() + duration_ms;
}

/* The Deployment may start another controller while a frozen controller still exists. */
static void freeze_controller(int64_t duration_ms)
{
	struct process *process = process_newest();

	if (!process)
		return;
	process_freeze(process, sim_now_ms() + duration_ms);
	if (duration_ms > SECONDS(45) && sim_chance(500))
		process_start();
}

static void kill_controllers(const struct process *spared)
{
	for (struct process *process = world.processes; process < world.processes + world.process_count; process++)
		if (process != spared)
			process_kill(process);
}

static void kill_extra_controllers(void *userdata)
{
	(void)userdata;
	kill_controllers(process_newest());
}

/* Brings the network and the objects in line with the faults that are active. */
static void apply_active_faults(void)
{
	int permille = has_fault(FAULT_LOSSY_NETWORK) ? 80 : 0;

	world.link.lost_request_permille = permille / 2;
	world.link.lost_response_permille = permille;
	world.link.late_request_permille = permille;
	world.link.late_response_permille = permille;
	world.link.error_permille = permille / 2;
	world.link.is_silent = has_fault(FAULT_CONTROLLER_CUT_OFF);
	world.link.is_refused = has_fault(FAULT_API_RESTARTS);
	publish_quota();
	if (world.owners[0].kind == OWNER_GROUP)
		publish_cluster();
}

static void end(void *userdata)
{
	struct incident *incident = userdata;
	struct pod *victim = find_victim(incident);
	enum fault fault = incident->fault;

	sim_trace("world", "END of %s", fault_names[fault]);
	incident->stage = STAGE_OVER;
	faults.active[fault]--;
	if (fault == FAULT_NODE_DIES && victim)
		pod_remove(victim);
	if (incident->request)
		finish_manual_drain(incident->request);
	if (fault == FAULT_SCALED && world.owners[0].replicas == 1)
		scale(2);
	if (fault == FAULT_CHANGEFEED_STALLS && !has_fault(fault))
		world.ticdc.stalled_since_ms = NEVER;
	if (fault == FAULT_BROKEN_IMAGE || fault == FAULT_BROKEN_TEXT)
		roll_back(incident);
	if (fault == FAULT_NEW_MODE && sim_chance(600))
		release_apply(incident->former_mode, world.release.version);
	if (fault == FAULT_TEMPLATE_DELETED)
		release_apply(world.release.mode, world.release.version);
	if (fault == FAULT_API_RESTARTS) {
		world.api_starting_until_ms = sim_now_ms() + sim_range(SECONDS(1), SECONDS(6));
		api_compact();
	}
	if (fault == FAULT_CONTROLLER_FREEZES)
		sim_after(sim_range(SECONDS(2), SECONDS(10)), kill_extra_controllers, NULL);
	if (fault == FAULT_CONTROLLER_DIES && !has_fault(fault))
		process_start();
	apply_active_faults();
}

static void begin(void *userdata)
{
	struct incident *incident = userdata;
	enum fault fault = incident->fault;

	sim_trace("world", "BEGIN of %s, for %lld s", fault_names[fault], (long long)incident->duration_ms / 1000);
	sim_count(fault_names[fault]);
	incident->stage = STAGE_ACTIVE;
	incident->former_mode = world.release.mode;
	faults.active[fault]++;
	if (fault == FAULT_POD_DELETED || fault == FAULT_POD_EVICTED || fault == FAULT_MANUAL_DRAIN ||
	    fault == FAULT_TICDC_RESTARTS || fault == FAULT_NODE_DIES)
		hit_pod(incident);
	if (fault == FAULT_SCALED)
		scale(1);
	if (fault == FAULT_TICDC_RESIGNS)
		ticdc_resign();
	if (fault == FAULT_NEW_IMAGE || fault == FAULT_NEW_TEXT || fault == FAULT_BROKEN_IMAGE || fault == FAULT_BROKEN_TEXT)
		upgrade(incident);
	if (fault == FAULT_NEW_MODE)
		release_apply((enum mode)sim_range(0, MODE_COUNT - 1), world.release.version);
	if (fault == FAULT_TEMPLATE_DELETED)
		release_apply(world.release.mode, world.release.version);
	if (fault == FAULT_STALE_WATCH)
		stall_watches(incident->duration_ms);
	if (fault == FAULT_CONTROLLER_FREEZES)
		freeze_controller(incident->duration_ms);
	if (fault == FAULT_CONTROLLER_DIES)
		kill_controllers(NULL);
	apply_active_faults();
	sim_after(incident->duration_ms, end, incident);
}

/* ---- when ---- */

static void schedule(struct incident *incident, int64_t delay_ms)
{
	incident->stage = STAGE_SCHEDULED;
	sim_after(delay_ms, begin, incident);
}

void faults_notice(enum moment moment, const char *pod_name)
{
	for (struct incident *incident = faults.incidents; incident < faults.incidents + faults.count; incident++) {
		if (incident->stage != STAGE_WAITS || incident->moment != moment || incident->moments_to_skip-- > 0)
			continue;
		(void)snprintf(incident->focus, sizeof(incident->focus), "%s", pod_name);
		schedule(incident, sim_range(0, sim_chance(700) ? 50 : SECONDS(20)));
	}
}

static void set_images_back(void)
{
	FOR_EACH_POD (pod) {
		bool has_new_image = pod->version.text > LEGACY_TEXT && pod->version.image == world.release.version.image;

		if (has_new_image && pod->status.is_ready && !pod_is_terminating(pod) && sim_chance(20)) {
			publish_image(pod, FOREIGN_IMAGE);
			pod_set_image(pod, FOREIGN_IMAGE);
			world.images_set_back++;
		}
	}
}

void faults_step(void)
{
	if (has_fault(FAULT_IMAGE_SET_BACK))
		set_images_back();
	for (struct incident *incident = faults.incidents; incident < faults.incidents + faults.count; incident++)
		if (incident->stage == STAGE_WAITS && sim_now_ms() >= LAST_BEGIN_MS)
			schedule(incident, 0);
}

bool faults_are_over(void)
{
	for (int i = 0; i < faults.count; i++)
		if (faults.incidents[i].stage != STAGE_OVER)
			return false;
	return true;
}

bool faults_were_only_api_restarts(void)
{
	for (int i = 0; i < faults.count; i++)
		if (faults.incidents[i].stage >= STAGE_ACTIVE && faults.incidents[i].fault != FAULT_API_RESTARTS)
			return false;
	return true;
}

static int64_t draw_duration_ms(enum fault fault)
{
	if (fault == FAULT_API_RESTARTS)
		return sim_range(SECONDS(1), SECONDS(15));
	if (fault == FAULT_MOVES_STUCK && sim_chance(100))
		return SECONDS(SIDECAR_GRACE_S + 100);
	if ((fault == FAULT_SIDECAR_STRIPPED || fault == FAULT_IMAGE_SET_BACK) && sim_chance(100))
		return SECONDS(1200);
	return sim_chance(600) ? sim_range(SECONDS(1), SECONDS(50)) : sim_range(SECONDS(50), SECONDS(240));
}

static void add_incident(struct step step)
{
	struct incident *incident = &faults.incidents[faults.count++];
	bool is_possible = step.fault != FAULT_PAUSED || world.owners[0].kind == OWNER_GROUP;

	incident->fault = is_possible ? step.fault : FAULT_TICDC_RESTARTS;
	incident->moment = step.moment;
	incident->aim = step.aim;
	incident->duration_ms = draw_duration_ms(incident->fault);
	if (incident->moment == MOMENT_ANY)
		schedule(incident, sim_range(SECONDS(20), SECONDS(120)));
}

static enum moment draw_moment(void)
{
	return (enum moment)sim_range(0, MOMENT_COUNT - 1);
}

void faults_draw(void)
{
	/* Faults matter most when they meet, so a life prefers one moment. */
	enum moment usual_moment = draw_moment();
	int count = (int)sim_range(0, FAULTS_MAX);

	memset(&faults, 0, sizeof(faults));
	faults.last_version = FIRST_VERSION + 1;
	if (count >= 2 && sim_chance(300)) {
		const struct step *story = stories[sim_range(0, sizeof(stories) / sizeof(stories[0]) - 1)];

		add_incident(story[0]);
		add_incident(story[1]);
	}
	while (faults.count < count) {
		enum fault fault = (enum fault)sim_range(0, FAULT_COUNT - 1);

		add_incident((struct step){fault, sim_chance(600) ? usual_moment : draw_moment(), AIM_ANY});
		faults.incidents[faults.count - 1].moments_to_skip = sim_chance(250);
	}
}
