/* See new_tables.h. */
#include "new_tables.h"

#include "../simulation/model.h"
#include "judges/truth.h"
#include "later_versions.h"

#define PERIOD_MS 500	     /* the changefeeds take turns */
#define WINDOW_MS SECONDS(6) /* for so long after its maintainer's move, table 0 may be behind */
#define LAST_READ_MS 300     /* the sidecar's last read of the metrics is at most this old when TiCDC begins the drain */

struct new_tables new_tables[FEEDS_MAX];

static int64_t undrained_ms; /* when TiCDC last drained no capture */

static int count_tables(int feed, int capture)
{
	int count = 0;

	for (int number = 1; number <= TABLES; number++)
		count += piece_of(feed, number)->at == capture && !piece_of(feed, number)->has_closed;
	return count;
}

/* The basic scheduler chooses the capture with the fewest of the changefeed's tables, unless that is being drained. */
static int choose_capture(int feed)
{
	int chosen = NOBODY;

	for (int capture = 0; capture < world.ticdc.capture_count; capture++) {
		if (!is_up(&world.ticdc, capture) || capture == world.ticdc.target)
			continue;
		if (chosen == NOBODY || count_tables(feed, capture) < count_tables(feed, chosen))
			chosen = capture;
	}
	return chosen;
}

static void create_table(int feed)
{
	const struct piece *maintainer = piece_of(feed, 0);
	int number = (int)sim_range(1, TABLES);
	struct piece *table = piece_of(feed, number);
	int capture = choose_capture(feed);

	if (!capture_runs(maintainer->at) || has_operator(maintainer) || is_paused(feed) || capture == NOBODY)
		return;
	new_tables[feed].created_ms = sim_now_ms();
	new_tables[feed].executed_ddls[maintainer->at]++;
	world.ticdc.feeds[feed].added_tables++;
	if (table->at == NOBODY || has_operator(table) || table->is_held)
		return;
	table->at = capture;
	new_tables[feed].placed_ms[number] = sim_now_ms();
}

/* True if the table has just arrived where its maintainer has arrived a moment before. */
static bool has_just_followed(const struct piece *maintainer, const struct piece *table)
{
	int64_t since_arrival_ms = sim_now_ms() - table->move_ms;
	bool has_arrived = table->to == NOBODY && since_arrival_ms >= 0 && since_arrival_ms < TICK_MS;

	if (!has_arrived || table->from == NOBODY || maintainer->from == NOBODY || table->at != maintainer->at)
		return false;
	if (maintainer->precedes_heartbeats)
		return false;
	return table->sent_ms >= maintainer->move_ms && sim_now_ms() - maintainer->move_ms < WINDOW_MS;
}

/* True if both have left the drained capture. A maintainer that the balancer had moved before anybody asked for that
 * drain is a return: without a hook, the pod's stop would send the table after it, too. */
static bool is_part_of_drain(const struct piece *maintainer, const struct piece *table)
{
	int target = world.ticdc.target;
	int64_t wanted_ms;

	if (table->from != target || maintainer->from != target)
		return false;
	wanted_ms = truth_of(world.capture_pods[target])->wanted_ms;
	return wanted_ms == NEVER || maintainer->move_ms >= wanted_ms;
}

static void note_losses(int feed)
{
	const struct piece *maintainer = piece_of(feed, 0);
	struct new_tables *own = &new_tables[feed];

	if (!own->created_ms || own->created_ms < maintainer->move_ms || is_later_capture(maintainer->at))
		return;
	for (int number = 1; number <= TABLES; number++) {
		const struct piece *table = piece_of(feed, number);
		bool is_in_drain;

		if (!has_just_followed(maintainer, table))
			continue;
		is_in_drain = is_part_of_drain(maintainer, table);
		sim_count(is_in_drain ? NEW_TABLE_LOSS_IN_DRAIN : NEW_TABLE_LOSS_IN_RETURN);
		if (is_in_drain && own->placed_ms[number] < undrained_ms - LAST_READ_MS)
			sim_count(FORESEEABLE_LOSS_IN_DRAIN);
		sim_trace("TiCDC", "* %s can lose a new table's rows: a table has followed its maintainer",
			  changefeed_names[feed]);
	}
}

/* Counts each move of a maintainer that would lose rows beside a CREATE TABLE, whether or not there is one. */
static void count_followed_move(int feed)
{
	static int64_t counted_move_ms[FEEDS_MAX];
	const struct piece *maintainer = piece_of(feed, 0);
	bool has_just_arrived = maintainer->to == NOBODY && is_recent(maintainer->move_ms, WINDOW_MS);

	if (!has_just_arrived || counted_move_ms[feed] == maintainer->move_ms || maintainer->at == NOBODY)
		return;
	for (const struct piece *table = maintainer + 1; table <= maintainer + TABLES; table++) {
		bool is_in_drain;

		if (!has_just_followed(maintainer, table) || is_later_capture(maintainer->at))
			continue;
		is_in_drain = is_part_of_drain(maintainer, table);
		world.followed_in_drains += is_in_drain;
		world.followed_in_returns += !is_in_drain;
		counted_move_ms[feed] = maintainer->move_ms;
		sim_trace("TiCDC", "* a table of %s has followed its maintainer to capture-%d, in a %s",
			  changefeed_names[feed], maintainer->at, is_in_drain ? "drain" : "return");
		return;
	}
}

static void note_skipped_table(int feed)
{
	const struct piece *maintainer = piece_of(feed, 0);
	bool begins_move = maintainer->to != NOBODY && maintainer->sent_ms == sim_now_ms() && capture_runs(maintainer->at);
	bool creates_table = world.traits.creates_tables_at_moves || sim_now_ms() < world.new_tables_until_ms;

	if (!begins_move || !creates_table)
		return;
	/* An unfinished move of a table holds the checkpoint back, too (GetMinCheckpointTs). */
	if (!changefeed_advances(feed) || count_unfinished_moves(feed, sim_now_ms())) {
		sim_trace("TiCDC", "* %s skips nothing: its maintainer moves, but its checkpoint is held back",
			  changefeed_names[feed]);
		return;
	}
	sim_count(maintainer->at == world.ticdc.target ? TABLE_SKIPPED_IN_DRAIN : TABLE_SKIPPED_IN_RETURN);
	sim_trace("TiCDC", "* %s skips a CREATE TABLE: its maintainer moves from capture-%d to capture-%d",
		  changefeed_names[feed], maintainer->at, maintainer->to);
	judge_skipped_table(feed, maintainer->at);
}

void new_tables_tick(void)
{
	for (int feed = 0; feed < FEEDS && has_later_coordinator(); feed++)
		note_skipped_table(feed);
	for (int feed = 0; feed < FEEDS && world.ticdc.arch != CLASSIC; feed++)
		count_followed_move(feed);
	if (world.ticdc.arch == CLASSIC || !world.new_tables_until_ms)
		return;
	if (world.ticdc.target == NOBODY)
		undrained_ms = sim_now_ms();
	if (sim_now_ms() < world.new_tables_until_ms && sim_now_ms() % PERIOD_MS == 0)
		create_table((int)(sim_now_ms() / PERIOD_MS % FEEDS));
	for (int feed = 0; feed < FEEDS; feed++)
		note_losses(feed);
}
