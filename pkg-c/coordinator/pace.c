/* The pace of a drain. Tables leave in steps, so the pace is measured between two reads that showed
 * a step. It is measured over about the last minute, because small changefeeds leave first and
 * faster than a large changefeed. */
#include "coordinator/pace.h"

#include "coordinator/polling.h"
#include "coordinator/timing.h"

/* The shortest time over which a pace is measured. An ordinary drain is over by then. */
#define SPAN_MIN_MS (10 * SECOND)
/* The start of the measurement moves forward in steps of this length. */
#define SPAN_STEP_MS (30 * SECOND)
/* The time of the proof, after the last move has ended. */
#define PROOF_MS (2 * SECOND)
/* An empty capture waits at most this long for its last moves (see proof.c). */
#define LAST_MOVES_MAX_MS (13 * SECOND)

int64_t td_core_standstill_ms(const struct td_core *core)
{
	if (!core->work_left_ms || !td_work_counts_nonzero(&core->counts))
		return 0;
	return core->polls[TD_REQUEST_COUNTS].received_ms - core->work_left_ms;
}

static int64_t measured_ms(const struct td_drain_pace *pace)
{
	return pace->last.at_ms - pace->first.at_ms;
}

static bool stands_still(const struct td_core *core)
{
	return td_core_standstill_ms(core) >= (int64_t)STANDSTILL_MS;
}

/* True if tables were seen to leave for long enough, and have not stopped leaving. */
static bool has_pace(const struct td_core *core)
{
	return measured_ms(&core->pace) >= (int64_t)SPAN_MIN_MS && !stands_still(core);
}

/* Returns how long so many tables take to leave, at the pace between `from` and the last step. */
static int64_t leaving_ms(const struct td_drain_pace *pace, struct td_pace_sample from,
			  int64_t tables)
{
	return tables * (pace->last.at_ms - from.at_ms) / (from.tables - pace->last.tables);
}

/* Returns when the capture will be proven empty, at the pace since `from`. */
static int64_t end_ms(const struct td_core *core, struct td_pace_sample from)
{
	const struct td_drain_pace *pace = &core->pace;
	int64_t empty_ms = pace->last.at_ms + leaving_ms(pace, from, pace->last.tables);
	int64_t last_moves_ms = leaving_ms(pace, from, BATCH_SIZE);

	/* A classic table leaves at the end of its move. Any other leaves at the start. */
	if (core->family == TD_FAMILY_CLASSIC)
		last_moves_ms = 0;
	return empty_ms + td_min_ms(last_moves_ms, (int64_t)LAST_MOVES_MAX_MS) + (int64_t)PROOF_MS;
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

	return pace->last.at_ms - pace->suspected.at_ms >= (int64_t)SPAN_MIN_MS &&
	       end_ms(core, pace->suspected) > core->desired.deadline_ms;
}

bool td_core_is_too_slow(const struct td_core *core)
{
	return core->desired.deadline_ms && core->pace.unaided.end_ms > core->desired.deadline_ms;
}

static void add_step(struct td_drain_pace *pace, struct td_pace_sample sample)
{
	if (!pace->first.at_ms) {
		pace->first = sample;
		pace->next_first = sample;
	} else if (sample.at_ms - pace->next_first.at_ms >= (int64_t)SPAN_STEP_MS) {
		pace->first = pace->next_first;
		pace->next_first = sample;
	}
	pace->last = sample;
}

/* Records TiCDC's own pace once it is clearly too slow. Later reads may include the sidecar's
 * moves, so they do not change the record. */
static void judge_pace(struct td_core *core)
{
	struct td_drain_pace *pace = &core->pace;

	if (td_core_is_too_slow(core) || !seems_too_slow(core)) {
		pace->suspected.at_ms = 0;
	} else if (!pace->suspected.at_ms) {
		pace->suspected = pace->last;
	} else if (is_suspicion_confirmed(core)) {
		pace->unaided.end_ms = end_ms(core, pace->first);
		pace->unaided.move_ms = leaving_ms(pace, pace->suspected, BATCH_SIZE);
	}
}

void td_pace_observe(struct td_core *core, uint32_t tables)
{
	struct td_drain_pace *pace = &core->pace;
	bool is_moving = core->state == TD_STATE_MOVING && !td_core_waits_for_slot(core);

	/* The measurement also restarts after a standstill, which would distort the pace. */
	if (!is_moving || tables > core->counts.dispatchers || stands_still(core)) {
		*pace = (struct td_drain_pace){.unaided = pace->unaided};
		return;
	}
	if (tables < core->counts.dispatchers)
		add_step(pace, (struct td_pace_sample){core->clock.now_ms, tables});
	judge_pace(core);
}

int64_t td_core_expected_end_ms(const struct td_core *core)
{
	return has_pace(core) ? end_ms(core, core->pace.first) : 0;
}

bool td_core_wants_batches(const struct td_core *core)
{
	if (core->state != TD_STATE_MOVING || core->family != TD_FAMILY_NATIVE)
		return false;
	/* More moves do not end a standstill. They would only stop more tables. */
	if (td_core_waits_for_slot(core) || stands_still(core))
		return false;
	return core->desired.allows_batches && td_core_is_too_slow(core);
}
