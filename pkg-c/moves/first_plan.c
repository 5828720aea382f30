/* Implements first_plan.h. */
#include "moves/first_plan.h"

#include "core/needs.h"
#include "moves/wave_plan.h"

static size_t smaller(size_t a, size_t b)
{
	return a < b ? a : b;
}

static size_t excess(size_t a, size_t b)
{
	return a > b ? a - b : 0;
}

static bool may_send(const struct td_first_plan *plan, const struct td_known_changefeed *changefeed)
{
	return td_changefeed_may_send_tables(td_known_facts(plan->known, changefeed));
}

/* The requests do not wait for their moves, so only the maintainers' metrics show their ends. */
static void count_finished(struct td_first_plan *plan, struct td_move_limit *limit,
			   size_t unfinished, int64_t now_ms)
{
	size_t count = excess(plan->accepted, unfinished + plan->finished);

	if (!plan->accepted)
		td_move_limit_begin(limit, false, now_ms);
	td_move_limit_add_counted(limit, count, now_ms);
	plan->finished += count;
}

/* Returns how many further moves may be requested now. The other changefeeds' tables rest until the
 * drain begins, so their part of TiCDC's pace is free. */
static size_t find_room(struct td_first_plan *plan, struct td_move_limit *limit, int64_t now_ms)
{
	size_t unfinished = 0;
	size_t own_pace = 0;
	size_t earned;

	for (size_t i = 0; i < plan->known->count; i++) {
		const struct td_known_changefeed *changefeed = &plan->known->at[i];
		bool takes_part = may_send(plan, changefeed) || changefeed->first.accepted;
		size_t moves = takes_part ? changefeed->operators.unfinished : 0;

		unfinished += moves;
		own_pace += smaller(changefeed->first.unsent + moves, TD_OWN_PACE);
	}
	count_finished(plan, limit, unfinished, now_ms);
	earned = td_move_limit_at(limit, now_ms);
	plan->outruns_ticdc = !td_move_limit_is_lowest(limit, now_ms) && earned > own_pace;
	return excess(earned > own_pace ? earned : own_pace, unfinished);
}

/* Returns how many moves it takes to bring each changefeed down to this level. */
static size_t count_above(const struct td_first_plan *plan, size_t level)
{
	size_t sum = 0;

	for (size_t i = 0; i < plan->known->count; i++) {
		const struct td_known_changefeed *changefeed = &plan->known->at[i];

		if (may_send(plan, changefeed) && !td_wave_is_allowed(plan->config, changefeed))
			sum += excess(changefeed->first.unsent, level);
	}
	return sum;
}

/* Returns the lowest level that the room allows. */
static size_t find_level(const struct td_first_plan *plan, size_t room)
{
	size_t low = 0;
	size_t high = count_above(plan, 0);

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (count_above(plan, middle) > room)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static size_t quota_of(const struct td_first_plan *plan,
		       const struct td_known_changefeed *changefeed)
{
	/* All tables of a wave leave in the last pass, whatever the limit is. */
	if (plan->level && td_wave_is_allowed(plan->config, changefeed))
		return 0;
	return excess(changefeed->first.unsent, plan->level);
}

void td_first_plan_begin_pass(struct td_first_plan *plan, struct td_move_limit *limit,
			      int64_t now_ms, struct td_strv *names)
{
	plan->level = find_level(plan, find_room(plan, limit, now_ms));
	for (size_t i = 0; i < plan->known->count; i++) {
		const struct td_known_changefeed *changefeed = &plan->known->at[i];
		const char *name = changefeed->name;

		if (may_send(plan, changefeed) && quota_of(plan, changefeed))
			td_strv_add(names, &name, 1);
	}
}

bool td_first_plan_is_at_rest(const struct td_first_plan *plan, const char *changefeed)
{
	const struct td_known_changefeed *found = td_known_find(plan->known, changefeed);

	return found && !found->operators.unfinished;
}

size_t td_first_plan_take(struct td_first_plan *plan, const char *changefeed, size_t unsent,
			  size_t split)
{
	struct td_known_changefeed *found = td_known_find(plan->known, changefeed);
	size_t quota;

	if (!found)
		return 0;
	quota = smaller(quota_of(plan, found), unsent);
	found->first.unsent = (uint32_t)unsent;
	found->details.has_split_table |= split > 0;
	return quota;
}

void td_first_plan_add_move(struct td_first_plan *plan, const char *changefeed, bool is_amid_read)
{
	struct td_known_changefeed *found = td_known_find(plan->known, changefeed);

	plan->accepted++;
	if (!found)
		return;
	found->first.has_begun = true;
	found->first.accepted++;
	found->first.has_move_amid_read |= is_amid_read;
	found->first.unsent = (uint32_t)excess(found->first.unsent, 1);
	plan->known->drain.history.has_begun = true;
}
