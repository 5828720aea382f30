/* Implements the holds of holds.h. replication.c turns them into checkpoints. */
#include "holds.h"

#include "changefeeds.h"

#define JUMP_PERMILLE 500
#define SHORTEST_JUMP_MS SECONDS(5)
#define LONGEST_JUMP_MS SECONDS(9)

static struct table_hold {
	int64_t until_ms;
	/* While the table is held, TiKV has delivered its rows up to this time. */
	int64_t delivered_ms;
	/* Where the table ran at the last tick. */
	int capture;
	/* The checkpoint has jumped past rows that only this run of the table can still deliver. */
	bool is_passed;
} holds[FEEDS][1 + TABLES];

/* Most lives have no hold, and skip the work of each tick. */
static bool has_had_hold;

/* ---- what is held ---- */

static bool is_held_by_tikv(int feed, int number)
{
	return sim_now_ms() < holds[feed][number].until_ms;
}

static bool has_hung_puller(int capture)
{
	return capture_runs(capture) && has_trouble(world.capture_pods[capture], TROUBLE_PULLER_HUNG);
}

bool is_table_held(int feed, int number)
{
	if (!has_had_hold || number == 0)
		return false;
	return is_held_by_tikv(feed, number) || has_hung_puller(piece_of(feed, number)->at);
}

bool has_held_table(int feed)
{
	return oldest_hold_ms(feed) != NEVER;
}

/* The destination prepares the table with its own puller. The owner gives the move up when that capture leaves the list. */
bool is_classic_move_held(int feed, int number)
{
	int to = piece_of(feed, number)->to;

	if (world.ticdc.arch != CLASSIC || (to != NOBODY && !world.ticdc.captures[to].listed))
		return false;
	return is_held_by_tikv(feed, number) || has_hung_puller(to);
}

int64_t held_at_ms(int feed, int number)
{
	return is_table_held(feed, number) ? holds[feed][number].delivered_ms : NEVER;
}

int64_t oldest_hold_ms(int feed)
{
	int64_t oldest_ms = NEVER;

	for (int number = 1; number <= TABLES && has_had_hold; number++)
		oldest_ms = td_min_ms(oldest_ms, held_at_ms(feed, number));
	return oldest_ms;
}

/* ---- jumps ---- */

/* The maintainer takes a stale watermark that lacks the moving table. That watermark has passed no other table. */
static void jump_past(int feed, int number)
{
	int64_t own_ms = table_checkpoint_ms(feed, number);
	int64_t to_ms = own_ms + sim_range(SHORTEST_JUMP_MS, LONGEST_JUMP_MS);

	for (int other = 1; other <= TABLES; other++)
		if (other != number)
			to_ms = td_min_ms(to_ms, table_checkpoint_ms(feed, other));
	if (to_ms <= later(own_ms, world.checkpoint_ms[feed]))
		return;
	changefeed_jump_to(feed, piece_of(feed, number)->at, to_ms);
	holds[feed][number].is_passed = true;
	sim_count(JUMP_PAST_HOLD);
	sim_trace("TiCDC", "* the checkpoint of %s jumps %.1f s past a held table", changefeed_names[feed],
		  (double)(to_ms - own_ms) / SECOND);
}

/* A table that restarts begins at the changefeed's checkpoint. */
static void lose_passed_rows(int feed, int number)
{
	holds[feed][number].is_passed = false;
	world.held_tables_damaged++;
	sim_count(HELD_ROWS_LOST);
	sim_trace("TiCDC", "* %s loses rows: a held table restarts after them", changefeed_names[feed]);
}

/* ---- moves ---- */

static void follow_table(int feed, int number)
{
	struct table_hold *hold = &holds[feed][number];
	struct piece *table = piece_of(feed, number);
	bool has_changed_place = table->at != hold->capture;
	bool has_moved = has_changed_place && table->at != NOBODY && hold->capture != NOBODY;

	hold->capture = table->at;
	if (hold->is_passed && (has_changed_place || !capture_runs(table->at)))
		lose_passed_rows(feed, number);
	if (!is_table_held(feed, number)) {
		hold->delivered_ms = fresh_resolved_ms();
		hold->is_passed &= table_checkpoint_ms(feed, number) < world.checkpoint_ms[feed];
		table->awaits_start = false;
		return;
	}
	if (!has_moved || world.ticdc.arch == CLASSIC)
		return;
	table->awaits_start = true;
	if (sim_chance(JUMP_PERMILLE))
		jump_past(feed, number);
}

void holds_tick(void)
{
	for (int feed = 0; feed < FEEDS && has_had_hold; feed++)
		for (int number = 1; number <= TABLES; number++)
			follow_table(feed, number);
}

void jump_past_held_table(int feed, const struct pod *destination)
{
	for (int number = 1; number <= TABLES; number++) {
		if (!is_table_held(feed, number))
			continue;
		piece_of(feed, number)->at = holds[feed][number].capture = destination->capture;
		piece_of(feed, number)->awaits_start = true;
		jump_past(feed, number);
		return;
	}
}

/* ---- the beginning of a hold ---- */

static void begin_hold(int64_t span_ms)
{
	note_mishap(MISHAP_MOVES, span_ms);
	note_mishap(MISHAP_CHANGEFEED, span_ms);
	if (has_had_hold)
		return;
	has_had_hold = true;
	for (int feed = 0; feed < FEEDS; feed++)
		for (int number = 1; number <= TABLES; number++)
			holds[feed][number] = (struct table_hold){.delivered_ms = fresh_resolved_ms(),
								  .capture = piece_of(feed, number)->at};
}

static void hold_table(int feed, int number, int64_t span_ms)
{
	begin_hold(span_ms);
	holds[feed][number].until_ms = later(holds[feed][number].until_ms, sim_now_ms() + span_ms);
}

bool hold_table_in(const struct pod *pod, int feed, int64_t span_ms)
{
	for (int number = 1; number <= TABLES; number++) {
		if (piece_of(feed, number)->at != pod->capture)
			continue;
		hold_table(feed, number, span_ms);
		return true;
	}
	return false;
}

void hold_all_tables(int64_t span_ms)
{
	for (int feed = 0; feed < FEEDS; feed++)
		for (int number = 1; number <= TABLES; number++)
			hold_table(feed, number, span_ms);
}

void hang_puller(struct pod *pod, int64_t span_ms)
{
	begin_hold(span_ms);
	add_trouble(pod, TROUBLE_PULLER_HUNG, span_ms);
}
