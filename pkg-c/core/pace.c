/* The pace of a drain. Work leaves in steps, so the pace is measured between two reads that showed
 * a step. It is measured over about the last minute, because small changefeeds leave first and
 * faster than a large changefeed. */
#include "core/pace.h"

#include "core/polling.h"
#include "core/timing.h"
#include "core/turn.h"
#include "core/wave.h"

/* These times apply in the state Moving. */

/* The shortest time over which a pace is measured. An ordinary drain is over by then. */
constexpr int64_t SPAN_MIN_MS = 10 * SECOND;
/* The same for the test whether moves are quick, which needs only a rough pace. */
constexpr int64_t QUICK_SPAN_MS = 3 * SECOND;
/* A move that waits for no scan takes up to 2 s, and TiCDC begins the next within 200 ms. */
constexpr int64_t QUICK_MOVE_MS = 2200;
/* Quick moves bring no batches if the tables leave within this time anyway. */
constexpr int64_t NEARLY_OVER_MS = 10 * SECOND;
/* The pace of the tables that have left first counts for so long, until the drain has its own. */
constexpr int64_t EARNED_MS = 8 * SECOND;
/* The start of the measurement moves forward in steps of this length. */
constexpr int64_t SPAN_STEP_MS = 30 * SECOND;
/* The time of the proof, after the last move has ended. */
constexpr int64_t PROOF_MS = 2 * SECOND;
/* An empty capture waits at most this long for its last moves (see proof.c). */
constexpr int64_t LAST_MOVES_MAX_MS = 13 * SECOND;

static_assert(USUAL_DRAIN_MS < SPAN_MIN_MS, "an ordinary drain is never too slow");
static_assert(QUICK_SPAN_MS < SPAN_MIN_MS, "quick moves bring batches sooner");
static_assert(USUAL_DRAIN_MS + QUICK_SPAN_MS + QUICK_MOVE_MS < EARNED_MS,
	      "the batches have no gap");
static_assert(SPAN_MIN_MS <= SPAN_STEP_MS, "a known pace stays known when its start moves");

int64_t td_core_no_progress_ms(const struct td_core *core)
{
	if (!core->pace.work_left_ms || !td_work_counts_nonzero(&core->counts))
		return 0;
	return core->polls[TD_REQUEST_COUNTS].received_ms - core->pace.work_left_ms;
}

/* Returns the last step. It is valid while pace.first is set, because any rise of the work restarts
 * the measurement. */
static struct td_pace_sample last_step(const struct td_core *core)
{
	return (struct td_pace_sample){core->pace.work_left_ms, td_work_total(&core->counts),
				       core->pace.left_moving_ms};
}

/* True if the steps since `from` span at least span_ms. */
static bool is_measured_for(const struct td_core *core, struct td_pace_sample from, int64_t span_ms)
{
	return td_has_lasted(from.at_ms, last_step(core).at_ms, span_ms);
}

static bool lacks_progress(const struct td_core *core)
{
	return td_core_no_progress_ms(core) >= TD_NO_PROGRESS_MS;
}

/* True if tables were seen to leave for long enough, and have not stopped leaving. */
static bool has_pace(const struct td_core *core)
{
	return is_measured_for(core, core->pace.first, SPAN_MIN_MS) && !lacks_progress(core);
}

/* Returns how long so much work takes to leave, at the pace between `from` and the last step. */
static int64_t leaving_ms(const struct td_core *core, struct td_pace_sample from, int64_t work)
{
	struct td_pace_sample last = last_step(core);

	return work * (last.at_ms - from.at_ms) / (from.work - last.work);
}

/* Returns when the capture will be proven empty, at the pace since `from`. */
static int64_t end_ms(const struct td_core *core, struct td_pace_sample from)
{
	struct td_pace_sample last = last_step(core);
	int64_t empty_ms = last.at_ms + leaving_ms(core, from, last.work);
	int64_t last_moves_ms = leaving_ms(core, from, BATCH_SIZE);

	/* A classic table leaves at the end of its move. Any other leaves at the start. */
	if (core->family == TD_FAMILY_CLASSIC)
		last_moves_ms = 0;
	return empty_ms + td_min_ms(last_moves_ms, LAST_MOVES_MAX_MS) + PROOF_MS;
}

/* True if the drain misses its deadline even if the reads have seen the last step late. */
static bool seems_too_slow(const struct td_core *core)
{
	struct td_pace_sample from = core->pace.first;

	if (!has_pace(core) || !core->desired.deadline_ms)
		return false;
	from.at_ms += POLL_SLOW_MS;
	return end_ms(core, from) > core->desired.deadline_ms;
}

/* True if the steps since the suspicion are too slow, too. A single pause, as for an election or a
 * large table, cannot spoil both measurements. */
static bool is_suspicion_confirmed(const struct td_core *core)
{
	const struct td_drain_pace *pace = &core->pace;

	return is_measured_for(core, pace->suspected, SPAN_MIN_MS) &&
	       end_ms(core, pace->suspected) > core->desired.deadline_ms;
}

bool td_core_is_too_slow(const struct td_core *core)
{
	return core->desired.deadline_ms && core->pace.unaided_end_ms > core->desired.deadline_ms;
}

static void add_step(struct td_drain_pace *pace, struct td_pace_sample sample)
{
	if (!pace->first.at_ms) {
		pace->first = sample;
		pace->next_first = sample;
	} else if (sample.at_ms - pace->next_first.at_ms >= SPAN_STEP_MS) {
		pace->first = pace->next_first;
		pace->next_first = sample;
	}
}

/* Records TiCDC's own pace once it is clearly too slow. Later reads may include the sidecar's
 * moves, so they do not change the record. */
static void judge_pace(struct td_core *core)
{
	struct td_drain_pace *pace = &core->pace;

	if (td_core_is_too_slow(core) || !seems_too_slow(core)) {
		pace->suspected.at_ms = 0;
	} else if (!pace->suspected.at_ms) {
		pace->suspected = last_step(core);
	} else if (is_suspicion_confirmed(core)) {
		pace->unaided_end_ms = end_ms(core, pace->first);
	}
}

static bool has_quick_moves(const struct td_core *core)
{
	struct td_pace_sample first = core->pace.first;
	struct td_pace_sample last = last_step(core);

	if (!is_measured_for(core, first, QUICK_SPAN_MS))
		return false;
	return last.moving_ms - first.moving_ms <= (first.work - last.work) * QUICK_MOVE_MS;
}

/* True if the tables that have left first were quick, and more than one batch is left. */
static bool has_earned_batches(const struct td_core *core)
{
	return !td_elapsed(core, core->last.earned_ms, EARNED_MS) &&
	       core->counts.dispatchers > BATCH_SIZE;
}

/* True if batches can gain something. Once they have begun, they go on to the end. */
static bool is_long(const struct td_core *core)
{
	return core->pace.is_quick || has_earned_batches(core) ||
	       leaving_ms(core, core->pace.first, core->counts.dispatchers) > NEARLY_OVER_MS;
}

/* True if the drain waits for another pod, which is no lack of progress. TiCDC's count alone does
 * not show a queue: it is also 1 while a single maintainer cannot finish its move. */
static bool is_queued(const struct td_core *core)
{
	return td_core_waits_for_slot(core) && core->peers.has_marked;
}

void td_pace_observe(struct td_core *core, uint32_t work_before, uint32_t own_moves)
{
	struct td_drain_pace *pace = &core->pace;
	uint32_t work = td_work_total(&core->counts);
	bool is_moving = core->state == TD_STATE_MOVING && !is_queued(core);
	/* A timeout does not end TiCDC's drain. */
	bool expects_moves = is_moving || core->state == TD_STATE_TIMED_OUT;
	/* A time without progress, or a wave, would distort the pace. */
	bool is_distorted = lacks_progress(core) || td_wave_is_wanted(core);
	int64_t unread_ms = core->clock.now_ms - core->polls[TD_REQUEST_COUNTS].received_ms;
	bool restarts = !is_moving || work > work_before || is_distorted;

	if (work < work_before || !expects_moves || !core->pace.work_left_ms)
		core->pace.work_left_ms = core->clock.now_ms;
	if (restarts) {
		*pace = (struct td_drain_pace){.work_left_ms = pace->work_left_ms,
					       .unaided_end_ms = pace->unaided_end_ms};
		return;
	}
	pace->moving_ms += unread_ms * (own_moves > BATCH_SIZE ? own_moves : BATCH_SIZE);
	if (work < work_before) {
		pace->left_moving_ms = pace->moving_ms;
		add_step(pace, last_step(core));
		pace->is_quick = has_quick_moves(core) && is_long(core);
	}
	judge_pace(core);
}

int64_t td_core_expected_end_ms(const struct td_core *core)
{
	return has_pace(core) ? end_ms(core, core->pace.first) : 0;
}

bool td_pace_wants_batches(const struct td_core *core)
{
	if (core->state != TD_STATE_MOVING || core->family != TD_FAMILY_NATIVE)
		return false;
	/* More moves do not help a drain without progress. They would only stop more tables. */
	if (td_core_waits_for_slot(core) || lacks_progress(core))
		return false;
	if (!core->desired.allows_batches)
		return false;
	return td_core_is_too_slow(core) || core->pace.is_quick || has_earned_batches(core);
}
