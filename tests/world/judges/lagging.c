/* A stop that may have lost rows keeps what a repair needs. If a pod of the new architecture stops, drained or not, while
 * a changefeed aboard lags by over 10 s, its report has that changefeed.
 *
 * The checkpoint in the report is no later than the true one at the moment at which the sidecar must have read it. A
 * replay from a later checkpoint could skip lost rows. */
#include "../changefeeds.h"
#include "truth.h"

#include <stdlib.h>

#define CLEAR_LAG_MS (STILL_MS + SECONDS(2))
#define TSO_LOGICAL_BITS 18

static struct lagging_feed {
	int64_t unseen_ms;     /* the last moment at which it was not aboard, had caught up, or could not be seen */
	bool is_owed;	       /* the pod's report must have it */
	int64_t checkpoint_ms; /* when it became owed */
} lagging_feeds[PODS_MAX][FEEDS];

static bool can_see_checkpoints(const struct pod *pod)
{
	if (!capture_runs(pod->capture) || !has_watched(pod, 0) || is_recent(truth_of(pod)->faulty_ms, METRICS_MS))
		return false;
	return can_list_checkpoints();
}

static bool lags_aboard(const struct pod *pod, int feed)
{
	bool runs = !is_paused(feed) && is_listed_as_running(feed);

	return holds_work_of(pod, feed) && runs && !is_recent(world.checkpoint_ms[feed], CLEAR_LAG_MS);
}

/* A sidecar reads before it begins a drain or releases its pod, and then again and again. */
static bool must_have_read_since(const struct pod *pod, int64_t since_ms)
{
	if (!pod_is_terminating(pod))
		return false;

	bool has_released = truth_of(pod)->released_ms >= pod->deleted_ms;
	bool has_begun_drain = world.ticdc.target == pod->capture && world.ticdc.target_ms > pod->deleted_ms + TICK_MS;

	if (since_ms < pod->deleted_ms - READ_MS && (has_released || has_begun_drain))
		return true;
	return !has_released && !is_recent(later(since_ms, pod->deleted_ms), READ_MS);
}

static void observe(const struct pod *pod, int feed)
{
	struct lagging_feed *lagging = &lagging_feeds[pod - world.pods][feed];

	if (!lags_aboard(pod, feed) || !can_see_checkpoints(pod)) {
		lagging->unseen_ms = sim_now_ms();
	} else if (!lagging->is_owed && must_have_read_since(pod, lagging->unseen_ms)) {
		lagging->is_owed = true;
		lagging->checkpoint_ms = world.checkpoint_ms[feed];
	}
}

void lagging_observe(const struct pod *pod)
{
	for (int feed = 0; feed < FEEDS && world.ticdc.arch != CLASSIC; feed++)
		observe(pod, feed);
}

static void judge_entry(const struct pod *pod, int feed, const json_t *entry)
{
	const struct lagging_feed *lagging = &lagging_feeds[pod - world.pods][feed];
	int64_t true_wall_ms = sim_wall_ms() - sim_now_ms() + lagging->checkpoint_ms;
	int64_t wall_ms = (int64_t)(strtoull(text_at(entry, "checkpointTs"), NULL, 10) >> TSO_LOGICAL_BITS);

	if (!wall_ms)
		sim_fail("rows: %s stopped while %s lagged, and its report lacks that checkpoint", pod->name,
			 changefeed_names[feed]);
	else if (wall_ms > true_wall_ms)
		sim_fail("rows: the report of %s has a checkpoint of %s that is too late", pod->name,
			 changefeed_names[feed]);
	else
		sim_count("report: it had the checkpoint of a lagging changefeed");
}

void judge_lagging_changefeeds(const struct pod *pod, const json_t *status)
{
	const json_t *list = node_at(status, "laggingChangefeeds");

	if (world.ticdc.arch == CLASSIC && list)
		sim_object("the report of %s, which is classic, has lagging changefeeds", pod->name);
	/* What a daemon has read and not written ends with that daemon. */
	if (world.traits.has_old_crd || pod->last_daemon->started_ms > pod->deleted_ms)
		return;
	for (int feed = 0; feed < FEEDS; feed++)
		if (lagging_feeds[pod - world.pods][feed].is_owed)
			judge_entry(pod, feed, item_with(list, "changefeed", changefeed_names[feed]));
}
