/* Implements the holds of holds.h. replication.c turns them into checkpoints. */
#include "holds.h"

#include "changefeeds.h"
#include "later_versions.h"

#include <string.h>

#define JUMP_PERMILLE 500
#define SHORTEST_JUMP_MS SECONDS(5)
#define LONGEST_JUMP_MS SECONDS(9)
/* A moved table starts at its destination so long after it has closed at its origin. */
#define EARLIEST_START_MS 500
#define LATEST_START_MS 1700

static struct table_hold {
	int64_t until_ms;
	/* While the table is held, TiKV has delivered its rows up to this time. */
	int64_t delivered_ms;
	/* Where the table ran at the last tick. */
	int capture;
	/* The checkpoint has jumped past rows that only this run of the table can still deliver. */
	bool is_passed;
	/* While it is passed, these captures have sent the tables that carried the jumps. */
	bool is_passed_from[CAPTURES_MAX];
} holds[FEEDS_MAX][1 + TABLES_MAX];

/* The stale watermark that each moved table will carry to its maintainer when it starts. */
static struct stale_watermark {
	int64_t due_ms; /* 0 if the table carries none */
	int64_t span_ms;
	int64_t limit_ms;
	int origin;
} stale_watermarks[FEEDS_MAX][1 + TABLES_MAX];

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

/* The maintainer takes a stale watermark that lacks the held table. That watermark has passed no other table. Returns
 * true if the checkpoint has jumped. */
static bool jump_past(int feed, int number, int64_t span_ms, int64_t limit_ms)
{
	int64_t own_ms = table_checkpoint_ms(feed, number);
	int64_t to_ms = td_min_ms(limit_ms, own_ms + span_ms);

	for (int other = 1; other <= TABLES; other++)
		if (other != number)
			to_ms = td_min_ms(to_ms, table_checkpoint_ms(feed, other));
	if (to_ms <= later(own_ms, world.checkpoint_ms[feed]))
		return false;
	changefeed_jump_to(feed, piece_of(feed, number)->at, to_ms);
	if (!holds[feed][number].is_passed)
		memset(holds[feed][number].is_passed_from, 0, sizeof(holds[feed][number].is_passed_from));
	holds[feed][number].is_passed = true;
	sim_count(JUMP_PAST_HOLD);
	sim_trace("TiCDC", "* the checkpoint of %s jumps %.1f s past a held table", changefeed_names[feed],
		  (double)(to_ms - own_ms) / SECOND);
	return true;
}

/* True if the stale watermark of the carrier's capture can lack this table. A hung puller also holds the tables that were
 * in its process before, so the watermark lacks only a table that has just arrived there. */
static bool may_be_omitted(int feed, int number, int carrier)
{
	if (piece_of(feed, number)->at != piece_of(feed, carrier)->at)
		return false;
	return number == carrier ? is_table_held(feed, number) : is_held_by_tikv(feed, number);
}

/* The jump cannot pass the checkpoint at which its carrier has closed. A held table that carries its own jump stands for
 * a healthy table of the same batch. */
static void prepare_stale_watermark(int feed, int carrier, int origin)
{
	bool is_sure = world.traits.has_sure_late_jumps;
	bool finds_held_table = false;
	int64_t span_ms;
	int64_t start_ms;

	for (int number = 1; number <= TABLES; number++)
		finds_held_table |= may_be_omitted(feed, number, carrier);
	if (!finds_held_table || !(is_sure || sim_chance(JUMP_PERMILLE)))
		return;
	span_ms = sim_range(SHORTEST_JUMP_MS, LONGEST_JUMP_MS);
	/* One draw decides both times, because each further draw shifts all later events of the life. */
	start_ms = is_sure ? LATEST_START_MS : EARLIEST_START_MS + span_ms % (LATEST_START_MS - EARLIEST_START_MS);
	stale_watermarks[feed][carrier] = (struct stale_watermark){
		.due_ms = sim_now_ms() + start_ms,
		.span_ms = span_ms,
		.limit_ms = is_table_held(feed, carrier) ? fresh_resolved_ms() : table_checkpoint_ms(feed, carrier),
		.origin = origin};
}

static void send_stale_watermark(int feed, int carrier)
{
	struct stale_watermark *watermark = &stale_watermarks[feed][carrier];

	if (!watermark->due_ms || sim_now_ms() < watermark->due_ms)
		return;
	watermark->due_ms = 0;
	if (is_paused(feed) || !capture_runs(piece_of(feed, carrier)->at))
		return;
	for (int number = 1; number <= TABLES; number++)
		if (may_be_omitted(feed, number, carrier) &&
		    jump_past(feed, number, watermark->span_ms, watermark->limit_ms))
			holds[feed][number].is_passed_from[watermark->origin] = true;
}

bool has_provoked_jump(int capture, int feed)
{
	for (int number = 1; number <= TABLES; number++) {
		const struct table_hold *hold = &holds[feed][number];

		if (hold->is_passed && hold->is_passed_from[capture] && is_table_held(feed, number))
			return true;
	}
	return false;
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
	int origin = hold->capture;
	bool has_changed_place = table->at != origin;
	bool has_moved = has_changed_place && table->at != NOBODY && origin != NOBODY && world.ticdc.arch != CLASSIC;

	hold->capture = table->at;
	if (has_changed_place)
		stale_watermarks[feed][number].due_ms = 0;
	if (has_moved && !is_later_capture(table->at))
		prepare_stale_watermark(feed, number, origin);
	if (hold->is_passed && (has_changed_place || !capture_runs(table->at)))
		lose_passed_rows(feed, number);
	if (!is_table_held(feed, number)) {
		/* A table that has no capture will start at the changefeed's checkpoint, perhaps with a hung puller. */
		hold->delivered_ms = table->at == NOBODY ? world.checkpoint_ms[feed] : fresh_resolved_ms();
		hold->is_passed &= table_checkpoint_ms(feed, number) < world.checkpoint_ms[feed];
		table->awaits_start = false;
	} else if (has_moved) {
		table->awaits_start = true;
	}
}

void holds_tick(void)
{
	for (int feed = 0; feed < FEEDS && has_had_hold; feed++) {
		for (int number = 1; number <= TABLES; number++)
			follow_table(feed, number);
		for (int number = 1; number <= TABLES; number++)
			send_stale_watermark(feed, number);
	}
}

void jump_past_held_table(int feed, const struct pod *destination)
{
	for (int number = 1; number <= TABLES; number++) {
		if (!is_table_held(feed, number))
			continue;
		piece_of(feed, number)->at = holds[feed][number].capture = destination->capture;
		piece_of(feed, number)->awaits_start = true;
		(void)jump_past(feed, number, sim_range(SHORTEST_JUMP_MS, LONGEST_JUMP_MS), NEVER);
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
