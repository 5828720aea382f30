/* Records when each checkpoint last advanced, so that the judges can tell which are still or stalled. */
#include "truth.h"

static struct history {
	int64_t value_ms, advanced_ms;
} listed[FEEDS_MAX], own[PODS_MAX][FEEDS_MAX];

static void follow(struct history *history, int64_t value_ms)
{
	note_if(value_ms > history->value_ms, &history->advanced_ms);
	history->value_ms = value_ms;
}

void checkpoints_observe(void)
{
	for (int feed = 0; feed < FEEDS; feed++) {
		follow(&listed[feed], world.checkpoint_ms[feed]);
		FOR_EACH_POD (pod)
			if (world.ticdc.arch != CLASSIC && capture_runs(pod->capture))
				follow(&own[pod - world.pods][feed], own_checkpoint_ms(pod->capture, feed));
	}
}

bool holds_table_of(const struct pod *pod, int feed)
{
	for (int number = 1; number <= TABLES; number++)
		if (piece_of(feed, number)->at == pod->capture)
			return true;
	return false;
}

static bool is_still(const struct history *history, int64_t age_ms, int64_t still_ms)
{
	return !is_recent(history->value_ms, age_ms) && !is_recent(history->advanced_ms, still_ms);
}

bool has_stood_still(int feed, int64_t age_ms, int64_t still_ms)
{
	return !is_paused(feed) && is_still(&listed[feed], age_ms, still_ms);
}

/* True if the changefeed's checkpoint is at least gap_ms behind that of its tables in the pod. */
static bool is_ahead_of_changefeed(const struct pod *pod, int feed, int64_t gap_ms)
{
	return own[pod - world.pods][feed].value_ms - listed[feed].value_ms >= gap_ms;
}

/* Only TiCDC's list tells a barrier from a hang, and only if they are far enough apart. */
static bool clearly_waits_at_barrier(const struct pod *pod, int feed)
{
	if (world.traits.hides_checkpoints || !waits_at_barrier(pod->capture, feed))
		return false;
	return is_ahead_of_changefeed(pod, feed, STILL_MS);
}

bool has_stood_still_in(const struct pod *pod, int feed, int64_t age_ms, int64_t still_ms)
{
	const struct history *history = &own[pod - world.pods][feed];

	if (world.ticdc.arch == CLASSIC || is_paused(feed) || !is_still(history, age_ms, still_ms))
		return false;
	return holds_table_of(pod, feed) && !clearly_waits_at_barrier(pod, feed);
}

bool has_own_stall(const struct pod *pod, int64_t age_ms, int64_t still_ms)
{
	for (int feed = 0; feed < FEEDS; feed++)
		if (has_stood_still_in(pod, feed, age_ms, still_ms))
			return true;
	return false;
}

bool has_own_lag(const struct pod *pod, int64_t lag_ms)
{
	for (int feed = 0; feed < FEEDS; feed++)
		if (holds_table_of(pod, feed) && !is_recent(own[pod - world.pods][feed].value_ms, lag_ms))
			return true;
	return false;
}

int64_t watched_ms(const struct pod *pod)
{
	return td_min_ms(sim_now_ms() - truth_of(pod)->wanted_ms, STALLED_MS + READ_MS);
}
