/* Judges each changefeed's checkpoint against the times of the rollout. */
#include "health/progress.h"

#include "base/clock.h"
#include "core/sinks.h"

#include <string.h>

/* An advance is evidence for this long. That covers two of the controller's polls. */
#define RECENT_MS 15000
/* The rollout gets the condition Stalled once a checkpoint has stood still for this long. */
#define OVERDUE_MS 30000
/* A checkpoint that advances in steps is given the time of a step in addition, up to this limit.
 * Otherwise two such changefeeds might never have advanced recently at the same time. */
#define STEP_MAX_MS 60000
/* This many empty lists in a row show that no changefeed should replicate. */
#define EMPTY_LISTS 2
/* After a list with changefeeds they must also span this time: a new owner lists none at first. */
#define EMPTY_MS 10000

static bool has_no_changefeeds(const struct td_known_changefeeds *known)
{
	int64_t empty_ms = known->listed_ms - known->first_empty_ms;

	if (known->empty_lists < EMPTY_LISTS)
		return false;
	return !known->filled_wall_ms || empty_ms >= EMPTY_MS;
}

static bool replicated_at(const struct td_checkpoint *checkpoint, int64_t wall_ms)
{
	return checkpoint->absent_wall_ms <= wall_ms &&
	       td_checkpoint_replicated_since(checkpoint, wall_ms);
}

static bool must_advance(const struct td_known_changefeed *changefeed,
			 const struct td_progress_input *input)
{
	if (input->stuck_changefeed && strcmp(changefeed->name, input->stuck_changefeed) == 0)
		return true;
	return replicated_at(&changefeed->listed, input->start_wall_ms) ||
	       replicated_at(&changefeed->listed, input->drain_wall_ms);
}

static void assess_changefeed(const struct td_known_changefeed *changefeed,
			      const struct td_progress_input *input, struct td_progress *ret)
{
	const struct td_checkpoint *checkpoint = &changefeed->listed;
	int64_t step_ms = td_min_ms(checkpoint->step_ms, STEP_MAX_MS);
	int64_t still_ms = td_min_ms(td_checkpoint_still_ms(checkpoint),
				     checkpoint->listed_ms - input->ready_ms);
	bool is_recent = input->now_ms - checkpoint->advanced_after_ms <= RECENT_MS + step_ms;

	if (is_recent && checkpoint->advanced_after_ms >= input->unblocked_ms)
		return;
	ret->is_awaited = true;
	if (still_ms >= TD_STILL_MS + step_ms)
		td_name_list_add(&ret->still, changefeed->name);
	if (still_ms >= OVERDUE_MS + step_ms)
		ret->is_overdue = true;
}

void td_progress_assess(const struct td_known_changefeeds *known,
			const struct td_progress_input *input, struct td_progress *ret)
{
	*ret = (struct td_progress){0};
	if (has_no_changefeeds(known))
		return;
	ret->is_awaited = !known->filled_wall_ms;
	for (size_t i = 0; i < known->count; i++) {
		const struct td_known_changefeed *changefeed = &known->at[i];

		if (changefeed->was_listed && must_advance(changefeed, input))
			assess_changefeed(changefeed, input, ret);
	}
}

/* A small lag alone proves nothing, because PD's clock may be ahead of this node's. */
static bool keeps_up(const struct td_known_changefeed *changefeed, int64_t limit_ms)
{
	const struct td_checkpoint *checkpoint = &changefeed->listed;
	bool has_advanced = checkpoint->advanced_after_ms >= checkpoint->listed_ms - RECENT_MS;
	bool is_accepted =
		!limit_ms && !td_lag_deserves_warning(td_checkpoint_lag_ms(checkpoint), limit_ms);

	return has_advanced && (td_sink_judge(changefeed) == TD_SINK_KEEPS_UP || is_accepted);
}

void td_progress_assess_lag(const struct td_known_changefeeds *known, int64_t limit_ms,
			    struct td_keeping_up *ret)
{
	*ret = (struct td_keeping_up){0};
	for (size_t i = 0; i < known->count; i++) {
		const struct td_known_changefeed *changefeed = &known->at[i];

		if (changefeed->is_listed && !changefeed->is_stopped &&
		    !keeps_up(changefeed, limit_ms))
			td_name_list_add(&ret->behind, changefeed->name);
	}
	ret->is_shown = known->empty_lists ? has_no_changefeeds(known) : !ret->behind.count;
}
