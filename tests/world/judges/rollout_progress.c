/* Rule 6, for replication: the changefeeds that replicated when a rollout began have advanced
 * recently whenever its next drain begins, and when it is finished. This holds also for a controller
 * that has just started. */
#include "rollout.h"

#define REPLICATING_MS SECONDS(5) /* the largest lag of a changefeed that surely replicates */
#define RECENT_MS SECONDS(15)
#define STEP_MAX_MS SECONDS(60) /* a checkpoint that advances in steps gets the time of a step on top */
#define POLL_GAP_MS SECONDS(10)
#define OUT_OF_REACH_MS SECONDS(25) /* from then on the rollout may go on without the changefeeds */

static struct {
	int64_t began_ms; /* 0: no rollout runs */
	bool has_replaced;
	int64_t listable_ms;	 /* the last time at which the changefeeds could surely be listed */
	int64_t out_of_reach_ms; /* the last time at which that was OUT_OF_REACH_MS ago */
	struct {
		bool is_watched;
		int64_t checkpoint_ms, advanced_ms;
		int64_t paused_ms; /* the last time at which it had stood still for a while */
	} feeds[FEEDS_MAX];
} progress;

/* True if a request for the list of changefeeds may fail. */
static bool may_list_fail(void)
{
	if (is_cut_from_ticdc() || !cluster_has_coordinator())
		return true;
	FOR_EACH_REPLICA (pod)
		if (!is_serving(&pod->ticdc) || is_ticdc_silent(pod))
			return true;
	return false;
}

void progress_step(void)
{
	note_if(!may_list_fail(), &progress.listable_ms);
	note_if(!is_recent(progress.listable_ms, OUT_OF_REACH_MS), &progress.out_of_reach_ms);
	for (int i = 0; i < FEEDS; i++) {
		if (world.checkpoint_ms[i] == progress.feeds[i].checkpoint_ms)
			continue;
		note_if(!is_recent(progress.feeds[i].advanced_ms, SECOND), &progress.feeds[i].paused_ms);
		progress.feeds[i].checkpoint_ms = world.checkpoint_ms[i];
		progress.feeds[i].advanced_ms = sim_now_ms();
	}
}

void progress_reset(void)
{
	progress.began_ms = 0;
	progress.has_replaced = false;
}

void progress_note_action(const struct api_request *request, bool is_eviction)
{
	progress.has_replaced |= progress.began_ms && is_eviction;
	if (progress.began_ms || request->sent_ms < world.release.changed_ms + FRESH_MS || !is_undisturbed())
		return;
	progress.began_ms = sim_now_ms();
	for (int i = 0; i < FEEDS; i++)
		progress.feeds[i].is_watched = is_recent(world.checkpoint_ms[i], REPLICATING_MS);
}

static bool has_escape(const struct api_request *request)
{
	bool was_out_of_reach = progress.out_of_reach_ms >= request->sent_ms - POLL_GAP_MS - FRESH_MS;

	return world.release.mode != MODE_ALL_PODS || was_out_of_reach;
}

/* The earliest advance on which the request may rest. It must also have come after the last pod. */
static int64_t earliest_advance_ms(int feed, const struct api_request *request)
{
	bool had_step = progress.feeds[feed].paused_ms >= progress.feeds[feed].advanced_ms - POLL_GAP_MS;
	int64_t earliest_ms = request->sent_ms - FRESH_MS - RECENT_MS - (had_step ? STEP_MAX_MS : POLL_GAP_MS);

	FOR_EACH_REPLICA (pod)
		if (pod->is_shown_ready && pod->ready_since_ms < request->sent_ms - FRESH_MS)
			earliest_ms = later(earliest_ms, pod->ready_since_ms);
	return earliest_ms;
}

void judge_progress(const char *what, const struct api_request *request)
{
	if (!progress.has_replaced || has_escape(request))
		return;
	for (int i = 0; i < FEEDS; i++)
		if (progress.feeds[i].is_watched && progress.feeds[i].advanced_ms < earliest_advance_ms(i, request))
			sim_object("rule 6: %s, but %s has not advanced since %.1f", what, changefeed_names[i],
				   (double)progress.feeds[i].advanced_ms / SECOND);
}
