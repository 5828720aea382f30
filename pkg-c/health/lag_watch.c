/* Implements lag_watch.h. */
#include "health/lag_watch.h"

#include "core/shared_timing.h"
#include "health/known_inventory.h"

/* The reads follow each other quickly for this long while the cause of a lag is open. The resolved
 * times are absent for about 10 s after the log coordinator's pod has stopped. */
static constexpr int64_t QUICK_READS_MS = 30000;
/* Otherwise they only renew an explanation before it expires (core/sinks.c). */
static constexpr int64_t RENEWAL_MS = 25000;

static void on_inventory(void *userdata)
{
	struct td_lag_watch *watch = userdata;

	/* A capture that is silent only makes a hold doubtful, and a hold explains nothing. */
	(void)td_known_add_inventory(&watch->known, &watch->inventory, true);
	td_inventory_done(&watch->inventory);
	if (watch->changed)
		watch->changed(watch->userdata);
}

void td_lag_watch_init(struct td_lag_watch *watch, const struct td_context *context,
		       void (*changed)(void *userdata), void *userdata)
{
	*watch = (struct td_lag_watch){
		.inventory = {.context = context, .done = on_inventory, .userdata = watch},
		.changed = changed,
		.userdata = userdata};
}

void td_lag_watch_done(struct td_lag_watch *watch)
{
	td_inventory_done(&watch->inventory);
	td_known_done(&watch->known);
}

static bool needs_read(const struct td_known_changefeeds *known,
		       const struct td_known_changefeed *changefeed)
{
	const struct td_tikv_hold *hold = &changefeed->hold;
	bool is_explained = hold->stage == TD_HOLD_NONE && hold->motion == TD_RESOLVED_ADVANCES &&
			    !hold->is_presumed;
	bool is_young = known->listed_ms - hold->stage_ms < QUICK_READS_MS;
	/* Behind a slow clock, no hold is followed. */
	bool has_hidden_lag =
		changefeed->clock_behind_ms && td_sink_is_slow(td_known_facts(known, changefeed));

	if (hold->stage == TD_HOLD_NO_LAG && !has_hidden_lag)
		return false;
	if (hold->stage == TD_HOLD_UNKNOWN || (is_young && !is_explained))
		return !known->inventory.ended_ms ||
		       known->listed_ms - known->inventory.ended_ms >= TD_SECOND_LIST_MS;
	return known->listed_ms - known->inventory.began_ms >= RENEWAL_MS;
}

void td_lag_watch_explain(struct td_lag_watch *watch)
{
	const struct td_known_changefeeds *known = &watch->known;

	for (size_t i = 0; i < known->count && !td_inventory_is_under_way(&watch->inventory); i++)
		if (needs_read(known, &known->at[i]))
			td_inventory_start_within(&watch->inventory, TD_INVENTORY_MS);
}
