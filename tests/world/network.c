/* The way from each pod to the API server, and an API server that restarts. */
#include "commands.h"

#define LOSS_PERMILLE 120

static bool is_api_server_starting(void)
{
	return sim_now_ms() < later(world.pods_served_ms, world.requests_served_ms);
}

bool is_cut_from_api_server(const struct pod *pod)
{
	if (has_trouble(pod, TROUBLE_NO_TOKEN) || has_trouble(pod, TROUBLE_QUOTA_FULL))
		return true;
	return is_api_server_starting() || has_trouble(pod, TROUBLE_API_REFUSED) || has_trouble(pod, TROUBLE_API_SILENT) ||
	       has_trouble(pod, TROUBLE_API_LOSSY);
}

/* A link stalls the watches of one kind, or of all kinds. */
static void stall_watches(struct pod *pod, enum trouble trouble, const char *plural)
{
	if (!has_trouble(pod, trouble))
		return;
	pod->link.stale_plural = pod->link.stale_until_ms ? NULL : plural;
	pod->link.stale_until_ms = sim_now_ms() + 10 * TICK_MS;
}

static void update_link(struct pod *pod)
{
	int permille = has_trouble(pod, TROUBLE_API_LOSSY) ? LOSS_PERMILLE : 0;

	pod->link = (struct api_link){
		.is_refused = has_trouble(pod, TROUBLE_API_REFUSED) || sim_now_ms() < world.api_started_ms,
		.is_silent = has_trouble(pod, TROUBLE_API_SILENT),
		.latency_ms = world.traits.latency_ms,
		.lost_request_permille = permille,
		.lost_response_permille = permille,
		.late_request_permille = permille,
		.late_response_permille = permille,
		.error_permille = permille,
	};
	stall_watches(pod, TROUBLE_STALE_PODS, "pods");
	stall_watches(pod, TROUBLE_STALE_REQUESTS, "drainrequests");
	stall_watches(pod, TROUBLE_STALE_TEMPLATES, "sidecartemplates");
}

void network_tick(void)
{
	FOR_EACH_POD (pod)
		if (pod->ended_ms == NEVER && pod_has_sidecar(pod))
			update_link(pod);
}

void network_restart_api_server(int64_t down_ms)
{
	world.api_started_ms = sim_now_ms() + down_ms;
	world.pods_served_ms = world.api_started_ms + sim_range(0, SECONDS(10));
	world.requests_served_ms = world.api_started_ms + sim_range(0, SECONDS(10));
	world.api_refuses_all_verbs = sim_chance(500);
	world.busy_until_ms = later(world.busy_until_ms, world.api_started_ms);
	network_tick();
	api_compact();
}

/* An API server that starts has not loaded RBAC, and then has no caches: see
 * tests/fakes/kube_sim/faults.py. */
json_t *network_refuse(const struct api_request *request)
{
	int64_t served_ms = is_equal(request->plural, "pods") ? world.pods_served_ms : world.requests_served_ms;
	bool needs_cache = request->verb == TD_KUBE_LIST || request->verb == TD_KUBE_WATCH;
	bool creates_drain_request = request->verb == TD_KUBE_CREATE && is_equal(request->plural, "drainrequests");

	if (sim_now_ms() < world.api_started_ms / 2 + served_ms / 2)
		return api_status(403, "Forbidden",
				  "%s is forbidden: User \"drain\" cannot get resource \"%s\" in the namespace \"%s\"",
				  request->plural, request->plural, API_NAMESPACE);
	if (sim_now_ms() < served_ms && (needs_cache || world.api_refuses_all_verbs))
		return api_status(429, "TooManyRequests", "storage is (re)initializing");
	if (has_trouble(sender_of(request), TROUBLE_NO_TOKEN))
		return api_status(401, "Unauthorized", "Unauthorized");
	if (has_trouble(sender_of(request), TROUBLE_QUOTA_FULL) && creates_drain_request)
		return api_status(403, "Forbidden", "drainrequests.drain.ticdc.dev is forbidden: exceeded quota: objects");
	if (daemon_refusal && !command_of(request))
		return daemon_refusal(request);
	return command_refusal && command_of(request) ? command_refusal(request) : NULL;
}
