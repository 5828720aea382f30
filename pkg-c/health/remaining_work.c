/* Compares the changefeeds that remain on a capture with their checkpoints. */
#include "health/remaining_work.h"

#include "core/shared_timing.h"
#include "view/lookups.h"

/* Kubernetes rounds the creation time of a DrainRequest down to a second. */
#define ROUNDING_MS 1000
/* A changefeed that was not watched before the drain is assumed to lag by up to this time. */
#define UNWATCHED_LAG_MS 60000

/* True if lag does not explain why the checkpoint is older than the drain. Only a list from before
 * the drain tells a changefeed that had stopped from a changefeed that lagged. */
static bool is_beyond_lag(const struct td_checkpoint *checkpoint, int64_t drain_wall_ms)
{
	int64_t seen_wall_ms = checkpoint->listed_wall_ms - td_checkpoint_still_ms(checkpoint);

	return seen_wall_ms <= drain_wall_ms + ROUNDING_MS ||
	       checkpoint->value_wall_ms < drain_wall_ms - UNWATCHED_LAG_MS;
}

/* True if the last lists are empty, but may come from a new classic owner that has yet to load its
 * changefeeds. Other drains wait TD_LEAVE_MS in any case, so a second list is enough for them. */
static bool may_be_loading(const struct td_known_changefeeds *known, struct td_assessed_drain drain)
{
	int64_t empty_ms = known->listed_ms - known->first_empty_ms;

	if (!known->empty_lists)
		return false;
	return drain.leaves_still_work ? empty_ms < TD_LEAVE_MS : known->empty_lists == 1;
}

/* True if waiting for the changefeed's work is of no use. The work of a paused or failed changefeed
 * stays until its sink has closed, which a hung sink does not do. */
static bool is_hopeless(const struct td_known_changefeeds *known, const char *name,
			const struct td_checkpoint *checkpoint, struct td_assessed_drain drain)
{
	if (td_known_is_stopped(known, name))
		return !may_be_loading(known, drain);
	if (!checkpoint)
		return false;
	if (drain.leaves_still_work &&
	    td_checkpoint_is_still_since(checkpoint, drain.began_wall_ms))
		return td_checkpoint_lags_and_is_still(checkpoint);
	return td_checkpoint_is_stalled(checkpoint);
}

static void add_changefeed(struct td_remaining_work *remaining, const char *name,
			   const struct td_capture_load *load,
			   const struct td_known_changefeeds *known, struct td_assessed_drain drain)
{
	const struct td_known_changefeed *record = known ? td_known_find(known, name) : NULL;
	const struct td_checkpoint *checkpoint =
		record && record->is_listed ? &record->listed : NULL;
	bool is_still = checkpoint && td_checkpoint_is_still_for(checkpoint, TD_STILL_MS);

	td_name_list_add(&remaining->left, name);
	if (!known || !is_hopeless(known, name, checkpoint, drain))
		remaining->is_all_hopeless = false;
	if (!is_still)
		return;
	td_name_list_add(&remaining->still, name);
	if (!load->is_classic && td_load_executes_ddl(load, name))
		td_name_list_add(&remaining->in_ddl, name);
	if (td_checkpoint_replicated_since(checkpoint, drain.began_wall_ms))
		return;
	remaining->has_old_checkpoint = true;
	if (is_beyond_lag(checkpoint, drain.began_wall_ms))
		remaining->blocked_ms =
			td_max_ms(remaining->blocked_ms, td_checkpoint_still_ms(checkpoint));
}

/* True if the capture has work, and its metrics name the changefeeds of all of it. */
static bool names_all_work(const struct td_capture_load *load)
{
	size_t maintainers = load->changefeed_counts[TD_WORK_MAINTAINERS];
	uint32_t dispatchers = 0;

	for (size_t i = 0; i < load->changefeed_counts[TD_WORK_DISPATCHERS]; i++)
		dispatchers += load->dispatchers[i].all;
	if (load->gaps.missing & TD_METRIC_TABLES)
		return false;
	if (!maintainers && !dispatchers)
		return false;
	return maintainers == load->counts.maintainers && dispatchers == load->counts.dispatchers;
}

void td_remaining_work_assess(struct td_remaining_work *remaining,
			      const struct td_capture_load *load,
			      const struct td_known_changefeeds *known,
			      struct td_assessed_drain drain)
{
	const char *const *with_tables = load->changefeeds[TD_WORK_DISPATCHERS];
	size_t count = load->changefeed_counts[TD_WORK_DISPATCHERS];

	*remaining = (struct td_remaining_work){.since_wall_ms = remaining->since_wall_ms,
						.is_all_hopeless = names_all_work(load)};
	for (size_t i = 0; i < count; i++)
		add_changefeed(remaining, with_tables[i], load, known, drain);
	for (size_t i = 0; i < load->changefeed_counts[TD_WORK_MAINTAINERS]; i++) {
		const char *name = load->changefeeds[TD_WORK_MAINTAINERS][i];

		if (!td_load_has(load, TD_WORK_DISPATCHERS, name))
			add_changefeed(remaining, name, load, known, drain);
	}
}
