/* What the users of a story do. None of them looks at a report or helps a drain.
 *
 * In the twin, a request with restartAfterSeconds is a deletion. A rollout is a rolling update, and so are requests for
 * all pods. A rolling update waits until each new capture has joined, because a careless twin would be easy to beat. */
#include "twins.h"

#include "../judges/truth.h"

#define EVICTION_RETRY_MS SECONDS(5) /* as in kubectl drain */
#define SUCCESSOR_MS SECONDS(7)	     /* from the deletion of a pod without a hook */
#define LOOK_MS SECONDS(60)	     /* between two looks at a cluster that stands still */
#define USERS_DONE_MS SECONDS(3600)

/* Runs a user's next step later, and keeps the life going until then. */
static void continue_after(int64_t delay_ms, td_timer_fn step, void *userdata)
{
	if (sim_now_ms() > USERS_DONE_MS)
		sim_abort("twins: a user still waits after an hour");
	world.busy_until_ms = later(world.busy_until_ms, sim_now_ms() + delay_ms + SECOND);
	sim_after(delay_ms, step, userdata);
}

static struct pod *pod_at(int ordinal)
{
	FOR_EACH_REPLICA (pod)
		if (pod->ordinal == ordinal % story.replicas)
			return pod;
	return NULL;
}

/* ---- node drains, one node after the other ---- */

static void drain_next_node(void *userdata);

static void drain_node(void *userdata)
{
	struct pod *pod = userdata;

	if (!pod || pod->is_removed) {
		continue_after(SECOND, drain_next_node, NULL);
		return;
	}
	if (budget_allows_eviction(pod)) {
		note_mishap(MISHAP_POD, 0);
		pod_delete(pod);
	} else {
		sim_count(REPEATED_EVICTION);
	}
	continue_after(EVICTION_RETRY_MS, drain_node, pod);
}

static void drain_next_node(void *userdata)
{
	static int drained;
	int ordinal = (story.node_drains.ordinal + drained) % story.replicas;

	(void)userdata;
	if (drained++ == story.node_drains.count)
		return;
	sim_trace("person", "drains the node of ticdc-%d", ordinal);
	drain_node(pod_at(ordinal));
}

/* ---- a rolling update of the StatefulSet ---- */

/* Replaces the pods that were created before the time to which userdata points. */
static void roll_pods(void *userdata)
{
	const int64_t *began_ms = userdata;

	if (owners_roll(*began_ms))
		continue_after(SECOND, roll_pods, userdata);
}

/* ---- a resignation that hangs ---- */

/* Any client can ask a classic owner to resign beside a silent Kafka broker. The user's fix is to delete its pod. */
static void look_for_hung_resignation(void *userdata)
{
	static const struct pod *suspect;
	struct pod *owner = cluster_has_coordinator() ? world.capture_pods[world.ticdc.coordinator] : NULL;
	bool hangs = owner && has_trouble(owner, TROUBLE_RESIGNING) && truth_of(owner)->wanted_ms == NEVER;

	if (hangs && owner == suspect) {
		sim_trace("person", "deletes %s, whose resignation hangs", owner->name);
		note_mishap(MISHAP_POD, 0);
		pod_delete(owner);
	}
	suspect = hangs ? owner : NULL;
	if (sim_now_ms() < LASTING_MS)
		sim_after(LOOK_MS, look_for_hung_resignation, userdata);
}

/* ---- with ticdc-drain ---- */

static void apply_requests(void *userdata)
{
	(void)userdata;
	for (int i = 0; i < story.requests.count; i++) {
		const struct pod *pod = pod_at(story.requests.ordinal + i);

		if (!pod)
			continue;
		sim_trace("person", "asks for the restart of %s after %d s", pod->name, story.restart_after_s);
		(void)api_create("drainrequests",
				 json_pack("{s:{s:s}, s:{s:s, s:i}}", "metadata", "name", pod->name, "spec", "podName",
					   pod->name, "restartAfterSeconds", story.restart_after_s));
	}
}

static void begin_rollout(void *userdata)
{
	struct version version = world.release.version;

	(void)userdata;
	if (!story.is_first_rollout)
		version.text++;
	release_apply(MODE_ALL_PODS, version);
}

/* ---- in the twin ---- */

/* No drain begins during an election. A restart that did would hide its stall in that of the election. */
static void roll_requested_pods(void *userdata)
{
	const int64_t *cutoff_ms = userdata;

	if (!cluster_has_coordinator() || owners_roll(*cutoff_ms))
		continue_after(SECOND, roll_requested_pods, userdata);
}

static void delete_requested_pods(void *userdata)
{
	static int64_t cutoff_ms;
	struct pod *pod = pod_at(story.requests.ordinal);

	(void)userdata;
	/* A pod without a sidecar stops before a helper takes its request up, so that request restarts its successor. */
	cutoff_ms = sim_now_ms();
	FOR_EACH_REPLICA (each)
		if (story.is_first_rollout && pod_is_terminating(each))
			cutoff_ms = sim_now_ms() + SUCCESSOR_MS;
	if (story.requests.count > 1)
		roll_requested_pods(&cutoff_ms);
	else if (pod)
		pod_delete(pod);
}

void users_set_up(bool has_ticdc_drain)
{
	if (story.is_lasting && !story.is_unattended)
		sim_after(CALM_MS, look_for_hung_resignation, NULL);
	if (story.has[FEATURE_NODE_DRAINS])
		continue_after(story.node_drains.at_ms, drain_next_node, NULL);
	if (story.has[FEATURE_ROLLING_UPDATE])
		continue_after(story.rolling_update_ms, roll_pods, &story.rolling_update_ms);
	if (story.has_plain_request && has_ticdc_drain)
		incidents_add((struct incident){.kind = INCIDENT_PLAIN_REQUEST,
						.ordinal = story.requests.ordinal,
						.at_ms = story.requests.at_ms,
						.span_ms = LASTING_MS});
	if (story.has[FEATURE_REQUESTS] && !story.has_plain_request)
		continue_after(story.requests.at_ms, has_ticdc_drain ? apply_requests : delete_requested_pods, NULL);
	if (story.has[FEATURE_ROLLOUT])
		continue_after(story.rollout_ms, has_ticdc_drain ? begin_rollout : roll_pods, &story.rollout_ms);
}
