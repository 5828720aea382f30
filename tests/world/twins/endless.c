/* Finds the stalls that never end, and says whether docs/reference/exceptions.md has their cause.
 *
 * No life is endless, so two moments stand in for that: the last moment of the faults that last, and the life's end. */
#include "twins.h"

#include "../judges/rollout.h"

#define FAULTS_LAST_UNTIL_MS (CALM_MS + LASTING_MS - SECOND) /* no fault begins before CALM_MS */
#define REPLACEMENT_MS SECONDS(240)			     /* for the slowest pod of a story to start and join */

/* ---- the three causes ---- */

/* The truth is sampled at each tick, and a look can come between two ticks. A span of 0 would then hold no sample, so
 * that even a pod without a sidecar would count as watched. */
static bool is_watched(const struct pod *pod)
{
	return has_watched(pod, TICK_MS);
}

/* True if no capture takes work, and an ordered StatefulSet creates no pod behind this lost or unready pod. */
static bool holds_back_replacement(const struct pod *pod, int feed)
{
	bool is_in_way = pod->owner->is_ordered && !pod->is_shown_ready;

	(void)feed;
	return is_in_way && is_pod_missing() && !has_destination(pod);
}

static bool would_restart_cure(const struct pod *pod, int feed)
{
	if (has_trouble(pod, TROUBLE_QUEUE_BLOCKED))
		return feed == SICK_FEED || world.ticdc.feeds[feed].cannot_start;
	return feed == SICK_FEED && has_trouble(pod, TROUBLE_SINK_HUNG);
}

static bool sidecar_sees_classic_hang(const struct pod *pod)
{
	bool has_working_sidecar = pod->flaw == FLAW_NONE && has_been_sound(pod, TICK_MS);

	return has_working_sidecar && world.traits.arch == CLASSIC && has_trouble(pod, TROUBLE_TICDC_HUNG);
}

/* True if the manual promises that the pod's request goes to the hook. */
static bool may_go_to_hook(const struct pod *pod)
{
	bool is_requested = story.requests.count > 1 || story.requests.ordinal == pod->ordinal;
	bool is_cause_seen = is_watched(pod) || sidecar_sees_classic_hang(pod);

	if (!story.has[FEATURE_REQUESTS] || story.has_plain_request || !is_requested || !has_trouble(pod, TROUBLE_SINK_HUNG))
		return false;
	return is_cause_seen && budget_allows_eviction(pod) && !is_pod_missing();
}

static bool resigns_for_another_client(const struct pod *pod)
{
	return has_trouble(pod, TROUBLE_RESIGNING) && is_serving(&pod->ticdc) && truth_of(pod)->wanted_ms == NEVER;
}

/* True if the pod is sick, and no user is going to delete it for that. */
static bool is_left_sick(const struct pod *pod, int feed)
{
	bool is_sick = is_deadlocked(pod) || would_restart_cure(pod, feed) || resigns_for_another_client(pod);

	return story.is_unattended && is_sick && !pod_is_terminating(pod) && !may_go_to_hook(pod);
}

static bool is_out_for_good(const struct pod *pod)
{
	return pod->node_lost_ms != NEVER || has_trouble(pod, TROUBLE_SIDECAR_HUNG) || has_trouble(pod, TROUBLE_CRASH_LOOP);
}

/* True if a rolling update or node drains are on their way to the sick pod, and such a pod holds them up. */
static bool is_cure_held_up(const struct pod *pod)
{
	if (!story.has[FEATURE_ROLLING_UPDATE] && !story.has[FEATURE_NODE_DRAINS])
		return false;
	return is_out_for_good(pod) || has_other_pod(pod, is_out_for_good);
}

static bool awaits_curing_restart(const struct pod *pod, int feed)
{
	if (!is_left_sick(pod, feed))
		return false;
	return story.has[FEATURE_ROLLOUT] || truth_of(pod)->is_requested || is_cure_held_up(pod);
}

/* True if a maintainer is stuck in the pod, and neither its sidecar nor the controller can read that. */
static bool hides_stuck_maintainer(const struct pod *pod, int feed)
{
	bool is_stuck = world.ticdc.feeds[feed].is_stuck && maintainer_stuck_since_ms(pod) != NEVER;

	return is_stuck && (is_ticdc_silent(pod) || (!is_watched(pod) && !is_undisturbed()));
}

/* Add no cause to make a seed pass. A stall that never ends is a fault of the product. */
static const struct {
	const char *cause; /* an anchor of docs/reference/exceptions.md */
	const char *count;
	bool (*applies)(const struct pod *pod, int feed);
} causes[] = {
	{.cause = "two-orderedready-pods", "endless: no replacement starts", holds_back_replacement},
	{.cause = "a-restart-that-would-fix-a-stall-has-to-wait", "endless: a curing restart waits", awaits_curing_restart},
	{.cause = "a-ddl-hangs-a-maintainer", "endless: a hung maintainer cannot be seen", hides_stuck_maintainer},
};

static const char *find_cause(int feed)
{
	for (size_t i = 0; i < sizeof(causes) / sizeof(causes[0]); i++)
		FOR_EACH_REPLICA (pod)
			if (causes[i].applies(pod, feed))
				return causes[i].count;
	return NULL;
}

/* ---- the two moments ---- */

/* True if a grace period has yet to end a pod, or its replacement is on its way. */
static bool is_pod_being_replaced(void)
{
	FOR_EACH_POD (pod) {
		bool has_just_ended = pod->ended_ms == NEVER || is_recent(pod->ended_ms, REPLACEMENT_MS);

		if (pod->owner && pod_is_terminating(pod) && pod->node_lost_ms == NEVER && has_just_ended)
			return true;
	}
	return false;
}

/* A stall counts as endless if it is at least least_ms old. */
static void look(struct last_look looks[GROUP_COUNT], int64_t least_ms)
{
	for (int feed = 0; feed < FEEDS; feed++) {
		struct last_look *last = &looks[group_of(feed)];
		const char *cause;

		last->is_stalled |= stall_age_ms(feed) > 0;
		if (stall_age_ms(feed) < least_ms)
			continue;
		cause = find_cause(feed);
		sim_trace("twins", "* the stall of %s does not end (%s)", changefeed_names[feed],
			  cause ? cause : "no cause");
		if (cause)
			last->listed_cause = cause;
		else
			last->lacks_cause = true;
	}
}

static void look_beside_faults(void *userdata)
{
	look(userdata, is_pod_being_replaced() ? NEVER : SECONDS(120));
}

void endless_watch(struct last_looks *looks)
{
	if (story.is_lasting)
		sim_after(FAULTS_LAST_UNTIL_MS, look_beside_faults, looks->beside_faults);
}

void endless_look_at_end(struct last_looks *looks)
{
	look(looks->at_end, SECONDS(60));
}

static void judge_moment(const struct last_look with[GROUP_COUNT], const struct last_look without[GROUP_COUNT])
{
	for (enum group group = 0; group < GROUP_COUNT; group++) {
		if (without[group].is_stalled)
			continue;
		if (with[group].lacks_cause)
			sim_fail("twins: a %s table's stall never ends, and it ends without ticdc-drain", group_name(group));
		else if (with[group].listed_cause)
			sim_count(with[group].listed_cause);
	}
}

void endless_judge(const struct last_looks *with, const struct last_looks *without)
{
	judge_moment(with->beside_faults, without->beside_faults);
	judge_moment(with->at_end, without->at_end);
}
