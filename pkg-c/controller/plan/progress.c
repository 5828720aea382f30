/* Keeps the last checkpoint of each changefeed, and when it last moved. */
#include "controller/plan/progress.h"

#include "base/memory.h"
#include "base/text.h"
#include "base/clock.h"

#include <stdlib.h>
#include <string.h>

/* A changefeed counts as replicating if its checkpoint lags by at most this time, or has advanced
 * within this time. */
#define RECENT_MS 10000
#define NAMED_MAX 3

struct td_progress_entry {
	char *name;
	int64_t checkpoint_wall_ms;
	/* A lower bound for when the checkpoint last advanced: the time of the last poll that still
	 * saw the old checkpoint. TD_NEVER_MS if no advance has been seen. */
	int64_t moved_after_ms;
	int64_t moved_after_wall_ms;
	/* The time of the last poll before the changefeed appeared, or TD_NEVER_MS if the first
	 * poll saw it. It tells whether the changefeed is newer than a drain, and so must not be
	 * reported as stuck. */
	int64_t absent_wall_ms;
};

void td_progress_done(struct td_progress *progress)
{
	for (size_t i = 0; i < progress->count; i++)
		free(progress->entries[i].name);
	free(progress->entries);
	*progress = (struct td_progress){0};
}

static int compare_name(const void *name, const void *entry)
{
	return strcmp(name, ((const struct td_progress_entry *)entry)->name);
}

static struct td_progress_entry next_entry(const struct td_progress *progress,
					   const struct td_changefeed *changefeed)
{
	const struct td_progress_entry *known = NULL;
	struct td_progress_entry entry = {
		.checkpoint_wall_ms = changefeed->checkpoint_wall_ms,
		.moved_after_ms = TD_NEVER_MS,
		.moved_after_wall_ms = TD_NEVER_MS,
		.absent_wall_ms = progress->has_sample ? progress->sample_wall_ms : TD_NEVER_MS,
	};

	if (progress->count)
		known = bsearch(changefeed->name, progress->entries, progress->count,
				sizeof(*known), compare_name);
	if (known)
		entry = *known;
	if (changefeed->checkpoint_wall_ms > entry.checkpoint_wall_ms) {
		entry.checkpoint_wall_ms = changefeed->checkpoint_wall_ms;
		entry.moved_after_ms = progress->sample_ms;
		entry.moved_after_wall_ms = progress->sample_wall_ms;
	}
	entry.name = td_strdup(changefeed->name);
	return entry;
}

void td_progress_add_sample(struct td_progress *progress, const struct td_changefeed *changefeeds,
			    size_t count, int64_t now_ms, int64_t wall_ms)
{
	struct td_progress_entry *entries = td_alloc((count + 1) * sizeof(*entries));

	for (size_t i = 0; i < count; i++)
		entries[i] = next_entry(progress, &changefeeds[i]);
	td_progress_done(progress);
	*progress = (struct td_progress){entries, count, true, now_ms, wall_ms};
}

/* True if the changefeed was replicating at the time wall_ms: its checkpoint lagged by at most
 * RECENT_MS, or had recently advanced. A restarted controller has seen no earlier advance, so it
 * can judge only by the lag. */
static bool replicated_at(const struct td_progress_entry *entry, int64_t wall_ms)
{
	if (entry->absent_wall_ms > wall_ms)
		return false;
	return entry->checkpoint_wall_ms >= wall_ms - RECENT_MS ||
	       entry->moved_after_wall_ms >= wall_ms - RECENT_MS;
}

void td_progress_find_stuck(const struct td_progress *progress, int64_t drain_wall_ms,
			    int64_t since_ms, char into[TD_TEXT_MAX])
{
	size_t stuck = 0;

	into[0] = '\0';
	for (size_t i = 0; i < progress->count; i++) {
		const struct td_progress_entry *entry = &progress->entries[i];
		size_t len = strlen(into);

		if (!replicated_at(entry, drain_wall_ms) || entry->moved_after_ms >= since_ms)
			continue;
		if (stuck++ < NAMED_MAX)
			td_snprintf_utf8(into + len, TD_TEXT_MAX - len, "%s%.90s", len ? ", " : "",
					 entry->name);
	}
	if (stuck > NAMED_MAX)
		td_snprintf_utf8(into + strlen(into), TD_TEXT_MAX - strlen(into), " and %zu more",
				 stuck - NAMED_MAX);
}
