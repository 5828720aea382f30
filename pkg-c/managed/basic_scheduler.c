/* Compares the running changefeeds with those that have a maintainer. */
#include "managed/basic_scheduler.h"

static bool contains(const struct td_strv *sorted, const char *name)
{
	return td_strv_contains((const char *const *)sorted->at, sorted->count, name);
}

void td_basic_scheduler_check(struct td_basic_scheduler *scheduler, const struct td_strv *running,
			      const struct td_strv *maintained)
{
	struct td_basic_scheduler next = {0};

	for (size_t i = 0; i < running->count; i++) {
		const char *name = running->at[i];

		if (contains(maintained, name))
			continue;
		td_strv_add(&next.missing, &name, 1);
		if (contains(&scheduler->missing, name))
			td_strv_add(&next.absent, &name, 1);
	}
	td_basic_scheduler_done(scheduler);
	*scheduler = next;
}

void td_basic_scheduler_done(struct td_basic_scheduler *scheduler)
{
	td_strv_done(&scheduler->missing);
	td_strv_done(&scheduler->absent);
}
