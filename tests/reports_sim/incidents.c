/* What users do to the pods, and what goes wrong meanwhile.
 *
 * A life has a few episodes. Each is an action on a pod, with faults shortly before and after it.
 * Half of the faults hit that pod, and the others mostly hit the pods that would help it. */
#include "world.h"

#include "base/json.h"
#include "base/memory.h"

#include <stdio.h>
#include <string.h>

#define EPISODES_MAX 4
#define FAULTS_MAX 4			/* of an episode */
#define INCIDENTS_SPAN_MS (70 * SECOND) /* in which episodes begin */
#define REQUEST_PATIENCE_MS (200 * SECOND)

struct incident {
	const struct kind *kind;
	int ordinal;
	int64_t span_ms;
};

struct kind {
	const char *name;
	int weight;
	void (*begin)(struct pod *pod, const struct incident *incident);
	enum trouble trouble; /* for begin_trouble */
};

static int pending_requests;

static struct pod *find_pod(int ordinal)
{
	FOR_EACH_POD (pod)
		if (pod->ordinal == ordinal && pod->ended_ms == NEVER)
			return pod;
	return NULL;
}

/* ---- what users and kubelets do ---- */

static void delete_pod(struct pod *pod, const struct incident *incident)
{
	(void)incident;
	pod_delete(pod, world.grace_s);
}

static void delete_with_coordinator(struct pod *pod, const struct incident *incident)
{
	delete_pod(pod, incident);
	if (world.ticdc.coordinator != NOBODY)
		delete_pod(world.capture_pods[world.ticdc.coordinator], incident);
}

static void restart_sandbox(struct pod *pod, const struct incident *incident)
{
	(void)incident;
	container_restart(pod, &pod->ticdc);
	container_restart(pod, &pod->sidecar);
}

static void restart_ticdc(struct pod *pod, const struct incident *incident)
{
	(void)incident;
	container_restart(pod, &pod->ticdc);
}

struct request {
	char name[32];
	struct pod *pod;
	int64_t applied_ms;
};

/* The user looks at the request now and then. TiCDC makes use of a drained pod again only after a
 * restart, so the user ends that with a deletion, or TiCDC happens to restart. */
static void follow_request(void *userdata)
{
	struct request *request = userdata;
	const json_t *status = td_json_get_path(api_get("drainrequests", request->name), "status");
	bool is_drained = td_json_string_equals(status, "phase", "Drained");
	bool is_open = !td_json_get_path(status, "completionTime");

	if (is_open && !is_drained && sim_now_ms() < request->applied_ms + REQUEST_PATIENCE_MS) {
		sim_after(sim_range(SECOND, 20 * SECOND), follow_request, request);
		return;
	}
	pending_requests--;
	if (!is_open || request->pod->ended_ms != NEVER)
		return;
	if (is_drained && sim_chance(400))
		container_kill(request->pod, &request->pod->ticdc);
	else
		pod_delete(request->pod, world.grace_s);
}

static void apply_request(struct pod *pod, const struct incident *incident)
{
	static int count;
	struct request *request = td_alloc(sizeof(*request));
	json_t *spec = json_pack("{s:s}", "podName", pod->name);

	if (sim_chance(200))
		(void)json_object_set_new(spec, "timeoutSeconds", json_integer(incident->span_ms / SECOND + 1));
	if (sim_chance(150))
		(void)json_object_set_new(spec, "dryRun", json_true());
	*request = (struct request){.pod = pod, .applied_ms = sim_now_ms()};
	(void)snprintf(request->name, sizeof(request->name), "request-%d", ++count);
	(void)api_create("drainrequests",
			 json_pack("{s:s, s:s, s:{s:s}, s:o}", "apiVersion", "drain.ticdc.dev/v1alpha1", "kind",
				   "DrainRequest", "metadata", "name", request->name, "spec", spec));
	pending_requests++;
	sim_after(sim_range(SECOND, 20 * SECOND), follow_request, request);
}

static const struct kind actions[] = {
	{.name = "a deletion", .weight = 10, .begin = delete_pod},
	{.name = "a deletion together with the coordinator's pod", .weight = 3, .begin = delete_with_coordinator},
	{.name = "a DrainRequest", .weight = 6, .begin = apply_request},
	{.name = "a new sandbox", .weight = 2, .begin = restart_sandbox},
	{.name = "a restart of TiCDC's container", .weight = 1, .begin = restart_ticdc},
	{0},
};

/* ---- what goes wrong ---- */

static void begin_trouble(struct pod *pod, const struct incident *incident)
{
	int64_t *until_ms = &pod->trouble_until_ms[incident->kind->trouble];

	if (*until_ms < sim_now_ms() + incident->span_ms)
		*until_ms = sim_now_ms() + incident->span_ms;
}

static void begin_trouble_everywhere(struct pod *pod, const struct incident *incident)
{
	(void)pod;
	FOR_EACH_POD (each)
		begin_trouble(each, incident);
}

static void kill_daemon(struct pod *pod, const struct incident *incident)
{
	(void)incident;
	sidecar_kill_daemon(pod);
}

static void freeze_daemon(struct pod *pod, const struct incident *incident)
{
	sidecar_freeze(pod, sim_now_ms() + incident->span_ms / 3);
}

static void hang_sidecar(struct pod *pod, const struct incident *incident)
{
	if (!pod->daemon || is_frozen(pod->daemon))
		return;
	begin_trouble(pod, incident);
	sidecar_freeze(pod, sim_now_ms() + incident->span_ms);
}

static void kill_sidecar(struct pod *pod, const struct incident *incident)
{
	(void)incident;
	container_kill(pod, &pod->sidecar);
}

static void begin_crash_loop(struct pod *pod, const struct incident *incident)
{
	begin_trouble(pod, incident);
	kill_sidecar(pod, incident);
}

static void kill_ticdc(struct pod *pod, const struct incident *incident)
{
	(void)incident;
	container_kill(pod, &pod->ticdc);
}

static void change_coordinator(struct pod *pod, const struct incident *incident)
{
	(void)pod;
	(void)incident;
	if (world.ticdc.coordinator != NOBODY)
		ticdc_resign(&world.ticdc);
}

static void shorten_grace(struct pod *pod, const struct incident *incident)
{
	if (pod->deleted_ms != NEVER)
		pod_delete(pod, sim_chance(200) ? 0 : 5 + incident->span_ms / SECOND / 2);
}

static void lose_node(struct pod *pod, const struct incident *incident)
{
	(void)incident;
	pod_lose_node(pod);
}

static void lose_kubelet(struct pod *pod, const struct incident *incident)
{
	begin_trouble(pod, incident);
	if (!pod->is_removed)
		(void)api_patch("pods", pod->name, pod_not_ready_patch(pod));
}

static void restart_api_server(struct pod *pod, const struct incident *incident)
{
	(void)pod;
	world.api_started_ms = sim_now_ms() + incident->span_ms / 8;
	world.pods_served_ms = world.api_started_ms + sim_range(0, 10 * SECOND);
	world.requests_served_ms = world.api_started_ms + sim_range(0, 10 * SECOND);
	api_compact();
}

static const struct kind faults[] = {
	{.name = "a daemon is killed", .weight = 4, .begin = kill_daemon},
	{.name = "a daemon stands still", .weight = 4, .begin = freeze_daemon},
	{.name = "a sidecar is killed", .weight = 8, .begin = kill_sidecar},
	{.name = "TiCDC is killed", .weight = 4, .begin = kill_ticdc},
	{.name = "TiCDC's coordinator changes", .weight = 2, .begin = change_coordinator},
	{.name = "a grace period is shortened", .weight = 3, .begin = shorten_grace},
	{.name = "a node is lost", .weight = 1, .begin = lose_node},
	{.name = "the API server restarts", .weight = 3, .begin = restart_api_server},
	{"a sidecar is in a crash loop", 6, begin_crash_loop, TROUBLE_CRASH_LOOP},
	{"a whole sidecar hangs", 5, hang_sidecar, TROUBLE_SIDECAR_HUNG},
	{"the API server refuses a pod", 2, begin_trouble, TROUBLE_API_REFUSED},
	{"packets to the API server vanish", 3, begin_trouble, TROUBLE_API_SILENT},
	{"API requests are lost or late", 5, begin_trouble, TROUBLE_API_LOSSY},
	{"a watch of pods is stale", 3, begin_trouble, TROUBLE_STALE_PODS},
	{"a watch of DrainRequests is stale", 4, begin_trouble, TROUBLE_STALE_REQUESTS},
	{"all watches of DrainRequests are stale", 3, begin_trouble_everywhere, TROUBLE_STALE_REQUESTS},
	{"only a kubelet is lost", 2, lose_kubelet, TROUBLE_KUBELET_LOST},
	{"TiCDC hangs", 2, begin_trouble, TROUBLE_TICDC_HUNG},
	{"requests to TiCDC are lost or late", 2, begin_trouble, TROUBLE_TICDC_LOSSY},
	{0},
};

/* ---- the API server's troubles ---- */

static void update_link(struct pod *pod)
{
	struct api_link *link = &pod->link;
	bool has_stale_pods = has_trouble(pod, TROUBLE_STALE_PODS);
	bool has_stale_requests = has_trouble(pod, TROUBLE_STALE_REQUESTS);
	int permille = has_trouble(pod, TROUBLE_API_LOSSY) ? 120 : 0;

	*link = (struct api_link){.is_refused = has_trouble(pod, TROUBLE_API_REFUSED) || sim_now_ms() < world.api_started_ms,
				  .is_silent = has_trouble(pod, TROUBLE_API_SILENT),
				  .latency_ms = world.latency_ms,
				  .lost_request_permille = permille,
				  .lost_response_permille = permille,
				  .late_request_permille = permille,
				  .late_response_permille = permille,
				  .error_permille = permille};
	if (has_stale_pods != has_stale_requests)
		link->stale_plural = has_stale_pods ? "pods" : "drainrequests";
	if (has_stale_pods || has_stale_requests)
		link->stale_until_ms = sim_now_ms() + 10 * TICK_MS;
}

void incidents_tick(void)
{
	FOR_EACH_POD (pod)
		if (pod->ended_ms == NEVER)
			update_link(pod);
}

/* An API server that starts: see tests/fakes/kube_sim/faults.py. */
json_t *incidents_refuse(const struct api_request *request)
{
	int64_t served_ms = strcmp(request->plural, "pods") == 0 ? world.pods_served_ms : world.requests_served_ms;
	bool needs_cache = request->verb == TD_KUBE_LIST || request->verb == TD_KUBE_WATCH;

	if (sim_now_ms() < (world.api_started_ms + served_ms) / 2)
		return api_status(403, "Forbidden", "%s is forbidden", request->plural);
	if (sim_now_ms() < served_ms && needs_cache)
		return api_status(429, "TooManyRequests", "storage is (re)initializing");
	return NULL;
}

/* ---- drawing them ---- */

static void begin_incident(void *userdata)
{
	const struct incident *incident = userdata;
	struct pod *pod = find_pod(incident->ordinal);

	if (!pod)
		return;
	sim_count(incident->kind->name);
	sim_trace(pod->name, "* %s (span: %.1f s)", incident->kind->name, (double)incident->span_ms / SECOND);
	incident->kind->begin(pod, incident);
}

static const struct kind *draw_kind(const struct kind *kinds)
{
	int64_t total = 0, draw;

	for (const struct kind *kind = kinds; kind->name; kind++)
		total += kind->weight;
	for (draw = sim_range(1, total); draw > kinds->weight; kinds++)
		draw -= kinds->weight;
	return kinds;
}

/* Returns the time at which it is over. */
static int64_t schedule(const struct kind *kinds, int ordinal, int64_t at_ms)
{
	struct incident *incident = td_alloc(sizeof(*incident));

	*incident =
		(struct incident){draw_kind(kinds), ordinal, sim_range(SECOND, sim_chance(400) ? 90 * SECOND : 30 * SECOND)};
	sim_after(at_ms - sim_now_ms(), begin_incident, incident);
	return at_ms + incident->span_ms;
}

int64_t incidents_draw(int64_t from_ms)
{
	int last_ordinal = 0, ordinal = 0;
	int64_t over_ms = from_ms;

	FOR_EACH_POD (pod)
		last_ordinal = (int)later(last_ordinal, pod->ordinal);
	for (int64_t episodes = sim_range(1, EPISODES_MAX); episodes > 0; episodes--) {
		int64_t at_ms = from_ms + 10 * SECOND + sim_range(0, INCIDENTS_SPAN_MS);

		if (over_ms == from_ms || sim_chance(600)) /* else the same pod again */
			ordinal = (int)sim_range(0, last_ordinal);
		(void)schedule(actions, ordinal, at_ms);
		over_ms = later(over_ms, at_ms + SECOND);
		for (int64_t count = sim_range(0, FAULTS_MAX); count > 0; count--) {
			int victim = sim_chance(500) ? ordinal : (int)sim_range(0, sim_range(0, last_ordinal));
			int64_t offset_ms = sim_range(-10 * SECOND, sim_chance(500) ? 10 * SECOND : 50 * SECOND);

			over_ms = later(over_ms, schedule(faults, victim, at_ms + offset_ms));
		}
	}
	return over_ms;
}

bool incidents_are_pending(void)
{
	return pending_requests > 0;
}
