/* Implements known_inventory.h. */
#include "health/known_inventory.h"

#include "core/needs.h"
#include "core/shared_timing.h"
#include "health/history.h"
#include "health/tikv_holds.h"
#include "view/lookups.h"

/* Adds the changefeeds that only the inventory has shown, such as a paused one that is closing. */
static void add_records(struct td_known_changefeeds *known, const struct td_inventory *inventory)
{
	const struct td_reading *list = inventory->list.last;
	size_t sorted_count = known->count;

	for (size_t i = 0; list && i < list->changefeed_count; i++)
		td_known_append(known, sorted_count, list->changefeeds[i].name);
	td_known_sort(known, sorted_count);
	for (size_t i = 0; i < inventory->count; i++) {
		const struct td_capture_load *load = inventory->captures[i].load;

		sorted_count = known->count;
		for (size_t j = 0; j < load->changefeed_counts[TD_WORK_MAINTAINERS]; j++)
			td_known_append(known, sorted_count,
					load->changefeeds[TD_WORK_MAINTAINERS][j]);
		td_known_sort(known, sorted_count);
	}
}

static void note_seen_jump(struct td_jump *jump, const struct td_pause_hazards *hazards)
{
	(void)td_strlcpy_utf8(jump->pod, sizeof(jump->pod), hazards->jump_pod);
	jump->true_tso = hazards->true_tso;
	jump->is_reported = false;
	jump->seen_tso = td_tso_earlier(jump->seen_tso, jump->true_tso);
}

static void end_jump(struct td_known_changefeed *changefeed)
{
	/* If the jump has prevented a pause, the changefeed gets another turn. */
	if (changefeed->jump.true_tso)
		changefeed->is_chosen_for_pause = false;
	changefeed->jump.true_tso = 0;
	changefeed->jump.is_reported = false;
}

/* Believes the reports, unless this drain's own reads know better. */
static void follow_reports(struct td_known_changefeed *changefeed, uint64_t reported_tso)
{
	struct td_jump *jump = &changefeed->jump;

	if (jump->true_tso && !jump->is_reported)
		return;
	if (!reported_tso || reported_tso == jump->ended_report_tso) {
		end_jump(changefeed);
		return;
	}
	(void)td_strlcpy_utf8(jump->pod, sizeof(jump->pod), TD_POD_OF_REPORTED_JUMP);
	jump->true_tso = reported_tso;
	jump->is_reported = true;
}

void td_known_add_hazards(struct td_known_changefeed *changefeed,
			  const struct td_inventory *inventory)
{
	const struct td_pause_hazards hazards =
		td_inventory_find_hazards(inventory, changefeed->name);
	uint64_t reported_tso = td_jump_reports_find(&inventory->reports, changefeed->name);

	changefeed->is_compared = !hazards.may_hide_jump;
	if (changefeed->is_compared)
		changefeed->compared_ms = inventory->began_ms;
	changefeed->runs_any_ddl = hazards.has_ddl;
	if (hazards.jump_pod && !hazards.is_jump_reported) {
		note_seen_jump(&changefeed->jump, &hazards);
	} else if (changefeed->is_compared) {
		end_jump(changefeed);
		changefeed->jump.ended_report_tso = reported_tso;
		td_history_add_comparison(&changefeed->history, inventory->began_ms);
	} else {
		follow_reports(changefeed, reported_tso);
	}
}

/* True if a hold would lag by now, but the lists have failed, or this node's clock is behind. */
static bool may_lag_unseen(struct td_changefeed_facts facts, const struct td_inventory *inventory)
{
	return facts.changefeed->hold.stage == TD_HOLD_NO_LAG &&
	       td_changefeed_may_hide_hold(facts) &&
	       inventory->ended_ms - facts.drain->emptied_ms >= TD_YOUNG_HOLD_MS;
}

/* Returns the checkpoint against which the resolved time is judged. If the lists fail, a young hold
 * may have begun after the last of them. */
static int64_t assumed_checkpoint_wall_ms(struct td_changefeed_facts facts,
					  const struct td_inventory *inventory,
					  int64_t resolved_wall_ms)
{
	int64_t listed_wall_ms = facts.changefeed->listed.value_wall_ms;
	bool may_be_outdated = !inventory->has_list && td_changefeed_may_hide_hold(facts);

	if (may_be_outdated && resolved_wall_ms <= facts.drain->emptied_wall_ms)
		return td_max_ms(listed_wall_ms, resolved_wall_ms);
	return listed_wall_ms;
}

static struct td_hold_reading read_hold(struct td_changefeed_facts facts,
					const struct td_inventory *inventory,
					bool are_captures_alive)
{
	const struct td_known_changefeed *changefeed = facts.changefeed;
	int64_t resolved_wall_ms = td_inventory_resolved_wall_ms(inventory, changefeed->name);

	return (struct td_hold_reading){
		.checkpoint_wall_ms =
			assumed_checkpoint_wall_ms(facts, inventory, resolved_wall_ms),
		.resolved_wall_ms = resolved_wall_ms,
		.has_jumped = changefeed->jump.true_tso != 0,
		.lacks_capture = inventory->silent_pod[0] && !are_captures_alive,
		.has_list = inventory->has_list,
		.began_ms = inventory->began_ms,
		.now_ms = inventory->ended_ms,
		.wall_ms = inventory->began_wall_ms};
}

static void follow_maintainer(const struct td_known_changefeeds *known,
			      struct td_known_changefeed *changefeed,
			      const struct td_inventory *inventory)
{
	const char *name = changefeed->name;

	changefeed->has_any_maintainer = false;
	changefeed->maintainer_wall_ms = td_inventory_maintainer_wall_ms(inventory, name);
	for (size_t i = 0; i < inventory->count; i++) {
		const struct td_capture_load *load = inventory->captures[i].load;

		if (!td_load_has(load, TD_WORK_MAINTAINERS, name))
			continue;
		changefeed->has_any_maintainer = true;
		/* A move may have begun since the capture's own last read, whose successor ends
		 * this. */
		if (strcmp(load->status.id, known->capture) == 0)
			changefeed->has_moves |= td_load_operators_of(load, name)->unfinished > 0;
	}
}

/* The counts are comparable only if the previous read belongs to this drain, and has missed no
 * capture. */
static void follow_ddls(struct td_known_changefeed *changefeed,
			const struct td_inventory *inventory, bool is_comparable)
{
	uint32_t count = 0;

	for (size_t i = 0; i < inventory->count; i++)
		count += td_load_operators_of(inventory->captures[i].load, changefeed->name)->ddls;
	changefeed->has_ended_ddl = is_comparable && count > changefeed->executed_ddls;
	changefeed->executed_ddls = count;
}

/* True if TiCDC's balancer has not just moved the maintainer. A moved one is on a capture that has
 * just started, or on none while it is under way. */
static bool has_settled_maintainer(const struct td_inventory *inventory, const char *changefeed)
{
	bool is_found = false;

	for (size_t i = 0; i < inventory->count; i++) {
		if (!td_load_has(inventory->captures[i].load, TD_WORK_MAINTAINERS, changefeed))
			continue;
		if (inventory->captures[i].is_newcomer)
			return false;
		is_found = true;
	}
	return is_found;
}

static bool has_settled_maintainers(const struct td_known_changefeeds *known,
				    const struct td_inventory *inventory)
{
	for (size_t i = 0; i < known->count; i++) {
		const struct td_known_changefeed *changefeed = &known->at[i];

		if (!changefeed->is_stopped && !has_settled_maintainer(inventory, changefeed->name))
			return false;
	}
	return inventory->has_list && known->inventory.has_all_captures;
}

static void note_end(struct td_known_changefeeds *known, const struct td_inventory *inventory)
{
	bool has_captures = inventory->err.code == TD_OK;
	bool was_cut_short = inventory->silent_pod[0] && inventory->timeout_ms < TD_INVENTORY_MS;

	known->inventory = (struct td_last_inventory){
		.began_ms = inventory->began_ms,
		.ended_ms = inventory->ended_ms,
		.is_usable = inventory->has_list && has_captures && !was_cut_short,
		.has_all_captures = has_captures && !inventory->silent_pod[0]};
	if (known->inventory.is_usable)
		known->inventoried_ms = inventory->ended_ms;
}

bool td_known_add_inventory(struct td_known_changefeeds *known,
			    const struct td_inventory *inventory, bool are_captures_alive)
{
	bool follows_full_read =
		known->inventory.has_all_captures && known->inventory.began_ms >= known->since_ms;
	bool shows_hold = false;

	note_end(known, inventory);
	add_records(known, inventory);
	known->inventory.has_settled_maintainers = has_settled_maintainers(known, inventory);
	for (size_t i = 0; i < known->count; i++) {
		struct td_known_changefeed *changefeed = &known->at[i];
		const struct td_changefeed_facts facts = td_known_facts(known, changefeed);
		const struct td_move_reading moves =
			td_inventory_read_moves(inventory, changefeed->name);
		struct td_hold_reading reading;

		td_unclosed_moves_observe(&changefeed->unclosed, &moves);
		td_known_add_hazards(changefeed, inventory);
		follow_ddls(changefeed, inventory, follows_full_read);
		follow_maintainer(known, changefeed, inventory);
		reading = read_hold(facts, inventory, are_captures_alive);
		if (may_lag_unseen(facts, inventory))
			td_tikv_hold_follow_if_held(&changefeed->hold, &reading);
		if (td_hold_reading_is_usable(&reading)) {
			changefeed->resolved_lag_ms = reading.wall_ms - reading.resolved_wall_ms;
			changefeed->resolved_read_ms = reading.began_ms;
		}
		shows_hold |= td_tikv_hold_observe(&changefeed->hold, &reading);
	}
	return shows_hold;
}
