/* Keeps the last checkpoint of each changefeed, and when it last advanced. */
#include "ticdc/checkpoints.h"

#include "base/clock.h"
#include "base/memory.h"

#include <stdlib.h>
#include <string.h>

void td_checkpoints_done(struct td_checkpoints *checkpoints)
{
	for (size_t i = 0; i < checkpoints->count; i++)
		free(checkpoints->at[i].name);
	free(checkpoints->at);
	*checkpoints = (struct td_checkpoints){0};
}

static int compare_name(const void *name, const void *checkpoint)
{
	return strcmp(name, ((const struct td_checkpoint *)checkpoint)->name);
}

static const struct td_checkpoint *search(const struct td_checkpoints *checkpoints,
					  const char *name)
{
	if (!checkpoints->count)
		return NULL;
	return bsearch(name, checkpoints->at, checkpoints->count, sizeof(*checkpoints->at),
		       compare_name);
}

const struct td_checkpoint *td_checkpoints_find(const struct td_checkpoints *checkpoints,
						const char *name)
{
	return checkpoints->empty_lists ? NULL : search(checkpoints, name);
}

int64_t td_checkpoint_unchanged_ms(const struct td_checkpoints *checkpoints,
				   const struct td_checkpoint *checkpoint)
{
	return checkpoints->listed_ms - checkpoint->seen_ms;
}

bool td_checkpoint_replicated_since(const struct td_checkpoint *checkpoint, int64_t wall_ms)
{
	return checkpoint->value_wall_ms >= wall_ms - TD_REPLICATING_MS ||
	       checkpoint->advanced_after_wall_ms >= wall_ms - TD_REPLICATING_MS;
}

static struct td_checkpoint follow(const struct td_checkpoints *before,
				   const struct td_changefeed *changefeed, int64_t sent_ms)
{
	const struct td_checkpoint *known = search(before, changefeed->name);
	struct td_checkpoint next = {
		.value_wall_ms = changefeed->checkpoint_wall_ms,
		.seen_ms = sent_ms,
		.advanced_after_ms = TD_NEVER_MS,
		.advanced_after_wall_ms = TD_NEVER_MS,
		.absent_wall_ms = before->count ? before->listed_wall_ms : TD_NEVER_MS,
	};

	if (known)
		next = *known;
	if (changefeed->checkpoint_wall_ms > next.value_wall_ms) {
		bool stood_still = td_checkpoint_unchanged_ms(before, &next) > 0;

		next.step_ms =
			stood_still ? changefeed->checkpoint_wall_ms - next.value_wall_ms : 0;
		next.value_wall_ms = changefeed->checkpoint_wall_ms;
		next.seen_ms = sent_ms;
		next.advanced_after_ms = before->listed_ms;
		next.advanced_after_wall_ms = before->listed_wall_ms;
	}
	next.name = td_strdup(changefeed->name);
	return next;
}

void td_checkpoints_add_list(struct td_checkpoints *checkpoints,
			     const struct td_changefeed *changefeeds, size_t count, int64_t sent_ms,
			     int64_t sent_wall_ms)
{
	struct td_checkpoint *at;

	if (!count) {
		if (!checkpoints->empty_lists)
			checkpoints->first_empty_ms = sent_ms;
		checkpoints->last_empty_ms = sent_ms;
		checkpoints->empty_lists++;
		return;
	}
	at = td_alloc(count * sizeof(*at));
	for (size_t i = 0; i < count; i++)
		at[i] = follow(checkpoints, &changefeeds[i], sent_ms);
	td_checkpoints_done(checkpoints);
	*checkpoints = (struct td_checkpoints){
		.at = at, .count = count, .listed_ms = sent_ms, .listed_wall_ms = sent_wall_ms};
}
