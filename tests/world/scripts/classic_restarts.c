/* Scripts that time a healthy rolling restart of classic TiCDC, with sidecars and with a curl loop. The trace of each life
 * ends with the time that the hooks and the readiness checks have added. docs/internals/benchmarks.md compares those. */
#include "scripts.h"

#define TIMED "restart: its hooks and readiness checks were timed"
#define RESTART_S 60
#define REPLICAS 3
#define SAMPLE_MS 10

/* A move ends with TiKV's next report, which comes once a second. */
#define HEALTHY_CLASSIC                                                                                                     \
	.arch = CLASSIC, .scan_ms = SECOND, .latency_ms = 5, .kubelet_delay_ms = 1, .has_no_slow_joins = true,              \
	.silent_start_ms = 400, .pod_start_delay_ms = SECONDS(8), .has_merged_sidecars = true
#define NO_SIDECARS .first_pods = {{true}, {true}, {true}}, .new_pods_lack_sidecars = true

/* From the end of a pod's last move to the end of its hook. That is one poll, one proof and one tick of the kubelet. */
#define EMPTY_WAIT_MAX_MS 400
/* From a new capture's join until its sidecar is ready. That is one retry, and the checks that follow it. */
#define JOIN_WAIT_MAX_MS 180

static struct {
	int64_t hooks_ms, readiness_ms;
	/* For each ordinal, how long the old pod's hook has waited beside an empty capture. */
	int64_t empty_ms[REPLICAS];
	/* The same for the new pod's readiness beside a capture that has joined. */
	int64_t joined_ms[REPLICAS];
} added;

static bool passes_probe(const struct pod *pod)
{
	char text[TD_MESSAGE_MAX];

	if (!pod_has_sidecar(pod))
		return true;
	return daemon_read_readiness(pod->daemon, metrics_port(pod), text, sizeof(text)) == 200;
}

static bool has_joined(const struct pod *pod)
{
	return capture_runs(pod->capture) && world.ticdc.captures[pod->capture].listed;
}

static void time_old_pod(const struct pod *pod)
{
	if (pod->ticdc.state != CONTAINER_IN_HOOK)
		return;
	added.hooks_ms += SAMPLE_MS;
	if (is_drained(pod) && pod_has_sidecar(pod))
		added.empty_ms[pod->ordinal] += SAMPLE_MS;
	if (added.empty_ms[pod->ordinal] > EMPTY_WAIT_MAX_MS)
		sim_fail("the hook holds the empty %s for over %d ms", pod->name, EMPTY_WAIT_MAX_MS);
}

static void time_new_pod(const struct pod *pod)
{
	added.readiness_ms += SAMPLE_MS;
	added.joined_ms[pod->ordinal] += SAMPLE_MS;
	if (added.joined_ms[pod->ordinal] > JOIN_WAIT_MAX_MS)
		sim_fail("%s is not ready %d ms after its capture has joined", pod->name, JOIN_WAIT_MAX_MS);
}

static void time_restart(void *)
{
	int replaced = 0;

	FOR_EACH_REPLICA (pod) {
		if (pod->created_ms == 0)
			time_old_pod(pod);
		else if (has_joined(pod) && passes_probe(pod))
			replaced++;
		else if (has_joined(pod))
			time_new_pod(pod);
	}
	if (replaced < REPLICAS) {
		sim_after(SAMPLE_MS, time_restart, NULL);
		return;
	}
	sim_trace("world", "added by the hooks: %lld ms, by the readiness checks: %lld ms", (long long)added.hooks_ms,
		  (long long)added.readiness_ms);
	sim_count(TIMED);
}

const struct life scripts_classic_restarts[] = {
	{
		.name = "a timed classic restart keeps no pod waiting in vain",
		.shows = TIMED,
		.forbids = UNDRAINED_STOP,
		.traits = {HEALTHY_CLASSIC},
		.replicas = REPLICAS,
		.incidents = {{INCIDENT_ROLLING_RESTART, 0, AT(RESTART_S)}},
		.check = time_restart,
		.check_ms = SECONDS(RESTART_S),
	},
	{
		.name = "a timed classic restart with a curl loop",
		.shows = TIMED,
		.traits = {HEALTHY_CLASSIC, NO_SIDECARS, .has_own_hooks = true},
		.replicas = REPLICAS,
		.incidents = {{INCIDENT_ROLLING_RESTART, 0, AT(RESTART_S)}},
		.check = time_restart,
		.check_ms = SECONDS(RESTART_S),
	},
	{0},
};
