/* Implements limit.h. */
#include "moves/limit.h"

#include "base/clock.h"

/* TiCDC looks this often whether a move has ended, and a move that waits for no scan has ended at
 * the first look: claim_a_waiting_move_responds_in_steps_of_two_seconds. */
constexpr int64_t STEP_MS = 2000;
/* A normal move is the mean of about this many. */
constexpr int64_t SAMPLES_MAX = 10;

void td_move_limit_begin(struct td_move_limit *limit, bool is_urgent, int64_t now_ms)
{
	*limit = (struct td_move_limit){.max = limit->max,
					.is_urgent = is_urgent,
					.began_ms = now_ms,
					.normal_ms = STEP_MS};
}

/* Returns the limit that the quick moves have earned. Early on, their rate so far stands for the
 * whole span. */
static size_t count_earned(const struct td_move_limit *limit, int64_t now_ms)
{
	int64_t span_ms = 2 * limit->normal_ms;
	int64_t seen_ms = td_min_ms(td_max_ms(now_ms - limit->began_ms, span_ms / 4), span_ms);
	int64_t count = 0;

	for (size_t i = 0; i < limit->quick_count && i < TD_MOVES_MAX; i++)
		count += now_ms - limit->quick_ms[i] < span_ms;
	return (size_t)(count * span_ms / seen_ms);
}

/* Returns the limit's floor. It is never 0, because only a move can show that moves are quick. */
static size_t lowest(const struct td_move_limit *limit)
{
	if (limit->is_urgent)
		return TD_OWN_PACE;
	return limit->has_result ? 1 : TD_TRIAL_MOVES;
}

bool td_move_limit_is_lowest(const struct td_move_limit *limit, int64_t now_ms)
{
	return count_earned(limit, now_ms) <= lowest(limit);
}

size_t td_move_limit_at(const struct td_move_limit *limit, int64_t now_ms)
{
	size_t earned = count_earned(limit, now_ms);
	size_t size = earned > lowest(limit) ? earned : lowest(limit);

	return size < limit->max ? size : limit->max;
}

void td_move_limit_add_counted(struct td_move_limit *limit, size_t count, int64_t now_ms)
{
	for (size_t i = 0; i < count; i++)
		limit->quick_ms[limit->quick_count++ % TD_MOVES_MAX] = now_ms;
	limit->has_result |= count > 0;
}

static void add_sample(struct td_move_limit *limit, int64_t took_ms)
{
	if (limit->samples < SAMPLES_MAX)
		limit->samples++;
	limit->normal_ms += (took_ms - limit->normal_ms) / limit->samples;
}

bool td_move_limit_add_timed(struct td_move_limit *limit, int64_t took_ms, bool is_sample,
			     int64_t now_ms)
{
	/* TiCDC responds at once if there was nothing to move. */
	if (took_ms < STEP_MS)
		return false;
	limit->has_result = true;
	if (limit->is_urgent && is_sample)
		add_sample(limit, took_ms);
	if (2 * took_ms >= 3 * limit->normal_ms)
		return false;
	td_move_limit_add_counted(limit, 1, now_ms);
	return true;
}

void td_move_limit_add_failed(struct td_move_limit *limit)
{
	limit->has_result = true;
}
