/* Implements checkpoint.h. */
#include "core/checkpoint.h"

#include "base/clock.h"
#include "core/shared_timing.h"

#include <stdlib.h>

int64_t td_checkpoint_lag_ms(const struct td_checkpoint *checkpoint)
{
	return checkpoint->listed_wall_ms - checkpoint->value_wall_ms;
}

int64_t td_checkpoint_still_ms(const struct td_checkpoint *checkpoint)
{
	return checkpoint->listed_ms - td_max_ms(checkpoint->seen_ms, checkpoint->waited_ms);
}

bool td_checkpoint_is_still_for(const struct td_checkpoint *checkpoint, int64_t span_ms)
{
	return td_checkpoint_still_ms(checkpoint) >= span_ms;
}

/* PD's clock may be ahead of this node's. So a checkpoint in the future is as suspect as an old
 * checkpoint, and the time without a change also counts as age. */
static int64_t age_ms(const struct td_checkpoint *checkpoint)
{
	return td_max_ms(llabs(td_checkpoint_lag_ms(checkpoint)),
			 td_checkpoint_still_ms(checkpoint));
}

static bool has_advanced_lately(const struct td_checkpoint *checkpoint)
{
	return checkpoint->advanced_after_ms >=
	       td_max_ms(checkpoint->listed_ms - TD_STALL_MS, checkpoint->waited_ms);
}

bool td_checkpoint_has_long_steps(const struct td_checkpoint *checkpoint)
{
	return checkpoint->step_ms >= TD_STILL_MS && has_advanced_lately(checkpoint);
}

bool td_checkpoint_may_be_still(const struct td_checkpoint *checkpoint)
{
	if (td_checkpoint_has_long_steps(checkpoint))
		return false;
	if (has_advanced_lately(checkpoint))
		return td_checkpoint_is_still_for(checkpoint, TD_STILL_MS);
	return age_ms(checkpoint) >= TD_LAG_MS;
}

bool td_checkpoint_is_stalled(const struct td_checkpoint *checkpoint)
{
	return !has_advanced_lately(checkpoint) &&
	       td_checkpoint_is_still_for(checkpoint, TD_STILL_MS) &&
	       age_ms(checkpoint) >= TD_STALL_MS;
}

bool td_checkpoint_lags_and_is_still(const struct td_checkpoint *checkpoint)
{
	return age_ms(checkpoint) >= TD_LAG_MS &&
	       td_checkpoint_is_still_for(checkpoint, TD_SECOND_LIST_MS);
}

bool td_checkpoint_is_still_since(const struct td_checkpoint *checkpoint, int64_t wall_ms)
{
	return checkpoint->value_wall_ms < wall_ms && checkpoint->advanced_after_wall_ms < wall_ms;
}

bool td_checkpoint_replicated_since(const struct td_checkpoint *checkpoint, int64_t wall_ms)
{
	return checkpoint->value_wall_ms >= wall_ms - TD_LAG_MS ||
	       checkpoint->advanced_after_wall_ms >= wall_ms - TD_STILL_MS;
}
