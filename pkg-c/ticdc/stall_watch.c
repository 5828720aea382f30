/* The metrics name no tables, so a changefeed's count of them shows whether any have moved. */
#include "ticdc/stall_watch.h"

#include "base/memory.h"

#include <stdlib.h>
#include <string.h>

/* A stalled changefeed's checkpoint is older than this. */
#define OLD_MS 60000
/* A list of the changefeeds is evidence for this long. */
#define LIST_VALID_MS 15000
/* A DDL that lasts this long may be the reason why its changefeed stands still. */
#define LONG_DDL_MS 10000
/* After such a DDL, the work leaves or the checkpoint advances within this time. */
#define AFTER_DDL_MS 4000

/* The tables that a changefeed has on the capture. */
struct td_watched_tables {
	char *changefeed;
	struct td_dispatcher_counts last;
	/* When their number, and when their checkpoint, last changed or was first read. */
	int64_t counted_ms, advanced_ms;
	/* True if the watch began before the drain could move any of them, and none has left. */
	bool is_untouched;
};

static void free_tables(struct td_stall_watch *watch)
{
	for (size_t i = 0; i < watch->count; i++)
		free(watch->at[i].changefeed);
	free(watch->at);
}

void td_stall_watch_done(struct td_stall_watch *watch)
{
	free_tables(watch);
	*watch = (struct td_stall_watch){0};
}

/* ---- following the reads ---- */

static int compare_name(const void *name, const void *tables)
{
	return strcmp(name, ((const struct td_watched_tables *)tables)->changefeed);
}

static const struct td_watched_tables *find(const struct td_stall_watch *watch, const char *name)
{
	if (!watch->count)
		return NULL;
	return bsearch(name, watch->at, watch->count, sizeof(*watch->at), compare_name);
}

static struct td_watched_tables follow_changefeed(const struct td_stall_watch *watch,
						  const struct td_capture_load *load, size_t index)
{
	const char *name = load->changefeeds[TD_WORK_DISPATCHERS][index];
	const struct td_watched_tables *known = find(watch, name);
	struct td_watched_tables next = {.changefeed = td_strdup(name),
					 .last = load->dispatchers[index],
					 .counted_ms = watch->read_ms,
					 .advanced_ms = watch->read_ms};

	if (known && known->last.all == next.last.all)
		next.counted_ms = known->counted_ms;
	/* A table that was on its way here can arrive after the drain has begun. */
	if (known && known->last.all <= next.last.all)
		next.is_untouched = known->is_untouched;
	if (known && known->last.checkpoint_wall_ms >= next.last.checkpoint_wall_ms)
		next.advanced_ms = known->advanced_ms;
	/* TiCDC's drain moves a changefeed's tables only after its maintainer. */
	if (load->status.liveness == TD_ALIVE ||
	    (!known && td_load_holds(load, TD_WORK_MAINTAINERS, name)))
		next.is_untouched = true;
	return next;
}

static void follow_tables(struct td_stall_watch *watch, const struct td_capture_load *load)
{
	size_t count = load->changefeed_counts[TD_WORK_DISPATCHERS];
	struct td_watched_tables *at = td_alloc(count * sizeof(*at));

	for (size_t i = 0; i < count; i++)
		at[i] = follow_changefeed(watch, load, i);
	free_tables(watch);
	watch->at = at;
	watch->count = count;
}

static bool executes_ddl(const struct td_capture_load *load)
{
	for (size_t i = 0; i < load->ddl_count; i++) {
		const char *name = load->ddl_changefeeds[i];

		if (td_load_holds(load, TD_WORK_MAINTAINERS, name) ||
		    td_load_holds(load, TD_WORK_DISPATCHERS, name))
			return true;
	}
	return false;
}

static void follow_ddls(struct td_stall_watch *watch, const struct td_capture_load *load)
{
	if (load->is_classic || !executes_ddl(load))
		watch->ddl_since_ms = 0;
	else if (!watch->ddl_since_ms)
		watch->ddl_since_ms = watch->read_ms;
	else if (watch->read_ms - watch->ddl_since_ms >= LONG_DDL_MS)
		watch->long_ddl_ms = watch->read_ms;
}

bool td_stall_watch_sees_long_ddl(const struct td_stall_watch *watch)
{
	return watch->long_ddl_ms == watch->read_ms;
}

/* ---- the verdict ---- */

/* True if a checkpoint that has stood still for still_ms is stalled. That time also counts as its
 * age, because PD's clock may be ahead of this node's. */
static bool is_still_and_old(int64_t still_ms, int64_t age_ms)
{
	return still_ms >= TD_STALLED_MS && td_max_ms(still_ms, age_ms) > OLD_MS;
}

static bool has_stalled_checkpoint(const struct td_checkpoints *checkpoints, const char *name)
{
	const struct td_checkpoint *checkpoint = td_checkpoints_find(checkpoints, name);

	/* The checkpoint of a changefeed that lags is always old, and may advance in rare steps. */
	if (!checkpoint || checkpoint->advanced_after_ms >= checkpoints->listed_ms - OLD_MS)
		return false;
	return is_still_and_old(td_checkpoint_unchanged_ms(checkpoints, checkpoint),
				checkpoints->listed_wall_ms - checkpoint->value_wall_ms);
}

/* True if these tables may still replicate, and only wait for the scans of those that have left. */
static bool may_wait_for_scans(const struct td_watched_tables *tables, int64_t now_ms,
			       int64_t wall_ms)
{
	const struct td_dispatcher_counts *last = &tables->last;

	if (tables->is_untouched || last->all == last->redo)
		return false;
	return !last->checkpoint_wall_ms ||
	       !is_still_and_old(now_ms - tables->advanced_ms, wall_ms - last->checkpoint_wall_ms);
}

static bool are_tables_stalled(const struct td_stall_watch *watch,
			       const struct td_capture_load *load,
			       const struct td_checkpoints *checkpoints)
{
	uint32_t stalled = 0;

	for (size_t i = 0; i < watch->count; i++) {
		const struct td_watched_tables *tables = &watch->at[i];
		bool are_moving = watch->read_ms - tables->counted_ms < TD_STALLED_MS;

		if (are_moving || !has_stalled_checkpoint(checkpoints, tables->changefeed))
			return false;
		/* A moving classic table replicates at its origin until its scan has ended. */
		if (!load->is_classic &&
		    may_wait_for_scans(tables, watch->read_ms, checkpoints->listed_wall_ms))
			return false;
		stalled += tables->last.all;
	}
	/* The metrics can count work whose changefeed they do not name. */
	return stalled == load->counts.dispatchers;
}

static bool are_maintainers_stalled(const struct td_capture_load *load,
				    const struct td_checkpoints *checkpoints)
{
	const char *const *names = load->changefeeds[TD_WORK_MAINTAINERS];
	uint32_t stalled = 0;

	for (size_t i = 0; i < load->changefeed_counts[TD_WORK_MAINTAINERS]; i++)
		stalled += has_stalled_checkpoint(checkpoints, names[i]);
	return stalled == load->counts.maintainers;
}

/* True if a DDL runs, or the last list is too early to show what the end of a long DDL has done. */
static bool awaits_ddl(const struct td_stall_watch *watch, const struct td_checkpoints *checkpoints)
{
	if (watch->ddl_since_ms)
		return true;
	return watch->long_ddl_ms && checkpoints->listed_ms - watch->long_ddl_ms < AFTER_DDL_MS;
}

bool td_stall_watch_observe(struct td_stall_watch *watch, const struct td_capture_load *load,
			    const struct td_checkpoints *checkpoints, int64_t now_ms)
{
	bool has_work = load->counts.maintainers || load->counts.dispatchers;
	bool has_list = checkpoints && now_ms - checkpoints->listed_ms < LIST_VALID_MS;

	if (strcmp(watch->capture, load->status.id) != 0) {
		td_stall_watch_done(watch);
		memcpy(watch->capture, load->status.id, sizeof(watch->capture));
	}
	watch->read_ms = now_ms;
	follow_tables(watch, load);
	follow_ddls(watch, load);
	if (!has_work || !has_list || awaits_ddl(watch, checkpoints))
		return false;
	return are_maintainers_stalled(load, checkpoints) &&
	       are_tables_stalled(watch, load, checkpoints);
}
